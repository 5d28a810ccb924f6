package mdio

import (
	"fmt"

	"example.org/classicha.git/drbdd/metadata"
)

// Move brings internal metadata, made when the device had oldSize bytes, to its
// place at the end of the device that has newSize bytes now, as check-resize does
// after an offline resize. Only growing is possible: after shrinking the metadata is
// gone. The activity log moves as it is; the bitmap keeps its bits, which drbdmeta
// 9.22 was seen to lose when the bitmap area grows. The old super block is wiped last.
//
// record is called before there is a second super block, once it is the better one, and
// when it is the only one: a power cut must leave a record that leads to it. If old and new place
// overlap, the new super block comes first and says, until all is written, that bitmap and log
// do not count.
func Move(dev Device, oldSize, newSize int64, record func(size, also int64) error) (*Store, error) {
	old, _, err := Open(dev, metadata.Internal, min(oldSize, newSize))
	if err != nil {
		return nil, err
	}
	if newSize == oldSize {
		return old, nil
	}
	l, err := metadata.NewLayout(metadata.Internal, newSize, old.Layout.Ring)
	if err != nil {
		return nil, err
	}
	log := make([]byte, l.ALSize)
	if _, err := dev.ReadAt(log, old.Layout.AL); err != nil {
		return nil, fmt.Errorf("read activity log: %w", err)
	}
	bm, err := old.ReadBitmap(old.Super.LaSizeSect)
	if err != nil {
		return nil, err
	}
	if err := record(oldSize, newSize); err != nil {
		return nil, err
	}
	s := &Store{Dev: dev, Layout: l}
	sb := old.Super
	sb.MdSizeSect, sb.ALOffset, sb.BMOffset = l.MdSizeSect, l.ALOffset, l.BMOffset
	overlap := old.Layout.Super >= l.BM
	if overlap {
		first := sb
		first.Flags, first.RecordTag = first.Flags.Unreliable(), 0 // It holds the records itself until the log has moved.
		if err := s.WriteSuper(first); err != nil {
			return nil, err
		}
		if err := record(newSize, oldSize); err != nil {
			return nil, err
		}
	}
	if err := s.ZeroBitmap(l.BMSize); err != nil {
		return nil, err
	}
	bm.MarkAllDirty()
	if _, err := s.WriteBitmap(bm); err != nil {
		return nil, err
	}
	if _, err := dev.WriteAt(log, l.AL); err != nil {
		return nil, fmt.Errorf("write activity log: %w", err)
	}
	if err := s.sync(); err != nil {
		return nil, err
	}
	if err := s.WriteSuper(sb); err != nil {
		return nil, err
	}
	if !overlap {
		if err := record(newSize, oldSize); err != nil {
			return nil, err
		}
	}
	if !overlap { // else it is overwritten already
		if err := old.Wipe(); err != nil {
			return nil, err
		}
	}
	return s, record(newSize, 0)
}
