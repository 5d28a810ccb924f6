package verbs

import (
	"context"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"example.org/classicha.git/heartbeatd/admin/host"
	"example.org/classicha.git/heartbeatd/admin/hosttest"
)

const (
	recordedInit = "init --node=serv-a=192.0.2.11 --node=serv-b=192.0.2.12 --replication=serv-a=198.51.100.11 --replication=serv-b=198.51.100.12" +
		" --vip=192.0.2.10/24 --service=db --disk=/dev/sdb:/srv/db --apply"
	recordedAdd = "add web --disk=/dev/sdc:/srv/web --vip=192.0.2.20/24"
)

// TestVerbsThatTheLastReleaseLeftHalfDone finishes or undoes each of them. The twin checks that no data is lost.
func TestVerbsThatTheLastReleaseLeftHalfDone(t *testing.T) {
	recording, err := os.ReadFile("testdata/interrupted.txt")
	if err != nil {
		t.Fatal(err)
	}
	const alone, mirrored, onDisk = "", "/dev/drbd1", "/dev/sdc"
	for _, c := range []struct {
		state, line string
		web, device string // web then runs on this node and this device.
		secondIP    bool   // db has the virtual IP that the recorded hb apply adds.
	}{
		{"init-configured", recordedInit, "serv-a", alone, false},
		{"init-formatted", recordedInit, "serv-a", alone, false},
		{"init-copied", recordedInit, "serv-a", alone, false},
		{"add-stopped", recordedAdd, "serv-a", mirrored, false},
		{"add-stopped", "remove web", "serv-a", alone, false},
		{"add-copied", recordedAdd, "serv-a", mirrored, false},
		{"add-copied", "remove web", "serv-a", alone, false},
		{"add-half-written", recordedAdd, "serv-a", mirrored, false},
		{"apply-not-reloaded", "apply", "serv-a", mirrored, true},
		{"apply-not-reloaded", "undo", "serv-a", mirrored, false},
		{"move-switched", "move web", "serv-b", mirrored, true},
		{"remove-stopped", "remove web", "serv-a", onDisk, true},
		{"remove-stopped", "start web", "serv-a", mirrored, true},
		{"remove-not-reloaded", "remove web", "serv-a", onDisk, true},
		{"remove-dissolved", "remove web", "serv-a", onDisk, true},
	} {
		t.Run(c.state+"/"+strings.Fields(c.line)[0], func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := recorded(t, string(recording), c.state)
				hb(t, w, "serv-a", c.line+" -y")
				runs("db", "serv-a")(t, w)
				runs("web", c.web)(t, w)
				if db, web := w.Nodes["serv-a"].Mounts["/srv/db"], w.Nodes[c.web].Mounts["/srv/web"]; db != "/dev/drbd0" || web != c.device {
					t.Errorf("db is on %q and web on %q, want /dev/drbd0 and %q", db, web, c.device)
				}
				for name, n := range w.Nodes {
					inUse := n.Daemon.Loaded["haresources"]
					if inUse != n.Files[hosttest.Dir+"/haresources"] || strings.Contains(inUse, "192.0.2.30") != c.secondIP || strings.Contains(inUse, "web") != (c.device == mirrored) {
						t.Errorf("heartbeat on %s uses:\n%s", name, inUse)
					}
				}
				wantNothingUnfinished(t, w)
			})
		})
	}

	t.Run("rolling-one-patched", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			const command = "echo once >>/root/patched"
			w, patched := recorded(t, string(recording), "rolling-one-patched"), ""
			w.Commands = map[string]func(*hosttest.Node){command: func(n *hosttest.Node) { patched += n.Name }}
			var out strings.Builder
			err := w.Run("serv-a", hosttest.Fault{}, func(ctx context.Context, network host.Network) error {
				v, args, _ := lookup([]string{"rolling", command, "-y"})
				return Program{Dir: hosttest.Dir, Network: network, Out: &out, Err: &out}.run(ctx, v, args)
			})
			if err != nil || patched != "serv-b" {
				t.Fatalf("the command has run on %q, want only serv-b: %v\n%s", patched, err, &out)
			}
			wantNothingUnfinished(t, w)
		})
	})
}

// recorded also advances the clock to a moment after the recording, because some records expire.
func recorded(t *testing.T, recording, state string) *hosttest.World {
	time.Sleep(time.Until(time.Date(2026, 12, 30, 5, 52, 0, 0, time.UTC)))
	return hosttest.Recorded(t, recording, state)
}

func wantNothingUnfinished(t *testing.T, w *hosttest.World) {
	t.Helper()
	if out, err := hbWith(w, "serv-a", hosttest.Fault{}, "status"); err != nil || strings.Contains(out, "interrupted") {
		t.Errorf("hb status: %v\n%s", err, out)
	}
}
