package mirror

import (
	"testing"

	"example.org/classicha.git/heartbeatd/cluster/model"
)

func TestStandbyReportsDamage(t *testing.T) {
	for _, c := range []struct {
		m    model.MirrorView
		want string
	}{
		{model.MirrorView{BadBlocks: model.BadBlocks{Repaired: 3}, Scrub: model.Scrub{Running: true, Repaired: 3}}, ""},
		{model.MirrorView{BadBlocks: model.BadBlocks{Unreadable: 1}}, model.KindUnreadableBlocks},
		{model.MirrorView{Scrub: model.Scrub{Changed: 1}}, model.KindScrubChanged},
		{model.MirrorView{Connection: "Connected", Disk: "UpToDate", PeerDisk: "UpToDate", Scrub: model.Scrub{Overdue: true}}, model.KindScrubOverdue},
		{model.MirrorView{Connection: "StandAlone", Disk: "UpToDate", Scrub: model.Scrub{Overdue: true}}, ""},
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
