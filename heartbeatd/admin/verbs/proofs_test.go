package verbs

import (
	"strings"
	"testing"

	"example.org/classicha.git/heartbeatd/admin/hosttest"
	"example.org/classicha.git/heartbeatd/admin/storage"
	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/status/proof"
)

const addNotesWithVIP = "add notes --disk=/dev/sdd:" + notesDir + " --vip=192.0.2.30/24 -y"

func TestAddWarnsUntilTheServiceListensOnItsVirtualIP(t *testing.T) {
	inBubble(t, withNotes, func(t *testing.T, w *hosttest.World) {
		w.Nodes["a"].OnlyLocalhost = []string{"notes"}
		for range 2 {
			out, err := hbWith(w, "a", hosttest.Fault{}, addNotesWithVIP)
			if err != nil || !strings.Contains(out, "hb restart notes") || w.RunsOn(notesUnit) != "a" {
				t.Fatalf("got %v, and the service runs on %q:\n%s", err, w.RunsOn(notesUnit), out)
			}
		}
		w.Nodes["a"].OnlyLocalhost = nil
		if out := hb(t, w, "a", addNotesWithVIP); strings.Contains(out, "left to do") {
			t.Errorf("the service listens, but the verb has printed:\n%s", out)
		}
	})
}

func TestAddNamesTheCommandThatOpensTheServicesPort(t *testing.T) {
	inBubble(t, withNotes, func(t *testing.T, w *hosttest.World) {
		w.Nodes["a"].Proofs = []cluster.ProofView{{Name: proof.Reachable, State: proof.Passed, Ports: []uint16{80, 443}}}
		w.Nodes["b"].FirewallRules = storage.Firewall{Name: "ufw", Admits: []string{"694/udp", "7788-7799/tcp", "80/tcp"}}
		if out := hb(t, w, "a", addNotesWithVIP); !strings.Contains(out, "Warning: on b, ufw blocks port 443/tcp, which clients need; run there: ufw allow 443/tcp\n") {
			t.Errorf("the verb has printed:\n%s", out)
		}
	})
}

func TestAddAndTuneTurnTheProofsOn(t *testing.T) {
	for _, line := range []string{addNotesWithVIP, "tune -y"} {
		inBubble(t, withNotes, func(t *testing.T, w *hosttest.World) {
			hb(t, w, "a", line)
			for _, setting := range []string{"proofs yes", "hold_clients yes", "drill all auto=yes"} {
				wantText(t, w, "ab", haextCF, setting, true)
			}
		})
	}
}
