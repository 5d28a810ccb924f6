package drbd

import (
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/drbdd/control"
	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/drbdd/wire"
)

func TestDamageReachesTheMirrorView(t *testing.T) {
	now := time.Unix(1000, 0)
	v := replica.VolumeView{
		Media: &replica.MediaView{Rewritten: 1, Corrected: 2, Unreadable: []replica.Run{{First: 9, N: 4}}},
		Scrub: replica.ScrubView{Running: true, Done: 1, Total: 8, Finished: now.Add(-time.Second), Last: replica.ScrubResult{Repaired: 3}},
	}
	r := control.Resource{View: replica.View{Name: "r0", Volumes: []replica.VolumeView{v}}, Volumes: []control.Volume{{Scrub: control.Scrub{Overdue: true}}}}
	m := mirrorViews([]Use{{resource: "r0"}}, func() ([]volume, error) { return drbddVolumes(control.Answer{Resources: []control.Resource{r}}), nil })[0]
	if text := m.Scrub.Summary(now); text != "scrub at 12.5%, last scrub 1 s ago: 3 blocks repaired" || !m.Scrub.Overdue || m.BadBlocks.Repaired != 3 || m.BadBlocks.Corrected != 2 || m.BadBlocks.Unreadable != 4 {
		t.Errorf("got %q from %+v", text, m)
	}
}

func TestResolvedDifferencesAreNoDamage(t *testing.T) {
	now := time.Unix(1000, 0)
	for left, want := range map[uint64]string{0: "differences resolved", 1: "damage found"} {
		v := replica.VolumeView{Conn: wire.Connected, Disk: wire.UpToDate, Pdsk: wire.UpToDate, OOS: left, Undecided: left,
			Scrub: replica.ScrubView{Finished: now, Last: replica.ScrubResult{Undecided: 3}}}
		r := control.Resource{View: replica.View{Name: "r0", Volumes: []replica.VolumeView{v}}}
		if text := drbddVolumes(control.Answer{Resources: []control.Resource{r}})[0].scrub.Summary(now); !strings.HasSuffix(text, want) {
			t.Errorf("got %q, want %q", text, want)
		}
	}
}
