package verbs

import (
	"context"
	"errors"
	"io"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"example.org/classicha.git/heartbeatd/admin/host"
	"example.org/classicha.git/heartbeatd/admin/hosttest"
	"example.org/classicha.git/heartbeatd/admin/run"
	"example.org/classicha.git/heartbeatd/cluster"
)

func TestMove(t *testing.T) {
	scenario{world: pair, node: "a", line: "move web b -y", check: runs("web", "b")}.explore(t)
}

func TestMoveRefusesADeadNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := pair(t)
		w.Nodes["b"].StopDaemon()
		refused(t, w, "a", "move web -y", "b is not active")
	})
}

func TestRestart(t *testing.T) {
	scenario{world: pair, node: "b", line: "restart db -y", check: runs("db", "a")}.explore(t)
}

// The verb cannot know whether its last line has been read, but it has no other reason to move the group back.
func TestMoveWithoutANodeEndsOnTheSameNode(t *testing.T) {
	scenario{world: pair, node: "a", line: "move web -y", check: runs("web", "b"), done: "Done."}.explore(t)
}

func TestStatusNamesTheCommandThatFinishesAMove(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := pair(t)
		killAt(t, pair, w, "a", "move web --force -y", "b.Switchover")
		time.Sleep(24 * time.Hour)
		out, _ := hbWith(w, "b", hosttest.Fault{}, "status")
		if !strings.Contains(out, "To finish it, run on a:\n") || !strings.Contains(out, " hb move --force web b\n") {
			t.Errorf("the status is\n%s", out)
		}
		if out := hb(t, w, "b", "move web -y"); !strings.Contains(out, `To move it to a, run "hb move web a"`) {
			t.Errorf("the verb has moved nothing, and printed\n%s", out)
		}
		runs("web", "b")(t, w)
		hb(t, w, "a", "status")
		hb(t, w, "b", "move web -y")
		runs("web", "a")(t, w)
	})
}

// killAt kills a verb after the first such request. It finds that request in another world of the same kind.
func killAt(t *testing.T, world func(*testing.T) *hosttest.World, w *hosttest.World, node, line, request string) {
	t.Helper()
	other := world(t)
	hb(t, other, node, line)
	if _, err := hbWith(w, node, hosttest.Fault{Request: slices.Index(other.Trace, request), Kind: hosttest.Killed}, line); err == nil {
		t.Fatalf("hb %s was not killed at %s", line, request)
	}
}

func TestVerbsBesideHeartbeat(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := pair(t)
		w.Nodes["b"].Installed = host.Software{Program: host.Heartbeat, Version: "3.0.6"}
		hb(t, w, "a", "move web -y")
		runs("web", "b")(t, w)
		for _, line := range []string{"restart web -y", "rolling -y", "rekey -y", "stop web -y", "apply -y"} {
			refused(t, w, "a", line, "Heartbeat 3.0.6")
		}
		hb(t, w, "a", "move web -y")
		runs("web", "a")(t, w)
	})
}

func TestAPermanentErrorIsNotWaitedFor(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := pair(t)
		w.Nodes["b"].Installed = host.Software{}
		_ = w.Run("a", hosttest.Fault{}, func(ctx context.Context, network host.Network) error {
			s, _ := run.Open(ctx, network, hosttest.Dir, run.Options{Out: io.Discard})
			w.Trace = nil
			err := s.AwaitView(ctx, "b", time.Hour, nil)
			if !errors.Is(err, host.ErrNoProgram) || len(w.Trace) != 1 {
				t.Errorf("%v after %d requests", err, len(w.Trace))
			}
			return err
		})
	})
}

func TestEveryVerbBesideAFencedNode(t *testing.T) {
	inBubble(t, pairAndWitnessHost, func(t *testing.T, w *hosttest.World) {
		b := w.Nodes["b"]
		killAt(t, pair, w, "a", "rolling -y", "b.Switchover")
		b.StopDaemon()
		b.Off = true
		w.Settle()
		refused(t, w, "a", "stop web -y", "has no proof that it is off\nNothing was changed. If b is down, repeat the command with --without=b")
		b.Fenced = true
		for _, line := range []string{"add notes --vip=192.0.2.30/24", "remove web", "remove --all", "disk grow db", "disk replace db", "disk discard db",
			"witness w", "witness --remove", "tune", "rekey", "rolling", "rolling --reboot"} {
			refused(t, w, "a", line+" -y", `b has been fenced and cannot be reached; start it, or replace it with "hb node add b"`)
		}
		refused(t, w, "a", "move web -y", "b is not active")
		hb(t, w, "a", "restart web -y")
		hb(t, w, "a", "stop web -y")
		runs("web", "")(t, w)
		hb(t, w, "a", "start web -y")
		rewrite(w, "a", haextCF, "", "arp_repeat 30s\n")
		hb(t, w, "a", "apply -y")
		hb(t, w, "a", "undo -y")
		runs("web", "a")(t, w)
	})
}

// The twin's daemon cannot tell such groups apart, so this test ends with the request.
func TestMoveTellsGroupsWithOneKeyApart(t *testing.T) {
	group := func(unit, owner string) cluster.GroupView {
		return cluster.GroupView{Home: "a", Key: "Delay", Resources: []string{"Delay", unit}, Owner: owner}
	}
	v := cluster.View{Groups: []cluster.GroupView{group("db", "b"), group("web", "a")}, Failover: cluster.FailoverPerGroup}
	if g, _ := groupIn(v, group("web", "")); g.Owner != "a" {
		t.Errorf("web is taken for %q", g.Resources)
	}
	inBubble(t, pair, func(t *testing.T, w *hosttest.World) {
		err := w.Run("a", hosttest.Fault{}, func(ctx context.Context, network host.Network) error {
			s, _ := run.Open(ctx, network, hosttest.Dir, run.Options{Out: io.Discard})
			return (&call{Session: s}).switchover(v, v.Groups[1], "b", func(cluster.View, cluster.GroupView) bool { return false })[0].Run(ctx)
		})
		if err == nil || !strings.Contains(err.Error(), ": web cannot be switched over") {
			t.Errorf("the request has not named web: %v", err)
		}
	})
}
