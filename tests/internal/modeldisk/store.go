package modeldisk

import (
	"encoding/binary"
	"hash/crc32"

	"golang.org/x/sys/unix"
)

const (
	maxIO = 1 << 20
	block = 4096

	// A folded disk stores only foldSize bytes for everything before its last tailSize bytes.
	// The tail is stored in full, because DRBD's internal metadata is there.
	foldSize = 64 << 20
	tailSize = 16 << 20
)

// Options describe a disk.
type Options struct {
	Model
	Size int64 // bytes, a multiple of 4096
	// Fold makes a huge disk fit into memory: distant blocks share their storage, so a read does not return
	// what was written. Disk.Digest shows whether two folded disks received the same writes.
	Fold bool
}

// Folded is the number of bytes at the start of the disk that share their storage.
func (o Options) Folded() int64 {
	if !o.Fold || o.Size < foldSize+maxIO+tailSize {
		return 0
	}
	return o.Size - tailSize
}

// memorySize is the size of the shared memory: the disk, and then a block that holds the digest.
func (o Options) memorySize() int64 { return o.Size + block }

// store is the content of a disk.
type store struct {
	Options
	mem []byte
}

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// populate allocates the memory, so that no request has to wait for a page fault.
func (s *store) populate() {
	touch := func(p []byte) { _ = unix.Madvise(p, unix.MADV_POPULATE_WRITE) } // Before Linux 5.14, the first access does it.
	if s.Folded() > 0 {
		touch(s.mem[:foldSize+maxIO])
	}
	touch(s.mem[s.Folded():s.Size])
}

// pieces returns the storage of n bytes at off: the folded part, and the part that is stored in full.
// n is at most maxIO.
func (s *store) pieces(off, n int64) (folded, full []byte) {
	k := min(max(s.Folded()-off, 0), n)
	return s.mem[off%foldSize:][:k], s.mem[off+k : off+n]
}

func (s *store) write(off int64, p []byte) {
	folded, full := s.pieces(off, int64(len(p)))
	copy(full, p[copy(folded, p):])
	if len(folded) == 0 {
		return
	}
	// The digest is a sum over blocks, so it depends neither on the order nor on the size of the requests.
	digest := binary.NativeEndian.Uint64(s.mem[s.Size:])
	for i := 0; i < len(folded); i += block {
		sum := crc32.Checksum(folded[i:min(i+block, len(folded))], castagnoli)
		digest += mix(mix(uint64(off)+uint64(i)) + uint64(sum))
	}
	binary.NativeEndian.PutUint64(s.mem[s.Size:], digest)
}

// mix is the finalizer of SplitMix64.
func mix(x uint64) uint64 {
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return x ^ x>>31
}

// zero clears a range, except for its folded part.
func (s *store) zero(off, n int64) {
	end := off + n
	off = min(max(off, s.Folded()), end)
	if p := s.mem[off:end]; (off|end)%block != 0 || unix.Madvise(p, unix.MADV_REMOVE) != nil {
		clear(p)
	}
}
