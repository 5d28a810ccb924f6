package replica

import (
	"slices"
	"testing"

	"example.org/classicha.git/drbdd/metadata"
)

const (
	testLogAt    = 4096
	testBitmapAt = 1 << 20
)

// largeDisk is the disk of a Primary with a bitmap of three pieces, all of it changed.
func largeDisk(t *testing.T) *backing {
	t.Helper()
	bm, err := metadata.NewBitmap(3 * bitmapRoom * metadata.BlockSize * 8)
	if err != nil {
		t.Fatal(err)
	}
	bm.SetAll()
	b := &backing{
		v: newVolume(New(Config{Name: "r0"}, 1), 0, 0), bm: bm, opts: DefaultDiskOptions(), led: true,
		layout: metadata.Layout{AL: testLogAt, BM: testBitmapAt}, super: metadata.Superblock{ALStripes: 1, ALStripeSize4k: 8},
	}
	if err = b.openActivityLog(); err != nil {
		t.Fatal(err)
	}
	return b
}

// metaOrder completes the Meta actions one after the other, and names the area of each write.
func metaOrder(r *Resource) (areas []string) {
	for actions := slices.Clone(r.out); len(actions) > 0; actions = actions[1:] {
		m, ok := actions[0].(Meta)
		if !ok {
			continue
		}
		for _, w := range m.Writes {
			switch {
			case w.Off >= testBitmapAt:
				areas = append(areas, "bitmap")
			case w.Off >= testLogAt:
				areas = append(areas, "log")
			default:
				areas = append(areas, "super")
			}
		}
		actions = append(actions, r.Step(r.sched.Now(), MetaDone{ID: m.ID, OK: true})...)
	}
	return areas
}

func TestWriteDoesNotWaitForTheWholeBitmap(t *testing.T) {
	for led, want := range map[bool][]string{
		true:  {"bitmap", "log", "bitmap", "bitmap", "super"},
		false: {"bitmap", "bitmap", "bitmap", "super", "log"}, // PRIMARY_IND is not on disk yet
	} {
		b := largeDisk(t)
		b.led = led
		b.syncBitmap(nil)
		b.syncSuper(nil)
		started := false
		b.al.hold(0, 4096, func() { started = true })
		if got := metaOrder(b.v.r); !slices.Equal(got, want) || !started {
			t.Errorf("metadata writes %v, want %v; the write of the application has started: %v", got, want, started)
		}
	}
}

// A full sync starts as soon as FULL_SYNC is on disk. The peer's writes would wait for the whole bitmap otherwise.
func TestFullSyncDoesNotWaitForTheBitmap(t *testing.T) {
	b := largeDisk(t)
	var flagged bool
	b.setAll(func() {
		flagged = b.recorded.Has(metadata.FullSync)
		b.syncMarks(nil)
	})
	want := []string{"super", "bitmap", "super", "bitmap", "bitmap", "super"}
	if got := metaOrder(b.v.r); !slices.Equal(got, want) {
		t.Errorf("metadata writes %v, want %v", got, want)
	}
	if !flagged || b.recorded.Has(metadata.FullSync) {
		t.Errorf("FULL_SYNC on disk: %v at the start, flags %s at the end", flagged, b.recorded)
	}
}
