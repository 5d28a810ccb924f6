package snapstore

import (
	"slices"
	"testing"
)

// A header must be on disk before the next write relies on it: the removal of the tombstone, or a frame in the new log area.
func TestNewHeaderIsFlushed(t *testing.T) {
	geo := tinyGeometry(4, 8)
	file := newMedium(make([]byte, geo.size))
	j, err := createJournal(file, geo)
	must(t, err)
	var got []string
	file.before = func(op string) error { got = append(got, op); return nil }
	must(t, j.checkpoint(newIndex(geo)))
	if want := []string{"write", "sync", "write", "sync"}; !slices.Equal(got, want) {
		t.Errorf("a checkpoint does %q, want %q for its frame and its header", got, want)
	}
}
