package replica

import (
	"testing"

	"example.org/classicha.git/drbdd/metadata"
)

// PRIMARY_IND is to go, and is back while the disk is flushed for the marks. The bitmap counts them as
// written by then: nothing else would ever write them.
func TestMarksAreWrittenThoughThePrimaryIsBack(t *testing.T) {
	bm, err := metadata.NewBitmap(1000)
	if err != nil {
		t.Fatal(err)
	}
	const bitmapAt = 1 << 20
	r := New(Config{Name: "r0"}, 1)
	b := &backing{
		v: &volume{r: r}, bm: bm, opts: DefaultDiskOptions(), layout: metadata.Layout{BM: bitmapAt},
		recorded: metadata.PrimaryInd, dirtyWrites: 1,
	}
	b.oos(0, 4096)
	b.syncSuper(nil)
	flushes := sortedKeys(r.disks)
	if len(flushes) != 1 {
		t.Fatalf("%d flushes before the marks, want 1", len(flushes))
	}
	b.super.Flags |= metadata.PrimaryInd
	for _, a := range r.Step(r.sched.Now(), DiskDone{ID: flushes[0], OK: true}) {
		if m, ok := a.(Meta); ok && m.Writes[0].Off == bitmapAt && m.Writes[0].Data[0] == 1 {
			return
		}
	}
	t.Error("the mark is not written after the flush")
}

// A disk fails after the demotion, before its marks are written. Its last super block leaves the activity log in force.
func TestFailedDiskKeepsItsActivityLog(t *testing.T) {
	r := New(Config{Name: "r0"}, 1)
	b := &backing{v: newVolume(r, 0, 0), bm: &metadata.Bitmap{}, recorded: metadata.PrimaryInd | metadata.Consistent}
	b.v.dsk = b
	b.v.discardDisk(b)
	r.Step(r.sched.Now(), Tick{})
	if len(r.metas) != 1 || !b.super.Flags.Has(metadata.PrimaryInd) {
		t.Errorf("%d super blocks are written, flags %s; want one with PRIMARY_IND", len(r.metas), b.super.Flags)
	}
}
