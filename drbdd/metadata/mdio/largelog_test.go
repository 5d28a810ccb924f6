package mdio_test

import (
	"bytes"
	"testing"

	"example.org/classicha.git/drbdd/metadata"
	"example.org/classicha.git/drbdd/metadata/mdio"
	"example.org/classicha.git/drbdd/metadata/mdio/mdiotest"
)

const largeDisk = 300 << 30 // has more extents than the largest log

// crashWithFullLog leaves on dev what a Primary does that crashes with 65534 hot extents, after its ring has wrapped.
// With restart, the log has been begun again just before, as after a resize. So many extents have retired.
func crashWithFullLog(t *testing.T, dev mdio.Device, ring metadata.Ring, restart bool, retired int) *mdio.Store {
	t.Helper()
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	l, err := metadata.NewLayout(metadata.Internal, largeDisk, ring)
	check(err)
	s, err := mdiotest.Create(dev, l, largeDisk, metadata.CreateOptions{})
	check(err)
	log, err := metadata.NewLog(ring, metadata.ALMaxSlots)
	check(err)
	updates := make([]metadata.SlotUpdate, metadata.ALUpdates)
	for n := 0; n < 70000; {
		for i := range updates {
			updates[i] = metadata.SlotUpdate{Slot: uint16(n % metadata.ALMaxSlots), Extent: uint32(n * 7919 % 76001)}
			n++
		}
		check(s.WriteTransaction(log.Next(nil, updates)))
	}
	for slot := range retired {
		check(s.WriteTransaction(log.Next(nil, []metadata.SlotUpdate{{Slot: uint16(slot * 300), Extent: metadata.ALFree}})))
	}
	if restart {
		check(s.InitLog())
		for _, b := range log.Restart() {
			check(s.WriteTransaction(b.Data, b.Offset))
		}
	}
	sb := s.Super
	sb.LaSizeSect, sb.ALExtents, sb.Magic = l.UsableSectors(0), metadata.ALMaxSlots, metadata.MagicUnclean
	sb.Flags = metadata.Consistent | metadata.WasUpToDate | metadata.PrimaryInd
	check(s.WriteSuper(sb))
	return s
}

// The resource cannot start before the log is applied, so that must not take one write for each block of the bitmap.
func TestLargestLogIsAppliedWithFewWrites(t *testing.T) {
	dev := newDev(t, largeDisk)
	s := crashWithFullLog(t, dev, metadata.Ring{Stripes: 1, Stripe4k: 128}, false, 0)
	dev.writes, dev.syncs = 0, 0
	a, err := s.ApplyAL()
	if err != nil || a.Marked != metadata.ALMaxSlots*metadata.ExtentBits {
		t.Fatalf("%d extents are marked, want %d; error %v", a.Marked/metadata.ExtentBits, metadata.ALMaxSlots, err)
	}
	if dev.writes > 12 || dev.syncs > 3 {
		t.Errorf("%d writes and %d flushes, want at most 12 and 3", dev.writes, dev.syncs)
	}
}

// The real drbdmeta, which applies the log for the kernel, finds the same extents: in the smallest ring for so many,
// in the one of hb_init, and with stripes.
func TestRealApplyLargestLog(t *testing.T) {
	needReal(t)
	for i, ring := range []metadata.Ring{{Stripes: 1, Stripe4k: 73}, {Stripes: 1, Stripe4k: 128}, {Stripes: 5, Stripe4k: 16}} {
		ours, theirs := newFile(t, "ours", largeDisk), newFile(t, "theirs", largeDisk)
		s := crashWithFullLog(t, ours, ring, i == 1, 100*i)
		crashWithFullLog(t, theirs, ring, i == 1, 100*i)
		a, err := s.ApplyAL()
		if err != nil || len(a.Replay.Extents) != metadata.ALMaxSlots-100*i {
			t.Fatalf("%+v: %d extents, error %v", ring, len(a.Replay.Extents), err)
		}
		if _, text, rc := real(t, "-", "v08", theirs.Name(), "internal", "apply-al"); rc != 0 || text != a.Text() {
			t.Errorf("%+v: drbdmeta exits with %d and prints %q, want %q", ring, rc, text, a.Text())
		}
		want, got := make([]byte, s.Layout.BMSize), make([]byte, s.Layout.BMSize)
		_, err1 := ours.ReadAt(want, s.Layout.BM)
		_, err2 := theirs.ReadAt(got, s.Layout.BM)
		if err1 != nil || err2 != nil || !bytes.Equal(got, want) {
			t.Errorf("%+v: the bitmaps differ; errors %v, %v", ring, err1, err2)
		}
	}
}
