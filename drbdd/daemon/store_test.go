package daemon

import (
	"testing"

	"example.org/classicha.git/drbdd/metadata"
	"example.org/classicha.git/drbdd/replica"
)

// A disk is flushed before the core gets it, unless disk-flushes forbids that. Its metadata is elsewhere, so that no flush
// of the metadata can stand in.
func TestDiskIsFlushedBeforeItIsAttached(t *testing.T) {
	for flushes, want := range map[bool]uint64{true: 1, false: 0} {
		data, meta := image(t, 4<<20), imageWith(t, 1<<20, metadata.FlexExternal)
		st, _, err := openStore(nil, whereabouts{device: data}, meta, "flexible", replica.DiskOptions{Flushes: flushes})
		if err != nil {
			t.Fatal(err)
		}
		if got := st.data.Stats().Syncs.Load(); got != want {
			t.Errorf("disk-flushes %v: %d flushes, want %d", flushes, got, want)
		}
		st.close()
	}
}
