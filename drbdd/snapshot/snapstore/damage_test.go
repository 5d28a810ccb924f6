package snapstore

import (
	"fmt"
	"slices"
	"testing"
	"time"
)

func TestRanges(t *testing.T) {
	r := Ranges{{0, 4}, {10, 5}}.With([]Extent{{20, 1}, {4, 2}, {11, 1}})
	if want := (Ranges{{0, 6}, {10, 5}, {20, 1}}); !slices.Equal(r, want) || r.Overlaps(6, 4) || !r.Overlaps(6, 5) {
		t.Errorf("the union is %v, want %v", r, want)
	}
	if got, want := r.Without(Ranges{{1, 1}, {5, 7}, {20, 9}}), (Ranges{{0, 1}, {2, 3}, {12, 3}}); !slices.Equal(got, want) {
		t.Errorf("the difference is %v, want %v", got, want)
	}
}

func TestScheduledSnapshotsAreDroppedFirst(t *testing.T) {
	f := newFixture(t, 2)
	f.options.DropFirst = "scheduled"
	for _, name := range []string{"b", "c"} {
		must(t, f.write(0, 1))
		_, err := f.Create(name, "scheduled", time.Now(), Source{})
		must(t, err)
	}
	must(t, f.write(0, 1))
	f.wantNames("a", "c")
	must(t, f.write(1, 1))
	f.wantNames("a")
	must(t, f.readBack(f.Store))
}

func TestTooManyBadBlocksAreNeverServed(t *testing.T) {
	f := newFixture(t, 2)
	f.disk.before = func(op string) error {
		if op == "read" {
			return ErrUnreadable
		}
		return nil
	}
	for i := range f.geo.markLimit() {
		must(t, f.write(0, 1))
		f.snapshot(fmt.Sprint("s", i))
	}
	must(t, f.write(1, 1))
	r, err := f.OpenReader("a", 0)
	must(t, err)
	_, err = r.ReadAt(make([]byte, page), page)
	wantError(t, err, ErrSuspect)
}
