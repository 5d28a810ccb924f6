package metadata

import (
	"encoding/binary"
	"errors"
	"hash/crc32"
	"slices"
	"sort"
)

// Difference is a run of 4 KiB blocks in which an online verify found the two disks to differ.
type Difference struct {
	First, N uint64
	// Protected is true while it is certain that nothing was written to these blocks on this disk since the verify.
	// A resync skips a block that is protected on both nodes.
	Protected bool
}

// End is the first block after the run.
func (d Difference) End() uint64 { return d.First + d.N }

// Differences is the set of blocks that differ although neither copy is known to be newer. The set is separate from the
// bitmap, whose bits mean "copy this block". The zero value is empty. One owner; no locks.
type Differences struct {
	runs []Difference // ascending, not empty, not overlapping
}

// maxRuns bounds the memory of a set. A larger set joins neighbouring runs, and then also contains equal blocks.
const maxRuns = 1 << 16

// Runs returns the runs in ascending order. The slice is valid until the next change.
func (s *Differences) Runs() []Difference { return s.runs }

// Within returns the runs that overlap n blocks from first on. They may extend beyond that range.
func (s *Differences) Within(first, n uint64) []Difference {
	i, j := s.span(first, n)
	return s.runs[i:j]
}

func (s *Differences) span(first, n uint64) (i, j int) {
	i = sort.Search(len(s.runs), func(k int) bool { return s.runs[k].End() > first })
	if n == 0 {
		return i, i
	}
	return i, sort.Search(len(s.runs), func(k int) bool { return s.runs[k].First >= first+n })
}

// Protects reports whether any of n blocks from first on is protected.
func (s *Differences) Protects(first, n uint64) bool {
	return slices.ContainsFunc(s.Within(first, n), func(d Difference) bool { return d.Protected })
}

// Add puts a run into the set, and replaces what the set said about its blocks.
func (s *Differences) Add(d Difference) { s.replace(d.First, d.N, []Difference{d}) }

// Remove takes n blocks from first on out of the set, and returns how many of them were in it.
func (s *Differences) Remove(first, n uint64) (removed uint64) {
	for _, d := range s.Within(first, n) {
		removed += clipped(d, first, first+n).N
	}
	if removed > 0 {
		s.replace(first, n, nil)
	}
	return removed
}

// Unprotect ends the protection of n blocks from first on. They stay in the set.
func (s *Differences) Unprotect(first, n uint64) {
	var with []Difference
	for _, d := range s.Within(first, n) {
		d.Protected = false
		with = append(with, clipped(d, first, first+n))
	}
	s.replace(first, n, with)
}

// clipped is the part of d in [from, to).
func clipped(d Difference, from, to uint64) Difference {
	from, to = max(from, d.First), min(to, d.End())
	return Difference{from, max(from, to) - from, d.Protected}
}

// replace makes with the content of a range, and joins runs that touch.
func (s *Differences) replace(first, n uint64, with []Difference) {
	i, j := s.span(first, n)
	i, j = max(i-1, 0), min(j+1, len(s.runs))
	var out []Difference
	put := func(d Difference) {
		switch last := len(out) - 1; {
		case d.N == 0:
		case last >= 0 && out[last].End() == d.First && out[last].Protected == d.Protected:
			out[last].N += d.N
		default:
			out = append(out, d)
		}
	}
	for _, d := range s.runs[i:j] {
		put(clipped(d, 0, first))
	}
	for _, d := range with {
		put(d)
	}
	for _, d := range s.runs[i:j] {
		put(clipped(d, first+n, d.End()))
	}
	if s.runs = slices.Replace(s.runs, i, j, out...); len(s.runs) > maxRuns {
		s.runs = append(s.runs[:maxRuns/2], joined(s.runs[maxRuns/2:], maxRuns/4)...)
	}
}

// joined covers runs with at most limit runs by closing the smallest gaps. A joined run is not protected,
// because the blocks in a gap may have been written.
func joined(runs []Difference, limit int) []Difference {
	for gap := uint64(1); ; gap *= 4 {
		out := make([]Difference, 0, limit+1)
		for _, d := range runs {
			if last := len(out) - 1; last >= 0 && d.First-out[last].End() <= gap {
				out[last] = Difference{First: out[last].First, N: d.End() - out[last].First}
			} else if out = append(out, d); len(out) > limit {
				break
			}
		}
		if len(out) <= limit {
			return out
		}
	}
}

// The set is stored in the padding of the super block. DRBD and earlier releases of drbdd ignore the padding and fill
// it with zeroes when they write the super block, so a record never outlives writes that did not update it.
//
//	offset 128  "drbdd:v1"
//	       136  CRC-32C of the runs, big endian
//	       140  length of the runs in bytes, 16 bits, big endian
//	       142  for each run two unsigned varints: the gap after the previous run, and N*2 + Protected
const (
	recordOffset = 128
	recordMagic  = "drbdd:v1"
	recordHead   = len(recordMagic) + 4 + 2
	recordRoom   = SuperSize - recordOffset - recordHead

	maxRunBytes = 12 // two varints of at most 39 bits
	coarseRuns  = 64 // cover what does not fit into the record
)

var recordCRC = crc32.MakeTable(crc32.Castagnoli)

// Encode returns the set as Superblock.Differences stores it. If the set does not fit, exact is false, and its last
// runs are joined: the record then covers more blocks than the set, and protects fewer.
func (s *Differences) Encode() (record string, exact bool) { return s.encode(recordRoom) }

func (s *Differences) encode(room int) (record string, exact bool) {
	b, n := appendRuns(nil, 0, s.runs, room)
	if n == len(s.runs) {
		return string(b), true
	}
	b, n = appendRuns(b[:0], 0, s.runs, room-coarseRuns*maxRunBytes)
	b, _ = appendRuns(b, s.runs[n-1].End(), joined(s.runs[n:], coarseRuns), room)
	return string(b), false
}

// appendRuns appends runs that follow block at while b stays within room bytes, and returns how many it appended.
func appendRuns(b []byte, at uint64, runs []Difference, room int) ([]byte, int) {
	for i, d := range runs {
		word := d.N * 2
		if d.Protected {
			word++
		}
		next := binary.AppendUvarint(binary.AppendUvarint(b, d.First-at), word)
		if len(next) > room {
			return b, i
		}
		b, at = next, d.End()
	}
	return b, len(runs)
}

var errDifferences = errors.New("the list of blocks that verify found to differ is damaged")

// ParseDifferences reads what Encode returned.
func ParseDifferences(record string) (Differences, error) {
	var s Differences
	for b, at := []byte(record), uint64(0); len(b) > 0; {
		gap, i := binary.Uvarint(b)
		if i <= 0 {
			return Differences{}, errDifferences
		}
		word, j := binary.Uvarint(b[i:])
		d := Difference{at + gap, word / 2, word%2 == 1}
		if j <= 0 || gap > maxBits || d.N == 0 || d.End() > maxBits {
			return Differences{}, errDifferences
		}
		s.Add(d)
		b, at = b[i+j:], d.End()
	}
	return s, nil
}

// putRecord writes the record into the zeroed padding of a super block.
func putRecord(super []byte, record string) {
	if record == "" || len(record) > recordRoom {
		return
	}
	b := append(super[:recordOffset], recordMagic...)
	b = binary.BigEndian.AppendUint32(b, crc32.Checksum([]byte(record), recordCRC))
	b = binary.BigEndian.AppendUint16(b, uint16(len(record)))
	copy(super[len(b):], record)
}

// recordOf returns the record of a super block. It is empty if there is none, or if a power cut tore it.
func recordOf(super []byte) string {
	b := super[recordOffset:SuperSize]
	sum, n := binary.BigEndian.Uint32(b[len(recordMagic):]), int(binary.BigEndian.Uint16(b[recordHead-2:]))
	if string(b[:len(recordMagic)]) != recordMagic || n > recordRoom || crc32.Checksum(b[recordHead:][:n], recordCRC) != sum {
		return ""
	}
	return string(b[recordHead:][:n])
}
