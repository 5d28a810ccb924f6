package notify

import (
	"slices"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/wire/message"
)

// bench is the Notifier of node b in the cluster a, b, c, whose one group runs on a.
type bench struct {
	*Notifier
	t      *testing.T
	s      *Snapshot
	alerts []string
	sent   []*message.Message
}

func (b *bench) Alert(a Alert)           { b.alerts = append(b.alerts, string(a.Event)+" "+a.Node) }
func (b *bench) Send(m *message.Message) { b.sent = append(b.sent, m) }

func newBench(t *testing.T) *bench {
	l := model.NewLayout([]string{"a", "b", "c"}, 1, []model.Group{{Key: "g"}}, nil)
	b := &bench{t: t, s: NewSnapshot(l)}
	b.Notifier, b.s.Now = New(l, nil, 5*time.Second, b), time.Unix(1_700_000_000, 0)
	for _, node := range l.Others {
		b.s.Nodes[node] = Node{Heard: true, Alive: true, Active: true, Reported: true, SendsAlerts: true, Generation: 26, ReportSeq: 100}
	}
	b.s.Groups[0].States[0] = Running
	b.after(0)
	return b
}

// after lets time pass, and compares the alerts since the last call.
func (b *bench) after(d time.Duration, want ...string) {
	b.t.Helper()
	b.s.Now = b.s.Now.Add(d)
	b.Compare(b.s)
	b.SendDue(b.s)
	if !slices.Equal(b.alerts, want) {
		b.t.Errorf("the alerts are %q, want %q", b.alerts, want)
	}
	b.alerts = nil
}

func (b *bench) setAlive(node int, alive bool) {
	p := &b.s.Nodes[node]
	p.Alive, p.Active, p.DeclaredDead = alive, alive, !alive
}

func (b *bench) told(from int, key string) { b.Told(b.s, from, 50, message.New(fieldEvent, key)) }

func TestNodeWaitsForItsTurn(t *testing.T) {
	b := newBench(t)
	b.setAlive(2, false)
	b.after(0)
	b.after(Turn - 1)
	b.after(1, "node_dead c")
}

func TestAlertOfAnotherNodeIsNotRepeated(t *testing.T) {
	b := newBench(t)
	b.setAlive(2, false)
	b.after(0)
	b.told(0, "node_dead c")
	b.after(2 * Turn)
}

// Older releases read both fields.
func TestToldMessageHasKeyAndGeneration(t *testing.T) {
	b := newBench(t)
	b.setAlive(0, false)
	b.after(0, "node_dead a")
	b.setAlive(0, true)
	b.after(0, "node_back a")
	if m := b.sent[1]; m.Get("t") != "hbd_told" || m.Get("hbd_event") != "node_back a" || m.Get("hbd_gen") != "1a" {
		t.Errorf("the message is %v", m)
	}
}

func TestLateAlertOfAMoveIsCorrected(t *testing.T) {
	b := newBench(t)
	b.s.Groups[0].States = []State{Stopped, Running, Stopped}
	b.after(0, "moved b")
	b.told(0, "moved g a")
	b.after(0, "moved b")
}

func TestDeathIsCorrectedWhenItsSenderIsGone(t *testing.T) {
	b := newBench(t)
	b.told(2, "node_dead a")
	b.s.Nodes[0].LastStatus = b.s.Now.Add(time.Minute)
	b.after(time.Minute)
	b.s.Nodes[2].Generation++
	b.after(0, "node_back a")
}

func TestGroupIsNotHealthyAfterAFailedStop(t *testing.T) {
	b := newBench(t)
	g := &b.s.Groups[0]
	g.States = []State{Stopped, Running, Stopped}
	b.after(0, "moved b")
	g.States[1] = StopFailed
	b.after(0, "failed b")
	g.States[1], g.LastStopFailed = Running, true
	b.after(time.Minute)
	g.LastStopFailed = false
	b.after(0, "well b")
}
