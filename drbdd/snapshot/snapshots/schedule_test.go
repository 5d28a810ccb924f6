package snapshots

import (
	"slices"
	"testing"
	"time"

	"example.org/classicha.git/drbdd/config/snapconfig"
	"example.org/classicha.git/drbdd/snapshot/snapstore"
)

var noon = time.Date(2030, 1, 1, 12, 0, 0, 0, time.UTC)

func TestDue(t *testing.T) {
	plan := schedule{every: time.Hour}
	list := []snapstore.Snapshot{{Reason: Scheduled, Time: noon.Add(40 * time.Minute)}, {Reason: Manual, Time: noon.Add(time.Hour)}}
	for after, want := range map[time.Duration]bool{59 * time.Minute: false, time.Hour: true, -24 * time.Hour: true} {
		if plan.due(list, noon.Add(after)) != want {
			t.Errorf("%v after noon: want %v", after, want)
		}
	}
}

func TestExpired(t *testing.T) {
	old := noon.AddDate(0, -1, 0)
	list := []snapstore.Snapshot{
		{Name: "manual", Reason: Manual, Time: old},
		{Name: "in use", Reason: Scheduled, Time: old, Pins: 1},
		{Name: "third newest", Reason: Scheduled, Time: old},
		{Name: "second newest", Reason: Scheduled, Time: old},
		{Name: "old discard", Reason: BeforeDiscard, Time: old},
		{Name: "new discard", Reason: BeforeDiscard, Time: noon},
		{Name: "newest", Reason: Scheduled, Time: noon},
		{Name: "fifth resync", Reason: BeforeResync, Time: noon},
	}
	list = append(list, slices.Repeat([]snapstore.Snapshot{{Name: "resync", Reason: BeforeResync, Time: noon}}, 4)...)
	got := expired(list, snapconfig.Config{Every: time.Hour, Keep: 2 * time.Hour}, noon)
	if want := []string{"fifth resync", "old discard", "third newest"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
