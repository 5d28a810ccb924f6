package replica_test

import (
	"slices"
	"strings"
	"testing"

	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/drbdd/wire"
)

// A node that has not met its peer since it started cannot know whether the peer wrote alone before its disk failed.
// As in DRBD 8.4 it can be promoted, but it logs a warning. A node that was in sync until the link broke does not.
func TestWarningWhenPromotedBesideAFailedDisk(t *testing.T) {
	for wasConnected, want := range map[bool]bool{false: true, true: false} {
		f := &slow{host: newHostWith(t, true, fencedBy(replica.ResourceAndStonith))}
		if wasConnected {
			f.meets()
			f.cut()
		}
		var lines []string
		f.watch = func(a replica.Action) {
			if line, ok := a.(replica.Log); ok && line.Level == replica.Warn {
				lines = append(lines, line.Text)
			}
		}
		f.do(replica.PrimaryCmd{})
		f.ends(3)
		warned := slices.ContainsFunc(lines, func(s string) bool { return strings.HasPrefix(s, "the peer has no usable disk") })
		if role := f.volume().Role; role != wire.Primary || warned != want {
			t.Errorf("was connected: %v; the node is %s and has logged %q; want Primary, and a warning: %v", wasConnected, role, lines, want)
		}
	}
}
