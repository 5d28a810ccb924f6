package rehearse

import (
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// searchedLines are the core's log lines that tell.go recognizes by their text.
var searchedLines = []string{
	"node %s: is dead", "No STONITH device configured.", "STONITH of %s failed.  Retrying...", "quorum: %s -> %s",
	"an earlier heartbeat process left resources running here: this node now holds the %s resources",
	"both nodes run the %s resources: %s stops them, %s keeps them",

	"Shared disks are not protected.", "Deadtime value may be too small.",
	"%d lost packet(s) for [%s] [%d:%d]", "Irretrievably lost packet: node %s seq %d",
	"Both machines own our resources!", "Both machines own foreign resources!",
	"Late heartbeat: Node %s: interval %d ms", "Late heartbeat: Node %s: interval %d ms (> deadtime)",
	"no heartbeat has been received from %s since this node started: if heartbeat is running there, %s",
	"%s: taking over the groups of %s, although no heartbeat has been received from it since this node started",

	"%s was not heard since this start: what it may run is not started %s, %s (wait_for_peer)",
	"node PEER has given way, so it is fenced without stonith_delay", "node PEER is powered off, so it is fenced without stonith_delay",
	"node PEER has had time to stop all its resources", "no other node has taken over group %s",
	"%s failed a check: %s", "restarting %s", "%s is healthy again", "the failures of %s have been cleared", "the health of %s is unknown: %s",
	"the check of %s has failed during or just after a pause of its mirror, and is not counted: %s",
	"the check of %s passes on this node again, so group %s may run here again",
}

// A reworded line would silently vanish from the output of hb_sim, or appear there as a warning.
func TestCoreHasTheLinesThatAreSearched(t *testing.T) {
	var source strings.Builder
	read := func(name string, _ fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(name, ".go") || strings.HasSuffix(name, "_test.go") {
			return err
		}
		text, err := os.ReadFile(name)
		source.Write(text)
		return err
	}
	for _, dir := range []string{"../../cluster", "../../cluster/monitor", "../../cluster/arbiter"} {
		if err := filepath.WalkDir(dir, read); err != nil {
			t.Fatal(err)
		}
	}
	for _, line := range searchedLines {
		if !strings.Contains(source.String(), strconv.Quote(line)) {
			t.Errorf("the core no longer logs %q; check that tell.go recognizes the new text", line)
		}
	}
	topics := []string{"group ", "failback", "waits "} // These select any line about their subject.
	for _, part := range slices.Concat(said, worth) {
		if !slices.Contains(topics, part) && !strings.Contains(strings.Join(searchedLines, "\n"), part) {
			t.Errorf("tell.go searches for %q; add its line to searchedLines", part)
		}
	}
}
