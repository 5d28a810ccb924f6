package verbs

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"

	"example.org/classicha.git/heartbeatd/admin/change"
	"example.org/classicha.git/heartbeatd/admin/host"
	"example.org/classicha.git/heartbeatd/admin/hosttest"
	"example.org/classicha.git/heartbeatd/admin/run"
)

// propagateTo runs ha_propagate on a. confirm is called while it asks.
func propagateTo(w *hosttest.World, fault hosttest.Fault, confirm func(context.Context, host.Network), options ...string) (output string, code int) {
	var out strings.Builder
	_ = w.Run("a", fault, func(ctx context.Context, network host.Network) error {
		s := run.New(network, hosttest.Dir, run.Options{Title: "ha_propagate", Out: &out})
		set, err := change.Read(ctx, s, "a")
		conf, _ := set.Config(s.Env())
		if code = 1; err == nil {
			code = Propagation{Session: s, Conf: conf, Hosts: []string{"b"}, Force: slices.Contains(options, "--force"), Err: &out, Confirm: func(string) bool {
				confirm(ctx, network)
				return true
			}}.Main(ctx)
		}
		return nil
	})
	return out.String(), code
}

func TestPropagateBesideHeartbeat(t *testing.T) {
	scenario{
		world: func(t *testing.T) *hosttest.World {
			w := servicePair(t)
			w.Nodes["b"].Installed = host.Software{Program: host.Heartbeat, Version: "3.0.6"}
			w.Nodes["a"].Devices, w.Nodes["b"].Devices = []string{"eth0", "eth1"}, []string{"eth0", "enp3s0"}
			rewrite(w, "b", haCF, "eth1", "enp3s0")
			rewrite(w, "a", haCF, "warntime 5", "warntime 4")
			rewrite(w, "a", webConf, "", "# new\n")
			return w
		},
		command: func(w *hosttest.World, fault hosttest.Fault, _ io.Writer) error {
			if out, code := propagateTo(w, fault, func(context.Context, host.Network) {}); code != 0 {
				return fmt.Errorf("exit code %d:\n%s", code, out)
			}
			return nil
		},
		check: func(t *testing.T, w *hosttest.World) {
			wantText(t, w, "b", haCF, "warntime 4\ndeadtime 10\ninitdead 60\nbcast eth0\nbcast enp3s0\n", true)
			wantText(t, w, "b", webConf, "# new", true)
			if out, code := propagateTo(w, hosttest.Fault{}, func(context.Context, host.Network) {}); code != 0 || !strings.Contains(out, "ha.cf (except for its bcast lines), ") {
				t.Fatalf("another run has the exit code %d:\n%s", code, out)
			}
		},
	}.explore(t)
}

func TestPropagateHasTheLockOfTheVerbs(t *testing.T) {
	inBubble(t, pair, func(t *testing.T, w *hosttest.World) {
		rewrite(w, "a", haCF, "warntime 5", "warntime 4")
		holder := ""
		propagateTo(w, hosttest.Fault{}, func(ctx context.Context, network host.Network) { holder, _ = network.Local().LockHolder(ctx, 0) })
		if holder != `"ha_propagate"` {
			t.Errorf("the lock belongs to %q", holder)
		}
	})
}

func TestPropagateLetsAServiceTestItsFiles(t *testing.T) {
	for _, owner := range []string{"a", "b"} {
		inBubble(t, nginxPair, func(t *testing.T, w *hosttest.World) {
			hb(t, w, "a", "move nginx "+owner+" -y")
			rewrite(w, "a", nginxConf, "", "invalid\n")
			rewrite(w, "a", haCF, "warntime 5", "warntime 4")
			ignore := func(context.Context, host.Network) {}
			for range 2 {
				if out, code := propagateTo(w, hosttest.Fault{}, ignore); code != 1 || !strings.Contains(out, "nginx on "+owner+" refuses its files") || strings.Contains(out, "reload heartbeat") {
					t.Errorf("exit code %d: %s", code, out)
				}
				wantText(t, w, "b", nginxConf, "invalid", false)
			}
			if out, code := propagateTo(w, hosttest.Fault{}, ignore, "--force"); code != 0 {
				t.Errorf("exit code %d with --force: %s", code, out)
			}
			wantText(t, w, "b", nginxConf, "invalid", true)
			w.Nodes["a"].Files[nginxConf] = "better\n"
			if out, code := propagateTo(w, hosttest.Fault{}, ignore); code != 0 {
				t.Errorf("exit code %d after the repair: %s", code, out)
			}
		})
	}
}
