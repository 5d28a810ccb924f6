package witness

import (
	"context"
	"errors"
	"io"
	"net"
	"os"
	"path/filepath"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/quorum"
	"example.org/classicha.git/heartbeatd/wire/message"
	"example.org/classicha.git/heartbeatd/wire/seal"
	"example.org/classicha.git/internal/hlog"
	"example.org/classicha.git/tests/kit/testkit"

	"go.uber.org/goleak"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

type lab struct {
	t    *testing.T
	dir  string
	addr string
	conn net.PacketConn
	over chan struct{}

	memory     string
	identifies bool // The nodes name their machines, as the daemon does.
}

func keysOf(secret string) *message.Keys {
	return &message.Keys{Current: 1, ByNum: map[int]message.Key{1: {Method: message.SHA1, Secret: []byte(secret)}}}
}

func (l *lab) start() {
	l.t.Helper()
	conn, err := net.ListenPacket("udp", "127.0.0.1:0")
	if err != nil {
		l.t.Fatal(err)
	}
	l.conn, l.addr, l.over = conn, conn.LocalAddr().String(), make(chan struct{})
	log := hlog.New(hlog.Options{Entity: "witness"}, hlog.Config{Facility: hlog.NoFacility, Stderr: io.Discard})
	s := &Server{Conf: filepath.Join(l.dir, "conf"), State: filepath.Join(l.dir, "state"), Memory: l.memory, Log: log}
	go func() { _ = s.Serve(conn); log.Close(); close(l.over) }()
}

func (l *lab) stop() { _ = l.conn.Close(); <-l.over }

func (l *lab) cluster(name, secret string) {
	dir := filepath.Join(l.dir, "conf", name)
	if err := os.MkdirAll(dir, 0o755); err != nil {
		l.t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, "authkeys"), []byte("auth 1\n1 sha1 "+secret+"\n"), 0o600); err != nil {
		l.t.Fatal(err)
	}
}

func (l *lab) answers(cluster, node string, keys *message.Keys, limit time.Duration) bool {
	return look(l.addr, cluster, node, keys, seal.No, limit).Answers
}

// node asks until it has an answer.
func (l *lab) node(cluster, name, secret string, run uint64) func(do quorum.Op) string {
	said := make(chan string, 10)
	c, err := Dial(l.addr, cluster, name, run, keysOf(secret), func(_ uint64, a quorum.Answer) { said <- a.Holder })
	if err != nil {
		l.t.Fatal(err)
	}
	if l.identifies {
		c.Identify("machine-"+name, 0, time.Minute)
	}
	ctx, stop := context.WithCancel(context.Background())
	over := make(chan struct{})
	go func() { c.Run(ctx); close(over) }()
	l.t.Cleanup(func() { stop(); <-over })
	id := uint64(0)
	return func(do quorum.Op) string {
		l.t.Helper()
		for range 30 {
			id++
			c.Ask(id, do)
			select {
			case h := <-said:
				return h
			case <-time.After(time.Second):
			}
		}
		l.t.Fatalf("%s gets no answer", name)
		return ""
	}
}

// TestBatonOfTwoClusters: one baton for each, which outlives the witness.
func TestBatonOfTwoClusters(t *testing.T) {
	l := &lab{t: t, dir: t.TempDir(), memory: t.TempDir()}
	l.cluster("web", "one")
	l.cluster("db", "two")
	l.start()
	a, b := l.node("web", "serv-a", "one", 7), l.node("web", "serv-b", "one", 3)
	other := l.node("db", "serv-b", "two", 1)
	want := func(what, got, want string) {
		t.Helper()
		if got != want {
			t.Errorf("%s: the baton is with %q, want %q", what, got, want)
		}
	}
	a(quorum.Free) // A new witness votes when it has heard both nodes.
	b(quorum.Free)
	l.node("db", "serv-a", "two", 1)(quorum.Free)
	want("at first", b(quorum.Look), "")
	want("serv-a takes it", a(quorum.Take), "serv-a")
	want("serv-b wants it, too", b(quorum.Take), "serv-a")
	want("another cluster", other(quorum.Take), "serv-b")
	want("serv-b cannot give it back", b(quorum.Free), "serv-a")
	l.stop()
	l.start()
	a = l.node("web", "serv-a", "one", 8)
	want("after a restart of the witness", a(quorum.Look), "serv-a")
	want("serv-a gives it back", a(quorum.Free), "")
	if l.answers("web", "serv-c", keysOf("guess"), 300*time.Millisecond) || l.answers("mail", "serv-c", keysOf("one"), 300*time.Millisecond) {
		t.Error("it answers who does not know the secret, or a cluster that it does not know")
	}
	if !l.answers("web", "serv-a", keysOf("one"), 30*time.Second) {
		t.Error("it does not answer hb_check")
	}
	l.stop()
}

// TestRecording: a packet of an earlier time moves nothing, before and after a restart of the witness.
func TestRecording(t *testing.T) {
	l := &lab{t: t, dir: t.TempDir()}
	l.cluster("web", "one")
	log := hlog.New(hlog.Options{Entity: "witness"}, hlog.Config{Facility: hlog.NoFacility, Stderr: io.Discard})
	defer log.Close()
	s := &Server{Conf: filepath.Join(l.dir, "conf"), State: filepath.Join(l.dir, "state"), Log: log, run: "a1", clusters: map[string]*cluster{}}
	do := func(number uint64, op quorum.Op, run string) []byte {
		return appendAsk("web", "n", quorum.Request{Node: "serv-a", Do: op, Run: 1, Number: number, Witness: run}, keysOf("one"))
	}
	if _, _, err := s.answer(appendAsk("web", "n", quorum.Request{Node: "serv-b", Do: quorum.Free, Number: 1, Witness: "a1"}, keysOf("one")), ""); err != nil {
		t.Fatal(err)
	}
	take, free := do(1, quorum.Take, "a1"), do(2, quorum.Free, "a1")
	for i, c := range []struct {
		frame []byte
		want  string
	}{{take, "serv-a"}, {take, "serv-a"}, {free, ""}, {take, ""}, {do(3, quorum.Take, "a1"), "serv-a"}, {free, "serv-a"}, {do(9, quorum.Free, "w"), "serv-a"}} {
		if _, _, err := s.answer(c.frame, ""); err != nil {
			t.Fatal(err)
		}
		if got := s.clusters["web"].baton.Holder; got != c.want {
			t.Errorf("packet %d: the baton is with %q, want %q", i, got, c.want)
		}
	}
	s.clusters["web"].store.wait(time.Minute)
	defer func() { s.clusters["web"].store.wait(time.Minute) }()
	s.run, s.clusters = "y", map[string]*cluster{}
	if _, _, err := s.answer(free, ""); err != nil || s.clusters["web"].baton.Holder != "serv-a" {
		t.Errorf("a recording moved the baton after a restart (%v)", err)
	}
}

func TestBroadcastHeartbeatIsNoError(t *testing.T) {
	frame := message.New("t", "status", "src", "serv-a").AppendText(nil, keysOf("one"), true)
	if _, _, err := new(Server).answer(frame, "10.0.0.1"); !errors.Is(err, errNotForUs) {
		t.Errorf("got %v, want a message that is ignored in silence", err)
	}
}

func TestIdentityOfAMachineIsTransmitted(t *testing.T) {
	keys := keysOf("one")
	r := quorum.Request{Node: "serv-a", Do: quorum.Look, Host: "h", Standing: quorum.Withdrawn, Lease: time.Second}
	if got, _, err := parseAsk(appendAsk("web", "n", r, keys), keys); got != r {
		t.Errorf("got %+v (%v), want %+v", got, err, r)
	}
	a := quorum.Answer{Witness: "a1.1", Refused: true, Duplicate: "10.0.0.1"}
	if got, _, err := parseSay(appendSay("n", a, keys), keys); got != a {
		t.Errorf("got %+v (%v), want %+v", got, err, a)
	}
}

func FuzzAnswer(f *testing.F) {
	f.Add(appendAsk("web", "n", quorum.Request{Node: "serv-a", Do: quorum.Take, Run: 1, Number: 1}, keysOf("one")))
	f.Add([]byte(">>>\nt=hbw_ask\ncluster=../x\n<<<\n"))
	dir := f.TempDir()
	log := hlog.New(hlog.Options{Entity: "witness"}, hlog.Config{Facility: hlog.NoFacility, Stderr: io.Discard})
	f.Cleanup(log.Close)
	f.Fuzz(func(t *testing.T, frame []byte) {
		s := &Server{Conf: dir, State: dir, Log: log, clusters: map[string]*cluster{}}
		if answer, _, err := s.answer(frame, ""); err == nil {
			t.Errorf("answered %q without knowing any cluster", answer)
		}
		_, _, _ = parseSay(frame, nil)
	})
}

func TestStateCounterCrossesTheWire(t *testing.T) {
	keys, vote := keysOf("secret"), quorum.Baton{}
	ask := func(node string, counter uint64) uint64 {
		asker := quorum.Asker{Node: node, StateCounter: counter}
		r, _, err := parseAsk(appendAsk("c", "", asker.Ask(1, quorum.Look), keys), keys)
		if err != nil {
			t.Fatal(err)
		}
		a, _, err := parseSay(appendSay("", vote.Handle(r, ""), keys), keys)
		if err != nil {
			t.Fatal(err)
		}
		return a.StateCounter
	}
	ask("a", 26)
	if got := ask("b", 3); got != 26 {
		t.Errorf("the reverted node receives %d, want 26", got)
	}
}

func TestEncryptSendsNoClearText(t *testing.T) {
	conn, err := net.ListenPacket("udp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = conn.Close() }()
	look(conn.LocalAddr().String(), "web", "serv-a", keysOf("one"), seal.Yes, 300*time.Millisecond)
	buf, limit := make([]byte, maxPacket), 30*time.Second
	for count := 0; ; count, limit = count+1, 100*time.Millisecond {
		_ = conn.SetReadDeadline(time.Now().Add(limit))
		n, _, err := conn.ReadFrom(buf)
		if err != nil && count > 0 {
			return
		}
		if err != nil || !seal.IsSealed(buf[:n]) {
			t.Fatalf("request %d to a silent witness is %q: %v", count, buf[:n], err)
		}
	}
}

func TestTheVoteOfEachReleaseIsRead(t *testing.T) {
	testkit.EachRelease(t, func(t *testing.T, _, dir string) {
		if holder, err := readHolder(dir + "/witness/linux-ha"); holder != "serv-a" || err != nil {
			t.Errorf("the vote is with %q: %v", holder, err)
		}
	})
}
