package verbs

import (
	"strings"
	"testing"

	"example.org/classicha.git/drbdd/metadata"
	"example.org/classicha.git/heartbeatd/internal/admin/run"
	"example.org/classicha.git/heartbeatd/internal/admin/storage/disks"
)

func TestDiscardingAcknowledgedWritesNeedsForce(t *testing.T) {
	split := []disks.Mirror{{
		{Node: "a", Resource: "r0", UUIDs: &metadata.UUIDs{Current: 0xa00, Bitmap: 0x100}},
		{Node: "b", Resource: "r0", UUIDs: &metadata.UUIDs{Current: 0xb00, Bitmap: 0x100}, OutOfSync: 4096},
	}}
	for _, c := range []struct {
		node, option string
		refused      bool
	}{{"b", "yes", true}, {"b", "force", false}, {"a", "yes", false}} {
		var out strings.Builder
		verb := &call{Session: &run.Session{Options: run.Options{Out: &out}}, options: map[string][]string{c.option: {""}}}
		err := verb.acceptLoss(split, c.node)
		if (err != nil) != c.refused || strings.Contains(out.String(), "acknowledged writes") != (c.option == "force") {
			t.Errorf("%s --%s: got %v and %q", c.node, c.option, err, &out)
		}
	}
}
