package mdio_test

import (
	"errors"
	"strings"
	"testing"

	"example.org/classicha.git/drbdd/metadata"
	"example.org/classicha.git/drbdd/metadata/mdio"
	"example.org/classicha.git/drbdd/metadata/mdio/mdiotest"
)

func noError(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// releasedDisk has its records in the super block, as 0.3.0 writes them.
func releasedDisk(t *testing.T, d mdio.Device, size int64, seal metadata.Seal) *mdio.Store {
	t.Helper()
	l, err := metadata.NewLayout(metadata.Internal, size, metadata.DefaultRing)
	noError(t, err)
	s, err := mdiotest.Create(d, l, size, metadata.CreateOptions{})
	noError(t, err)
	sb := s.Super
	sb.LaSizeSect, sb.ChecksumToken, sb.Health, sb.Lost, sb.Seal = l.UsableSectors(0), 7, "health", "lost", seal
	sb.Confirmations.Own = metadata.Confirmation{Disk: 1, Counter: 2}
	noError(t, s.WriteSuper(sb))
	return s
}

func hasRecords(s metadata.Superblock) bool {
	return s.ChecksumToken == 7 && s.Health == "health" && s.Lost == "lost" && s.Confirmations.Own.Counter == 2
}

// crashAsPrimary fills all slots of the activity log. The last ones take a transaction each.
func crashAsPrimary(s *mdio.Store, slots, singles int) error {
	sb := s.Super
	sb.Magic, sb.Flags, sb.ALExtents = metadata.MagicUnclean, metadata.Consistent|metadata.PrimaryInd, uint32(slots)
	log, err := metadata.NewLogFor(&sb, slots)
	if err == nil {
		err = s.WriteSuper(sb)
	}
	var updates []metadata.SlotUpdate
	for i := 0; i < slots && err == nil; i++ {
		if updates = append(updates, metadata.SlotUpdate{Slot: uint16(i), Extent: uint32(i)}); len(updates) == metadata.ALUpdates || i >= slots-singles {
			err, updates = s.WriteTransaction(log.Next(nil, updates)), nil
		}
	}
	return err
}

// The disk is migrated, used, replayed and enlarged. The power is cut after each write.
func TestRecordsSurviveAPowerCut(t *testing.T) {
	const size = 64 << 20
	for _, larger := range []int64{size + 4096, 2 * size} {
		before := newDev(t, larger)
		releasedDisk(t, before, size, metadata.Seal{})
		for limit, done := 1, false; !done; limit++ {
			d, place := before.clone(), int64(size)
			d.limit = limit
			s, err := mdio.Attach(d, metadata.Internal, size)
			noError(t, err)
			if err = s.UseRecordBlock(42); err == nil {
				err = crashAsPrimary(s, 10, 10)
			}
			if err == nil {
				_, err = s.ApplyAL()
			}
			if err == nil {
				_, err = mdio.Move(d, size, larger, func(first, _ int64) error { place = first; return nil })
			}
			if done = err == nil; !done && !errors.Is(err, errPower) || limit > 100 {
				t.Fatal(limit, err)
			}
			s, err = mdio.Attach(d.clone(), metadata.Internal, place)
			noError(t, err)
			if !hasRecords(s.Super) || done && s.Super.RecordTag == 0 {
				t.Fatalf("after %d writes: %+v", limit, s.Super)
			}
		}
	}
}

func TestDowngradeFindsSnapshotsAndLostBlocks(t *testing.T) {
	for _, seal := range []metadata.Seal{{}, {1}} {
		d := newDev(t, 8<<20)
		s := releasedDisk(t, d, d.size, seal)
		noError(t, s.UseRecordBlock(42))
		if old, err := metadata.ParseSuperblock(d.bytes(s.Layout.Super, metadata.SuperSize)); err != nil || old.Seal != seal || old.Lost != "lost" {
			t.Errorf("the super block alone has %+v, %v", old, err)
		}
	}
}

// The newest transaction is at each place of the ring in turn.
func TestRealDrbdmetaReplaysALogWithARecordBlock(t *testing.T) {
	needReal(t)
	const size = 32 << 30
	for singles := 1; singles <= 9; singles++ {
		f := newFile(t, "disk", size)
		s := releasedDisk(t, f, size, metadata.Seal{})
		noError(t, s.UseRecordBlock(42))
		slots := s.Super.MaxExtents()
		noError(t, crashAsPrimary(s, slots, singles))
		if _, said, code := real(t, "-", "v08", f.Name(), "internal", "apply-al"); code != 0 || strings.Count(said, "\n") != 1 {
			t.Fatalf("exit code %d: %s", code, said)
		}
		s, err := mdio.Attach(f, metadata.Internal, size)
		noError(t, err)
		bm, err := s.ReadBitmap(s.Super.LaSizeSect)
		noError(t, err)
		if bm.Count() != uint64(slots)*metadata.ExtentBits || s.Super.RecordTag != 0 || s.Super.ChecksumToken != 0 {
			t.Errorf("%d bits are set for %d extents, and the super block is %+v", bm.Count(), slots, s.Super)
		}
	}
}
