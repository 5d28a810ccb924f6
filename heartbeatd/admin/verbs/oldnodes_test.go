package verbs

import (
	"context"
	"testing"
	"testing/synctest"

	"example.org/classicha.git/heartbeatd/admin/host"
	"example.org/classicha.git/heartbeatd/admin/hosttest"
	"example.org/classicha.git/heartbeatd/admin/run"
)

func TestVerbsRefuseANodeBeforeTheOldestRelease(t *testing.T) {
	const want = "b has or still runs heartbeatd 0.5.0; upgrade all nodes to 0.6.0 first"
	synctest.Test(t, func(t *testing.T) {
		w := pair(t)
		w.Nodes["b"].Installed.Version = "0.5.0"
		for _, line := range []string{"apply -y", "move web -y", "rolling -y", "tune -n"} {
			refused(t, w, "a", line, want)
		}
		w.Nodes["b"].Installed.Version = "0.6.0"
		hb(t, w, "a", "move web -y")

		w.Replace("b")
		w.Settle()
		w.Nodes["b"].Installed.Version = "0.5.0"
		refused(t, w, "a", "node add b -y", want)

		w = servers(t)
		w.Nodes["b"].Installed.Version = "0.5.0"
		refused(t, w, "a", initA+initB+initDB, want)
	})
}

func TestNodeBefore(t *testing.T) {
	for software, want := range map[host.Software]string{
		host.Own(): "",
		{Program: host.Heartbeatd, Version: "0.6.0"}: "b",
		{Program: host.Heartbeat, Version: "3.0.6"}:  "b",
	} {
		inBubble(t, pair, func(t *testing.T, w *hosttest.World) {
			w.Nodes["b"].Installed = software
			_ = w.Run("a", hosttest.Fault{}, func(ctx context.Context, network host.Network) error {
				s, _ := run.Open(ctx, network, hosttest.Dir, run.Options{})
				if node, err := s.NodeBefore(ctx, "0.7.0"); node != want || err != nil {
					t.Errorf("beside %s, got %q and %v", software, node, err)
				}
				return nil
			})
		})
	}
}
