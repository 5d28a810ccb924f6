package simworld

import (
	"encoding/binary"
	"slices"

	"example.org/classicha.git/drbdd/metadata/chunksum"
)

// Wrong data is kept beside the content that a disk should have, and travels with it through reads, packets and writes.
// The core sees it in digests. D1 to D8 see only the intended content, so they apply to damaged blocks too.

// flaw is what a sector returns instead of its content. The zero value is a healthy sector.
type flaw struct {
	kind flawKind
	val  uint64
}

type flawKind int

const (
	healthy flawKind = iota
	corrupt          // by bit rot or a lost write, which a read cannot notice
	stale            // a resync could not copy the sector, so it must never be served
)

// damage has the flaws of a block. It is never changed, and is nil for a healthy block.
type damage [perBlock]flaw

func (d *damage) at(i int) flaw {
	if d == nil {
		return flaw{}
	}
	return d[i]
}

// with returns the damage with another flaw in sector i.
func (d *damage) with(i int, f flaw) *damage {
	if d.at(i) == f {
		return d
	}
	var changed damage
	if d != nil {
		changed = *d
	}
	if changed[i] = f; changed == (damage{}) {
		return nil
	}
	return &changed
}

// physical is what the disk really returns for the block.
func (s *slotState) physical() block {
	b := s.cur
	for i := range b {
		if f := s.damage.at(i); f.kind != healthy {
			b[i] = f.val
		}
	}
	return b
}

// keepOld damages the block so that it still returns its present data after it has been given the content next.
func (s *slotState) keepOld(next block, kind flawKind) {
	old := s.physical()
	s.damage = nil
	for i := range old {
		if old[i] != next[i] {
			s.damage = s.damage.with(i, flaw{kind, old[i]})
		}
	}
}

// flawedCell is a damaged sector of a payload.
type flawedCell struct {
	off uint32
	flaw
}

func (p payload) flawAt(off uint32) flaw {
	if i := slices.IndexFunc(p.flaws, func(c flawedCell) bool { return c.off == off }); i >= 0 {
		return p.flaws[i].flaw
	}
	return flaw{}
}

// blockHashes stands for chunksum.Hashes of a payload that was read at the given sector.
func (p payload) blockHashes(sector uint64) []byte {
	sums := make([]uint64, (p.sectors+perBlock-1)/perBlock)
	add := func(off uint32, val uint64) {
		if val != 0 {
			sums[off/perBlock] += mix(val + mix(uint64(off%perBlock)))
		}
	}
	for _, c := range p.cells {
		if p.flawAt(c.off).kind == healthy {
			add(c.off, c.val)
		}
	}
	for _, c := range p.flaws {
		add(c.off, c.val)
	}
	out := make([]byte, 0, len(sums)*chunksum.SumSize)
	for i, sum := range sums {
		first := uint32(i) * perBlock
		h := mix(sum + mix(sector+uint64(first)) + uint64(min(perBlock, p.sectors-first)))
		out = binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(out, h), mix(h))
	}
	return out
}

// mix is the finalizer of SplitMix64.
func mix(x uint64) uint64 {
	x += 0x9e3779b97f4a7c15
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return x ^ x>>31
}
