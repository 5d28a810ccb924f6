package verbs

import (
	"slices"
	"testing"

	"example.org/classicha.git/heartbeatd/admin/hosttest"
)

func TestOnlyTheClustersPostgreSQLGetsSyncfs(t *testing.T) {
	inBubble(t, withSpareDisk, func(t *testing.T, w *hosttest.World) {
		for _, n := range w.Nodes {
			n.Units["postgresql.service"] = &hosttest.Unit{}
		}
		servers := []string{"/opt/other", "/var/lib/postgresql/15/main"}
		for _, c := range []struct {
			line string
			left int
		}{{"add postgresql --disk=/dev/sdd:/var/lib/postgresql --vip=192.0.2.77/24 -y", 1}, {"tune -y --keep=" + syncMethod, 2}, {"tune -y", 1}} {
			w.Nodes["a"].SyncsEachFile = servers
			if out := hb(t, w, "a", c.line); !slices.Equal(w.Nodes["a"].SyncsEachFile, servers[:c.left]) {
				t.Errorf("%s has left %v:\n%s", c.line, w.Nodes["a"].SyncsEachFile, out)
			}
		}
	})
}
