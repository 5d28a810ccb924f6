package cluster

import (
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/quorum"
)

// lan is a lossless network of machines, of which several may have one node name.
type lan struct {
	now      time.Time
	machines []*machine
	ucast    bool // only the machines that ha.cf names receive a Send
	queue    []func()
}

type machine struct {
	lan    *lan
	core   *Node // nil: off
	addr   netip.Addr
	listed bool
	apart  bool // cut off from all others
	runs   map[int]bool
	starts int
	fences int
	sent   [][]byte
}

func (l *lan) boot(name, host string, gen uint64) *machine {
	m := &machine{lan: l, addr: netip.AddrFrom4([4]byte{10, 0, 0, byte(len(l.machines) + 1)}), runs: map[int]bool{}}
	m.listed = !slices.ContainsFunc(l.machines, func(o *machine) bool { return o.core != nil && o.core.cfg.Node == name })
	l.machines = append(l.machines, m)
	m.start(name, host, gen, Saved{})
	return m
}

func (m *machine) start(name, host string, gen uint64, saved Saved) {
	c := testConfig("node1", "node2")
	c.Node, c.UUID, c.Host, c.Generation, c.AutoFailback, c.Fencing = name, [16]byte{name[4]}, host, gen, FailbackOff, true
	m.core = New(c, uint64(len(m.lan.machines))+gen, saved)
	m.post(Tick{})
}

func (m *machine) post(ev Event) { m.lan.queue = append(m.lan.queue, func() { m.step(ev) }) }

func (m *machine) deliver(frame []byte, to func(*machine) bool) {
	for _, o := range m.lan.machines {
		if to(o) && (o == m || !o.apart && !m.apart) {
			o.post(PacketFrom{Packet: Packet{"eth0", frame}, From: m.addr})
		}
	}
}

func (m *machine) step(ev Event) {
	if m.core == nil {
		return
	}
	for _, a := range m.core.Step(m.lan.now, ev) {
		switch a := a.(type) {
		case Send:
			m.sent = append(m.sent, a.Datagram)
			m.deliver(a.Datagram, func(o *machine) bool {
				return !m.lan.ucast || o.listed && o.core != nil && m.core != nil && o.core.cfg.Node != m.core.cfg.Node
			})
		case SendTo:
			m.deliver(a.Datagram, func(o *machine) bool { return m.lan.ucast && o.addr == a.To })
		case Run:
			for _, g := range a.Groups {
				if m.runs[g] = a.Kind != Release; m.runs[g] {
					m.starts++
				}
			}
			m.post(JobDone{Job: a.Job})
		case Fence:
			m.fences++
			m.post(FenceDone{Node: a.Node, ID: a.ID, OK: m.apart})
		case Reexec:
			if c := m.core.cfg; a.Saved.UsedGeneration > 0 {
				m.start(c.Node, c.Host, a.Saved.UsedGeneration+1, a.Saved)
			}
		case Exit:
			m.core = nil
		}
	}
}

func (l *lan) pass(d time.Duration) {
	for end := l.now.Add(d); l.now.Before(end); l.now = l.now.Add(20 * time.Millisecond) {
		for _, m := range l.machines {
			if m.core != nil && !l.now.Before(m.core.Next()) {
				m.post(Tick{})
			}
		}
		for ; len(l.queue) > 0; l.queue = l.queue[1:] {
			l.queue[0]()
		}
	}
}

func (m *machine) trouble() *Trouble { return troubleOf(m.core.View(), "duplicate_node") }

func lanPair(t *testing.T, ucast bool) (l *lan, node1, node2 *machine) {
	t.Helper()
	l = &lan{now: t0, ucast: ucast}
	node1, node2 = l.boot("node1", "a", 7), l.boot("node2", "b", 7)
	if l.pass(10 * time.Second); !node1.runs[0] || !node2.runs[1] {
		t.Fatal("the cluster does not start")
	}
	return l, node1, node2
}

func TestCloneStartsNothing(t *testing.T) {
	for _, ucast := range []bool{false, true} {
		for _, gen := range []uint64{6, 7, 8} {
			l, node1, node2 := lanPair(t, ucast)
			clone := l.boot("node1", "c", gen)
			l.pass(time.Minute)
			if clone.starts+clone.fences+node2.fences > 0 || !node1.runs[0] || node2.runs[0] {
				t.Errorf("ucast %v, generation %d: the clone has disturbed the cluster", ucast, gen)
			}
			if p := node2.core.byName["node1"]; p.Generation() != 7 || p.claimants.host != "a" || !p.active() {
				t.Errorf("ucast %v, generation %d: node2 no longer follows the real node1", ucast, gen)
			}
			for i, m := range l.machines {
				if m.trouble() == nil && !slices.ContainsFunc(m.core.View().Troubles, func(t Trouble) bool { return t.Node == "node2" }) {
					t.Errorf("ucast %v, generation %d: machine %d reports nothing", ucast, gen, i)
				}
			}
			clone.post(Stop{})
			l.pass(15 * time.Second)
			if clone.core != nil || len(node1.core.View().Troubles)+len(node2.core.View().Troubles) > 0 || node2.runs[0] {
				t.Errorf("ucast %v, generation %d: the cluster is not healthy after the clone was stopped", ucast, gen)
			}
		}
	}
}

func TestCloneOnTwoLinksIsReportedOnce(t *testing.T) {
	l, _, node2 := lanPair(t, false)
	clone := l.boot("node1", "c", 8)
	l.pass(10 * time.Second)
	want := node2.trouble().Text
	clone.addr = netip.AddrFrom4([4]byte{10, 0, 1, 3})
	l.pass(10 * time.Second)
	if got := node2.trouble().Text; got != want {
		t.Errorf("the report has changed from %q to %q", want, got)
	}
}

func TestCloneWithdrawsWithoutThePeer(t *testing.T) {
	l, node1, node2 := lanPair(t, false)
	node2.post(Stop{})
	l.pass(10 * time.Second)
	clone := l.boot("node1", "c", 8)
	l.pass(time.Minute)
	if clone.starts+clone.fences > 0 || !node1.runs[0] || node1.trouble() == nil || clone.trouble() == nil {
		t.Errorf("the clone started %d groups; node1 runs %v and reports %v", clone.starts, node1.runs, node1.trouble())
	}
}

// The clone booted without a network and started everything.
func TestActiveCloneStopsItsGroups(t *testing.T) {
	l, node1, node2 := lanPair(t, false)
	clone := l.boot("node1", "c", 8)
	clone.apart = true
	if l.pass(time.Minute); !clone.runs[0] {
		t.Fatal("the clone has not started the group")
	}
	clone.apart = false
	l.pass(10 * time.Second)
	if clone.runs[0] || clone.runs[1] || !node1.runs[0] || !node2.runs[1] || node2.trouble() == nil {
		t.Errorf("the clone runs %v, node1 %v, node2 %v", clone.runs, node1.runs, node2.runs)
	}
}

// node2 hears the clone first, and the real node1 has a lower generation.
func TestBootingPeerEndsUpWithTheRealNode(t *testing.T) {
	l, node1, node2 := lanPair(t, true)
	node2.post(Stop{})
	l.pass(10 * time.Second)
	clone := l.boot("node1", "c", 8)
	l.pass(500 * time.Millisecond)
	node2.start("node2", "b", 8, Saved{})
	l.pass(time.Minute)
	if p := node2.core.byName["node1"]; clone.starts+node2.fences > 0 || !node1.runs[0] || p.claimants.host != "a" || !p.active() {
		t.Errorf("the clone started %d groups; node1 runs %v; node2 follows %q", clone.starts, node1.runs, p.claimants.host)
	}
}

func TestRestartIsNoClone(t *testing.T) {
	l, node1, node2 := lanPair(t, false)
	node1.start("node1", "a", 8, node1.core.saved())
	node1.core.Step(l.now, Tick{})
	l.pass(1100 * time.Millisecond)
	if node2.core.byName["node1"].Generation() != 8 || node2.core.counters["dropped: another machine with a node's name"] > 0 {
		t.Error("the restart was not accepted at once")
	}
	l.pass(10 * time.Second)
	node1.runs = map[int]bool{}
	node1.start("node1", "rebooted", 9, Saved{})
	l.pass(15 * time.Second)
	if !node1.runs[0] || node2.fences > 0 || node1.trouble() != nil || node2.trouble() != nil {
		t.Errorf("after an instant reboot node1 runs %v, and node2 has fenced %d times", node1.runs, node2.fences)
	}
}

// Everything that was sent while a clone existed is replayed, before and after a reboot of the real node.
func TestRecordingOfCloneStopsNoNode(t *testing.T) {
	l, node1, node2 := lanPair(t, false)
	clone := l.boot("node1", "c", 50)
	l.pass(10 * time.Second)
	clone.core = nil
	recording := slices.Concat(clone.sent, node1.sent, node2.sent)
	replay := func() {
		for _, frame := range recording {
			clone.deliver(frame, func(*machine) bool { return true })
			l.pass(20 * time.Millisecond)
		}
		l.pass(10 * time.Second)
		if node1.core.withdrawn+node2.core.withdrawn != "" || !node1.runs[0] || node2.runs[0] || node2.fences > 0 {
			t.Fatalf("node1 runs %v and node2 %v: %s", node1.runs, node2.runs, node1.core.withdrawn)
		}
	}
	replay()
	node1.runs = map[int]bool{}
	node1.start("node1", "rebooted", 8, Saved{})
	recording = slices.Concat(node1.sent, node2.sent)
	replay()
}

// Heartbeat 3.0.6 cannot answer a challenge, but its growing sequence numbers give it away.
func TestCloneOfOlderReleaseIsReported(t *testing.T) {
	k := newTalk(t, FailbackOff)
	k.n.cfg.Host = "a"
	k.boot("local")
	for range 5 {
		k.hear("status", "st", "active", "hg", "63")
		k.pass(time.Second, "active")
	}
	if troubleOf(k.n.View(), "duplicate_node") == nil {
		t.Error("two generations that both keep sending are not reported")
	}
}

func TestWitnessIsNotAskedBeforeCloneCouldBeChallenged(t *testing.T) {
	c := testConfig("node1", "node2")
	c.Host, c.Quorum = "c", Quorum{Policy: quorum.Stop, Time: 20 * time.Second, Witness: "witness:694"}
	n := New(c, 1, Saved{})
	asks := func(at time.Duration) bool {
		return slices.ContainsFunc(n.Step(t0.Add(at), Tick{}), func(a Action) bool { _, ok := a.(AskWitness); return ok })
	}
	if asks(0) || asks(c.Keepalive) {
		t.Error("the witness learns the generation of a machine that may be a clone")
	}
	if !asks(2 * c.Keepalive) {
		t.Error("the witness is never asked")
	}
}

// FuzzCloneMessages sends signed challenges, answers and comparisons with arbitrary fields to a member.
func FuzzCloneMessages(f *testing.F) {
	f.Add("node1", "c", "8", "hbd7.1.node1.1", "c.8", roleMember)
	f.Add("node2", "", "ffffffffffffffff", "", "a.7", roleWithdrawn)
	f.Fuzz(func(t *testing.T, src, host, gen, ask, clone, role string) {
		k := newTalk(t, FailbackOff)
		k.n.cfg.Host, k.n.self.claimants.host, k.n.cfg.FindStrays = "a", "a", true
		k.boot("local")
		for _, typ := range []string{"status", typeHere, typeCompare, typeCompared, typeWho, typeHere} {
			k.hear(typ, "src", src, "dest", "node1", "hg", gen, fieldHost, host, fieldAsk, ask, fieldClone, clone,
				fieldRole, role, fieldAge, gen, fieldStrays, clone, fieldFencing, clone)
			k.n.View()
		}
		if k.n.withdrawn != "" && !strings.Contains(clone, "a.7") {
			t.Errorf("node1 has withdrawn for %q", clone)
		}
	})
}
