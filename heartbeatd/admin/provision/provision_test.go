package provision

import (
	"context"
	"errors"
	"io"
	"net/netip"
	"strings"
	"testing"
	"testing/synctest"

	"example.org/classicha.git/heartbeatd/admin/host"
	"example.org/classicha.git/heartbeatd/admin/hosttest"
	"example.org/classicha.git/heartbeatd/admin/run"
	"example.org/classicha.git/heartbeatd/admin/storage"
)

// onPair calls f on the first of two blank machines, and requires an error with all the parts.
func onPair(t *testing.T, f func(context.Context, *hosttest.World, *Cluster) error, parts ...string) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		w := hosttest.New(t, "a", "b")
		job := &storage.Job{Nodes: []storage.Node{{Name: "a"}, {Name: "b", Addr: netip.MustParseAddr("192.0.2.12")}}}
		err := w.Run("a", hosttest.Fault{}, func(ctx context.Context, network host.Network) error {
			return f(ctx, w, &Cluster{Session: run.New(network, hosttest.Dir, run.Options{Out: io.Discard}), Job: job})
		})
		if len(parts) == 0 && err != nil {
			t.Error(err)
		}
		for _, part := range parts {
			if err == nil || !strings.Contains(err.Error(), part) {
				t.Errorf("got %v, want %q", err, part)
			}
		}
	})
}

func TestFailuresNameTheStep(t *testing.T) {
	for kind := storage.Record; kind <= storage.Check; kind++ {
		if kind.String() == "" {
			t.Errorf("step %d has no name", kind)
		}
	}
	step := storage.Step{Kind: storage.Write, Nodes: []int{0}}
	onPair(t, func(ctx context.Context, _ *hosttest.World, c *Cluster) error {
		c.Write = func() error { return errors.New("no space") }
		return c.PerformNamed(ctx, &storage.State{}, step)
	}, `the step "write the configuration" failed: no space`)
	onPair(t, func(ctx context.Context, _ *hosttest.World, c *Cluster) error {
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		c.Write = func() error { // The command dies of the signal before hb_init has seen it.
			go cancel()
			return errors.New("signal: interrupt")
		}
		return c.PerformNamed(ctx, &storage.State{}, step)
	}, `the run was interrupted during the step "write the configuration"`)
}

func TestFailuresOfTheEarlyCheck(t *testing.T) {
	for text, parts := range map[string][]string{
		"/dev/sdb has no DRBD metadata on b":       nil,
		"there is no interface eth7":               {"b: ", "eth7", "-> repair it"},
		"fence device fence_ipmilan does not work": {"password", "cipher", "corrected --fence", "/etc/ha.d/ha.cf, or its secrets_file, on a", "hb init --apply"},
	} {
		onPair(t, func(ctx context.Context, w *hosttest.World, c *Cluster) error {
			w.Nodes["b"].CheckFails = []host.Finding{{Level: "FAIL", Text: text, Remedy: "repair it"}}
			if err := c.Session.Reach(ctx, "b", "b"); err != nil {
				t.Fatal(err)
			}
			return c.testConfig(ctx, 1)
		}, parts...)
	}
}

// TestALostPeerEndsTheWaitForTheMirror matters because the service is stopped during that wait.
func TestALostPeerEndsTheWaitForTheMirror(t *testing.T) {
	onPair(t, func(ctx context.Context, w *hosttest.World, c *Cluster) error {
		if err := c.Session.Reach(ctx, "b", "b"); err != nil {
			t.Fatal(err)
		}
		w.Nodes["b"].Off = true
		err := c.awaitSync(ctx)
		if err != nil && strings.Contains(err.Error(), "gave up") {
			t.Errorf("the loss was not noticed: %v", err)
		}
		return err
	}, "b")
}

func TestACopyShowsAPercentageBelow100(t *testing.T) {
	for bytes, want := range map[int64]string{250: "25% copied", 2000: "99% copied"} {
		var out strings.Builder
		s := &storage.State{Facts: make([]storage.Facts, 1)}
		s.Facts[0].Data.Demand.Bytes = 1000
		(&Cluster{Session: &run.Session{Options: run.Options{Out: &out}}}).showCopy(s)("copied", bytes)
		if got := strings.TrimSpace(out.String()); got != want {
			t.Errorf("%d of 1000 bytes: got %q, want %q", bytes, got, want)
		}
	}
}
