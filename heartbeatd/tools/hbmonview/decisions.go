package hbmonview

import (
	"fmt"

	"example.org/classicha.git/heartbeatd/cluster"
)

// decisions are the lines for mirrors in which a verify found differences. Each command has a line of its own, so that it
// fits on a terminal and can be copied. The commands are for the node whose view this is.
func decisions(v cluster.View) (lines []string) {
	for _, m := range v.Mirrors {
		if m.Undecided > 0 {
			lines = append(lines,
				fmt.Sprintf("Decision pending: verify found %d KiB of %s that differ. On %s, run", m.Undecided, m.Name, v.Node),
				"  to keep its copy:   drbdadm invalidate-remote --reset-bitmap=no "+m.Name,
				"  to keep the peer's: drbdadm invalidate --reset-bitmap=no "+m.Name,
				"  The other copy's blocks are lost, so first check which copy is right,",
				"  or let the checksums decide: drbdadm scrub "+m.Resource()+" --wait")
			for _, g := range v.Groups {
				if g.Key == m.Group && g.Owner != "" {
					lines = append(lines, "  If the bad copy is on "+g.Owner+", first run: hb move "+g.Label())
				}
			}
		}
	}
	return lines
}
