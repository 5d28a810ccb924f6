package metadata

import (
	"bytes"
	"encoding/binary"
	"strings"
	"testing"
)

func taggedSuper(health int) Superblock {
	return Superblock{Magic: MagicClean, RecordTag: 5, ChecksumToken: 7, Seal: Seal{9}, Health: strings.Repeat("h", health),
		Confirmations: Confirmations{Own: Confirmation{Disk: 1, Counter: 2}, Settled: 3}}
}

func TestRecordBlockKeepsThePaddingEmpty(t *testing.T) {
	for _, health := range []int{0, healthRoom, healthRoom + 1} {
		s := taggedSuper(health)
		super, block := s.Append(nil), s.RecordBlock()
		if empty := len(bytes.Trim(super[100:], "\x00")) == 0; empty != (health <= healthRoom) {
			t.Errorf("health of %d bytes: the padding is empty: %t", health, empty)
		}
		if len(bytes.Trim(block[SectorSize:], "\x00")) > 0 {
			t.Error("a power cut could tear the record block")
		}
		got, err := ParseSuperblock(super)
		if err != nil || !got.LoadRecordBlock(block) || got != s {
			t.Errorf("health of %d bytes: got %+v, %v", health, got, err)
		}
		if got.RecordTag++; got.LoadRecordBlock(block) {
			t.Error("the block of an earlier super block was accepted")
		}
	}
}

func FuzzRecordBlock(f *testing.F) {
	seed := taggedSuper(20)
	f.Add(seed.RecordBlock()[:SectorSize])
	f.Fuzz(func(t *testing.T, data []byte) {
		b := make([]byte, ALBlockSize)
		copy(b, data)
		binary.BigEndian.PutUint32(b[alCRCOffset:], alChecksum(b))
		s := Superblock{RecordTag: seed.RecordTag}
		if again := s; s.LoadRecordBlock(b) && (!again.LoadRecordBlock(s.RecordBlock()) || again != s) {
			t.Errorf("%+v was read back as %+v", s, again)
		}
	})
}
