package daemon

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"example.org/classicha.git/heartbeatd/network/media"
	"example.org/classicha.git/heartbeatd/network/media/mediatest"
	"example.org/classicha.git/heartbeatd/node/rt"
)

// closedParts returns the parts that the cleanup has logged, in order.
func (n *testNode) closedParts() (parts []string) {
	n.t.Helper()
	text, err := os.ReadFile(filepath.Join(n.dir, "debug"))
	if err != nil {
		n.t.Fatal(err)
	}
	for line := range strings.Lines(string(text)) {
		if _, part, ok := strings.Cut(line, "cleanup: "); ok {
			parts = append(parts, strings.TrimSpace(part))
		}
	}
	return parts
}

// The comments on the values of exitStage give the reasons for this order.
func TestPartsAreClosedInOrder(t *testing.T) {
	n := newTestNode(t, mediatest.NewHub(1), "node1")
	n.write("watchdog", "", 0o600) // A regular file stands in for the device.
	n.rewriteNow("ha.cf", func(s string) string { return s + "watchdog " + n.paths.Conf + "/watchdog\n" })
	n.write("haext.cf", "alert /bin/true\n", 0o644)
	n.boot(options{})
	n.d.log.SetDebug(2)
	n.d.loop.Call(n.d.beginStop)
	n.halt()

	want := []string{
		"watchdog", "status port", "respawn clients", "reserved generations", "alerts", "context",
		"configuration watcher", "control socket", "client API", "FIFO", "workers",
		"monitors", "address scripts", "announcer", "script runner", "event record", "state files", "media",
		"stop timer", "loop timer", "load average", "quorum confirmation", "maintenance",
	}
	if got := n.closedParts(); !slices.Equal(got, want) {
		t.Errorf("the parts were closed in the order\n%q, want\n%q", got, want)
	}
}

func TestFailedStartClosesOnlyWhatItOpened(t *testing.T) {
	n := newTestNode(t, mediatest.NewHub(1), "node1")
	d := n.prepare(options{})
	d.log.SetDebug(2)
	broken := errors.New("the medium is broken")
	d.links.NewMedium = func(media.Spec) (media.Medium, error) { return nil, broken }
	if err := d.start(rt.Status{}); !errors.Is(err, broken) {
		t.Errorf("the start returned %v, want the error of the medium", err)
	}
	d.finish()
	d.log.Close()

	closed := n.closedParts()
	for part, want := range map[string]bool{"script runner": true, "loop timer": true, "FIFO": false, "control socket": false} {
		if got := slices.Contains(closed, part); got != want {
			t.Errorf("%s was closed: %v, want %v", part, got, want)
		}
	}
}
