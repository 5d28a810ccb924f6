package mdio

import (
	"fmt"

	"example.org/classicha.git/drbdd/metadata"
)

// UseRecordBlock moves drbdd's records from the super block to the record block, where libblkid needs that. The activity
// log must have been applied, and tag must be random. A disk with a seal stays as it is, because an earlier release would
// not find the seal, and would discard the snapshots.
func (s *Store) UseRecordBlock(tag uint64) error {
	sb := s.Super
	if s.Layout.Index != metadata.Internal || sb.RecordTag != 0 || sb.Seal != (metadata.Seal{}) || sb.NeedApplyAL() {
		return nil
	}
	sb.RecordTag = tag | 1
	return s.WriteSuper(sb)
}

// withRecords returns the Store of a super block that has been read. If other software has overwritten the record block,
// the disk has no such records.
func withRecords(dev Device, l metadata.Layout, sb metadata.Superblock) (*Store, error) {
	if sb.RecordTag != 0 {
		b := make([]byte, metadata.ALBlockSize)
		if _, err := dev.ReadAt(b, l.RecordBlockOffset()); err != nil {
			return nil, fmt.Errorf("read record block: %w", err)
		}
		if !sb.LoadRecordBlock(b) {
			sb.RecordTag = 0
		}
	}
	return &Store{Dev: dev, Layout: l, Super: sb}, nil
}

// writeRecordBlock makes the record block stable, which it must be before a super block refers to it.
func (s *Store) writeRecordBlock(sb *metadata.Superblock) error {
	if sb.RecordTag == 0 {
		return nil
	}
	if _, err := s.Dev.WriteAt(sb.RecordBlock(), s.Layout.RecordBlockOffset()); err != nil {
		return fmt.Errorf("write record block: %w", err)
	}
	return s.sync()
}
