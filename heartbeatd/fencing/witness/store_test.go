package witness

import (
	"context"
	"io"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/quorum"
	"example.org/classicha.git/heartbeatd/network/resolve"
	"example.org/classicha.git/internal/hlog"
)

// incarnation starts a witness without a socket. ask sends it a request, and waits for the write that follows.
func (l *lab) incarnation() (ask func(node string, do quorum.Op, word quorum.Word) quorum.Answer) {
	log := hlog.New(hlog.Options{Entity: "witness"}, hlog.Config{Facility: hlog.NoFacility, Stderr: io.Discard})
	l.t.Cleanup(log.Close)
	s := &Server{Conf: filepath.Join(l.dir, "conf"), State: filepath.Join(l.dir, "state"), Memory: l.memory, Log: log, run: "a1", clusters: map[string]*cluster{}}
	number := uint64(0)
	return func(node string, do quorum.Op, word quorum.Word) quorum.Answer {
		l.t.Helper()
		number++
		frame := appendAsk("web", "n", quorum.Request{Node: node, Do: do, Number: number, Witness: "a1", Word: word.String()}, keysOf("one"))
		a, _, err := parseSay(answered(l.t, s, frame), keysOf("one"))
		if err != nil {
			l.t.Fatal(err)
		}
		s.clusters["web"].store.wait(time.Minute)
		return a
	}
}

// answered repeats a request as a node would: on a loaded machine the first look at authkeys may take too long.
func answered(t *testing.T, s *Server, frame []byte) (answer []byte) {
	t.Helper()
	var err error
	for range 100 {
		if answer, _, err = s.answer(frame, ""); err == nil {
			return answer
		}
		time.Sleep(100 * time.Millisecond)
	}
	t.Fatal(err)
	return nil
}

func TestNoSecondVoteAfterTheFileHasChanged(t *testing.T) {
	write := func(content string) func(string) error {
		return func(path string) error { return os.WriteFile(path, []byte(content), 0o644) }
	}
	for name, change := range map[string]func(path string) error{
		"lost": os.Remove, "emptied": write(""), "damaged": write("\x00\x00"), "restored, free": write("\n"), "restored, other holder": write("b\n"),
	} {
		t.Run(name, func(t *testing.T) {
			l := &lab{t: t, dir: t.TempDir(), memory: t.TempDir()}
			l.cluster("web", "one")
			ask := l.incarnation()
			ask("b", quorum.Look, quorum.Both)
			if a := ask("a", quorum.Take, quorum.Both); a.Holder != "a" {
				t.Fatalf("a does not get the vote: %+v", a)
			}
			if err := change(filepath.Join(l.dir, "state", "web")); err != nil {
				t.Fatal(err)
			}
			ask = l.incarnation()
			if a := ask("b", quorum.Take, quorum.Both); a.Holder == "b" || !a.Waiting {
				t.Errorf("b asks first: %+v, want no vote", a)
			}
			if a := ask("a", quorum.Take, quorum.Alone); a.Holder != "a" || a.Waiting {
				t.Errorf("a claims its vote: %+v", a)
			}
		})
	}
}

func TestOnlyARestartOfTheProcessKeepsTheRightToVote(t *testing.T) {
	for _, rebooted := range []bool{false, true} {
		l := &lab{t: t, dir: t.TempDir(), memory: t.TempDir()}
		l.cluster("web", "one")
		ask := l.incarnation()
		ask("a", quorum.Look, quorum.Both)
		ask("b", quorum.Look, quorum.Both)
		if rebooted {
			l.memory = t.TempDir()
		}
		if a := l.incarnation()("b", quorum.Take, quorum.Both); (a.Holder == "b") == rebooted {
			t.Errorf("rebooted %v: %+v", rebooted, a)
		}
	}
}

func TestAWitnessThatCannotWriteVotesAndSaysSo(t *testing.T) {
	l := &lab{t: t, dir: t.TempDir()}
	l.cluster("web", "one")
	if err := os.WriteFile(filepath.Join(l.dir, "state"), nil, 0o644); err != nil { // no directory
		t.Fatal(err)
	}
	ask := l.incarnation()
	ask("a", quorum.Look, quorum.Both)
	if a := ask("b", quorum.Look, quorum.Both); a.Disk == "" {
		t.Errorf("no warning before the vote: %+v", a)
	}
	if a := ask("a", quorum.Take, quorum.Both); a.Holder != "a" {
		t.Errorf("no vote: %+v", a)
	}
	if a := ask("b", quorum.Take, quorum.Both); a.Holder != "a" {
		t.Errorf("a second vote: %+v", a)
	}
}

// The name has two addresses, of which only the second has a witness. It is looked up once, however often the node asks.
func TestEveryAddressIsTriedWithoutALookup(t *testing.T) {
	l := &lab{t: t, dir: t.TempDir()}
	l.cluster("web", "one")
	l.start()
	defer l.stop()
	_, port, _ := net.SplitHostPort(l.addr)
	silent, err := net.ListenPacket("udp", "127.0.0.2:"+port)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = silent.Close() }()
	heard := make(chan uint64, 100)
	c, err := Dial("gw.test:"+port, "web", "a", 1, keysOf("one"), func(id uint64, _ quorum.Answer) { heard <- id })
	if err != nil {
		t.Fatal(err)
	}
	var resolved atomic.Bool
	c.names = resolve.New(func(context.Context, string, string) ([]netip.Addr, error) {
		if resolved.Swap(true) {
			return nil, os.ErrDeadlineExceeded
		}
		return []netip.Addr{netip.MustParseAddr("127.0.0.2"), netip.MustParseAddr("127.0.0.1")}, nil
	})
	ctx, stop := context.WithCancel(context.Background())
	over := make(chan struct{})
	go func() { c.Run(ctx); close(over) }()
	defer func() { stop(); <-over }()
	for id, answers := uint64(1), 0; answers < 3; id++ {
		c.Ask(id, quorum.Look)
		select {
		case <-heard:
			answers++
		case <-time.After(time.Second):
			if id > 30 {
				t.Fatal("no answer")
			}
		}
	}
}
