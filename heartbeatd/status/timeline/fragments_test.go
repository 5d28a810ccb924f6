package timeline

import (
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// The search for fragments must not drop a line that a story reads.
func TestFragmentsFindEveryLineThatMatters(t *testing.T) {
	texts := []string{
		"Cluster node b returning after partition.", "node b now reset.", "Host b not reset!", "Resetting node b with [x]", "CRIT x",
		"Both machines own our resources!", "both nodes run x", "this node is cut off", "Split-Brain detected", "group x is to leave",
		"x has failed for good", "Giving up resources due to failure of x", "the witness lets b go on", "nothing is taken over",
		"group x must fail over to another node", "the witness has given its vote to b", "no failover from b: this node is in maintenance mode",
		"conn( Connected -> NetworkFailure )", "conn( Connected -> Timeout )", "conn( Connected -> BrokenPipe )",
		"conn( Connected -> ProtocolError )", "disk( UpToDate -> Failed )", "Return code 1 from x", "x start done. RC=0",
		"foreign resources acquired", "all HA resource release completed", "local HA resource acquisition completed",
		"mach_down takeover complete.", "b was last heard 3s ago", "Heartbeat restart on node b",
		"Heartbeat restart triggered.", "ResourceManager givegroup web was run by hand", "x of group y has failed: z",
		"x of group y is recovering, and accepts no clients: z", "x of group y accepts clients again",
		"b is in maintenance (disks): it neither releases nor takes over groups", "maintenance mode on b has ended", "the backup of group y has succeeded",
		"group y is back on b after 1s",
	}
	for _, text := range texts {
		if PartOf(text) == Idle {
			t.Errorf("%q is not an example of a line that matters", text)
		}
	}
	examples := len(texts)
	err := filepath.WalkDir("testdata", func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		log, err := os.ReadFile(path)
		for line := range strings.Lines(string(log)) {
			if r, ok := Parse(line, time.Now(), time.UTC); ok && PartOf(r.Text) != Idle {
				texts = append(texts, line)
			}
		}
		return err
	})
	if err != nil || len(texts) == examples {
		t.Fatalf("the recorded logs have no such line: %v", err)
	}
	for _, text := range texts {
		if !MayMatter([]byte(text)) {
			t.Errorf("no fragment is in %q", text)
		}
	}
}
