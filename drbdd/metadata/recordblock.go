package metadata

import (
	"encoding/binary"
	"slices"
)

// libblkid 2.40 and later recognizes a backing disk only if the padding of its super block is zero. The records that every
// disk has are therefore in the record block (section 2.2). It is the last block of the activity log, and DRBD takes it for
// an initialized one. All its content is in the first sector, so a power cut cannot tear it.

// tagOffset is the place of RecordTag in the super block. libblkid ignores these bytes, and DRBD zeroes them.
const tagOffset = 48

const recordBlockMagic = "drbdd:r2"

// recordBlock follows the header of the transaction.
type recordBlock struct {
	Magic         [8]byte
	Tag           uint64
	ChecksumToken uint64
	Seal          Seal
	Confirmations Confirmations
	HealthLength  uint8
	Health        [healthRoom]byte
}

// healthRoom is the rest of the sector. A longer record stays in the super block.
const healthRoom = 139

func (r *recordBlock) encode() []byte {
	b := InitTransaction().Append(nil)
	_, _ = binary.Encode(b[alSlotsAt:SectorSize], binary.BigEndian, r) // It has exactly that size.
	binary.BigEndian.PutUint32(b[alCRCOffset:], alChecksum(b))
	return b
}

func parseRecordBlock(b []byte) (r recordBlock, ok bool) {
	if len(b) != ALBlockSize || string(b[alSlotsAt:][:len(recordBlockMagic)]) != recordBlockMagic {
		return r, false
	}
	if t, err := ParseTransaction(b); err != nil || t.Type != ALTypeInit {
		return r, false
	}
	_, err := binary.Decode(b[alSlotsAt:], binary.BigEndian, &r)
	return r, err == nil && r.HealthLength <= healthRoom
}

// RecordBlockOffset returns the byte offset of the record block.
func (l Layout) RecordBlockOffset() int64 { return l.AL + l.ALSize - ALBlockSize }

// RecordBlock returns the block that must be written with Append's if RecordTag is set.
func (s *Superblock) RecordBlock() []byte {
	r := recordBlock{Magic: [8]byte([]byte(recordBlockMagic)), Tag: s.RecordTag, ChecksumToken: s.ChecksumToken, Seal: s.Seal, Confirmations: s.Confirmations}
	if len(s.Health) <= healthRoom {
		r.HealthLength = uint8(copy(r.Health[:], s.Health))
	}
	return r.encode()
}

// LoadRecordBlock completes the result of ParseSuperblock. It reports whether b is intact and belongs to s.
func (s *Superblock) LoadRecordBlock(b []byte) bool {
	r, ok := parseRecordBlock(b)
	if !ok || r.Tag != s.RecordTag {
		return false
	}
	s.ChecksumToken, s.Seal, s.Confirmations = r.ChecksumToken, r.Seal, r.Confirmations
	if s.Health == "" {
		s.Health = string(r.Health[:r.HealthLength])
	}
	return true
}

// withoutRecordBlock returns what remains for the padding. Differences and Lost are rare and protect data, so they stay
// where an earlier release finds them.
func (s Superblock) withoutRecordBlock() *Superblock {
	s.ChecksumToken, s.Seal, s.Confirmations = 0, Seal{}, Confirmations{}
	if len(s.Health) <= healthRoom {
		s.Health = ""
	}
	return &s
}

// ReplaceSeal returns a copy of a super block or a record block with another seal, or nil unless b is one that has old.
func ReplaceSeal(b []byte, old, next Seal) []byte {
	if r, ok := parseRecordBlock(b); ok && r.Seal == old {
		r.Seal = next
		return r.encode()
	}
	if s, err := ParseSuperblock(b); err != nil || s.RecordTag != 0 || s.Seal != old {
		return nil
	}
	b = slices.Clone(b)
	copy(b[sealOffset:], next[:])
	return b
}
