package chunksum

import "math/bits"

// Set is a set of chunks. It takes 512 KiB for each TiB of the disk. The zero value is empty.
type Set struct {
	Words []uint64 // chunk n is bit n%64 of word n/64
}

// Has reports whether a chunk is in the set.
func (s *Set) Has(chunk uint64) bool {
	return chunk/64 < uint64(len(s.Words)) && s.Words[chunk/64]&(1<<(chunk%64)) != 0
}

// Add puts a chunk into the set.
func (s *Set) Add(chunk uint64) {
	if missing := int(chunk/64) + 1 - len(s.Words); missing > 0 {
		s.Words = append(s.Words, make([]uint64, missing)...)
	}
	s.Words[chunk/64] |= 1 << (chunk % 64)
}

// AddRange puts the chunks from first up to, but not including, end into the set.
func (s *Set) AddRange(first, end uint64) {
	for ; first < end; first++ {
		s.Add(first)
	}
}

// Count returns the number of chunks in the set.
func (s *Set) Count() (n uint64) {
	for _, word := range s.Words {
		n += uint64(bits.OnesCount64(word))
	}
	return n
}

// Remove takes the chunks from first up to, but not including, end out of the set.
func (s *Set) Remove(first, end uint64) {
	for end = min(end, uint64(len(s.Words))*64); first < end; {
		n := min(64-first%64, end-first)
		s.Words[first/64] &^= (1<<n - 1) << (first % 64)
		first += n
	}
}
