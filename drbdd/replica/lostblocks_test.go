package replica

import (
	"slices"
	"testing"

	"example.org/classicha.git/drbdd/metadata"
)

func TestLostBlockNeedsAllSectorsOverwritten(t *testing.T) {
	var l lostBlocks
	l.add(2, 4096)
	l.remove(10, 20)
	if l.overlaps(16, 2048) || !l.overlaps(19, 1024) || l.overlaps(24, 512) {
		t.Fatalf("after half of the block was overwritten: %v", l)
	}
	if l.remove(20, 24); len(l) != 0 {
		t.Fatalf("after all of the block was overwritten: %v", l)
	}
}

func TestFullRecordsShareTheSuperBlock(t *testing.T) {
	var l lostBlocks
	var differences metadata.Differences
	for block := range uint64(3000) {
		l.add(block<<25, 4096)
		differences.Add(metadata.Difference{First: block * 2, N: 1})
	}
	h := health{Scrub: scrubProgress{Number: 3, Next: 9}}
	s := metadata.Superblock{Magic: metadata.MagicClean, Lost: l.encode(), Health: h.encode(), ChecksumToken: 7}
	if got, err := metadata.ParseSuperblock(s.Append(nil)); err != nil || got != s || parseHealth(got.Health) != h || len(l) != 100 {
		t.Fatalf("%d lost blocks, %+v, %v", len(l), got, err)
	}
	s.Differences, _ = differences.Encode()
	got, _ := metadata.ParseSuperblock(s.Append(nil))
	if kept, _ := metadata.ParseDifferences(got.Differences); !slices.Equal(parseLost(got.Lost), l) || len(kept.Within(5998, 1)) == 0 {
		t.Fatal("a lost or a differing block is missing")
	}
}

func FuzzMediaRecords(f *testing.F) {
	f.Add("\x05\xff\x80\x01\x0f", uint64(40), uint64(48))
	f.Fuzz(func(t *testing.T, record string, first, end uint64) {
		record = record[:min(len(record), lostRoom)]
		l, h := parseLost(record), parseHealth(record)
		if !slices.Equal(parseLost(l.encode()), l) || parseHealth(h.encode()) != h {
			t.Fatalf("%v or %v does not survive encoding", l, h)
		}
		if l.remove(first, end); len(l.encode()) > len(record) {
			t.Fatal("an overwrite has made the record longer")
		}
	})
}

func TestHealthFitsIntoTheRecordBlock(t *testing.T) {
	s := metadata.Superblock{Magic: metadata.MagicClean, RecordTag: 1, Health: health{Synchronous: true}.encode()}
	if got, err := metadata.ParseSuperblock(s.Append(nil)); err != nil || got.Health != "" {
		t.Errorf("a record of %d bytes stays in the super block, so libblkid ignores the disk (%v)", len(s.Health), err)
	}
}
