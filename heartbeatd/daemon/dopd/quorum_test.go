package dopd

import (
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/outdate"
	"example.org/classicha.git/heartbeatd/cluster/quorum"
)

// undecided is a cluster whose peer is dead. It lacks quorum until it has been asked a number of times.
type undecided struct {
	end
	refusals atomic.Int32
	server   atomic.Pointer[Server]
}

func (u *undecided) Node(string) Node {
	n := Node{Type: "normal", Status: "dead", Without: quorum.GoesOn}
	switch left := u.refusals.Add(-1); {
	case left == 0:
		u.server.Load().QuorumChanged() // The vote arrives while this answer is on its way.
		fallthrough
	case left > 0:
		n.Without = quorum.Nothing
	}
	return n
}

func TestRequestWaitsForTheVote(t *testing.T) {
	for name, c := range map[string]struct {
		refusals int32
		wait     time.Duration
		want     int
	}{
		"the vote comes":       {2, time.Hour, outdate.Unreachable},
		"the vote never comes": {100, time.Millisecond, outdate.Failed},
	} {
		u := &undecided{end: end{&link{}}}
		u.refusals.Store(c.refusals)
		path := filepath.Join(t.TempDir(), "outdater")
		s, err := Listen(Options{Path: path, Node: "node1", Cluster: u, Log: u.log("node1"), QuorumWait: c.wait})
		if err != nil {
			t.Fatal(err)
		}
		u.server.Store(s)
		if got := ask(t, path, outdate.Request{Peer: "node2", Resource: "r0"}); got != c.want {
			t.Errorf("%s: the result is %d, want %d", name, got, c.want)
		}
		s.Close()
	}
}
