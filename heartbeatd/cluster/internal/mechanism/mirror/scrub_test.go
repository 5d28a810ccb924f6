package mirror

import (
	"testing"

	"example.org/classicha.git/heartbeatd/cluster/internal/model"
)

func TestStandbyReportsDamage(t *testing.T) {
	for _, c := range []struct {
		m    MirrorView
		want string
	}{
		{MirrorView{BadBlocks: BadBlocks{Repaired: 3}, Scrub: Scrub{Running: true, Repaired: 3}}, ""},
		{MirrorView{BadBlocks: BadBlocks{Unreadable: 1}}, KindUnreadableBlocks},
		{MirrorView{Scrub: Scrub{Changed: 1}}, KindScrubChanged},
		{MirrorView{Connection: "Connected", Disk: "UpToDate", PeerDisk: "UpToDate", Scrub: Scrub{Overdue: true}}, KindScrubOverdue},
		{MirrorView{Connection: "StandAlone", Disk: "UpToDate", Scrub: Scrub{Overdue: true}}, ""},
	} {
		got := ""
		for _, trouble := range (List{c.m}).Troubles(&model.Layout{Nodes: []string{"a"}}, func(int) bool { return false }) {
			got += trouble.Kind
		}
		if got != c.want {
			t.Errorf("%+v: got %q, want %q", c.m, got, c.want)
		}
	}
}
