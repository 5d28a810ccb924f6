package snapstore

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
)

const (
	magic     = "DRBDDSNP"
	tombstone = "INVALID\n"
	version   = 2

	page         = 4096
	headerSize   = 80
	tombstoneOff = 2 * page
	logOff       = 3 * page

	// blankSpan covers the signatures of file systems that leave their first sectors empty.
	blankSpan = 1 << 20

	defaultChunk = 64 << 10
	maxChunk     = 4 << 20
	// These two limit the memory of the index.
	maxSlots      = 1 << 20
	maxZeroGroups = 1 << 20
	// maxCatalog limits the sum of the records that describe the snapshots.
	maxCatalog = 256 << 10
)

var (
	be         = binary.BigEndian
	castagnoli = crc32.MakeTable(crc32.Castagnoli)
)

func checksum(b []byte) uint32 { return crc32.Checksum(b, castagnoli) }

// geometry is the layout of a file (snapshot-store 2). It is fixed when the file is formatted.
type geometry struct {
	size       int64
	chunk      int64
	slots      int64
	zeroGroups int64 // This is the limit for the index entries that describe zero chunks.
	logSize    int64 // This is the size of each of the two log areas.
}

func plan(size, chunk int64) (geometry, error) {
	if size < MinSize || size > MaxSize {
		return geometry{}, fmt.Errorf("a snapshot store of %d bytes is not possible; choose a size from 4 MiB to 4 TiB", size)
	}
	if chunk == 0 {
		for chunk = defaultChunk; size/chunk > maxSlots; {
			chunk *= 2
		}
	}
	g := geometry{size: size, chunk: chunk, zeroGroups: min(size/(16<<10), maxZeroGroups)}
	// An area holds the largest index twice, so checkpoints at most double the writes to the log.
	g.logSize = roundUp(2*(size/chunk+g.zeroGroups)*entrySize+maxCatalog+4*MaxSeal, page)
	g.slots = (size - g.slotOff(0)) / chunk
	if !g.valid() {
		return geometry{}, fmt.Errorf("a store of %d bytes cannot have chunks of %d bytes", size, chunk)
	}
	return g, nil
}

func (g geometry) valid() bool {
	switch {
	case !within(g.chunk, page, maxChunk), g.chunk&(g.chunk-1) != 0:
		return false
	case !within(g.slots, 1, maxSlots), !within(g.zeroGroups, 1, maxZeroGroups), !within(g.logSize, 1, MaxSize):
		return false
	}
	return g.slotOff(uint32(g.slots)) <= g.size
}

func (g geometry) slotOff(slot uint32) int64 { return logOff + 2*g.logSize + int64(slot)*g.chunk }

func within(n, lowest, highest int64) bool { return lowest <= n && n <= highest }

func roundUp(n, unit int64) int64 { return (n + unit - 1) / unit * unit }

// header says where the log is (snapshot-store 3).
type header struct {
	geometry
	generation int64 // Each checkpoint increments it. Its lowest bit selects the log area.
	salt       int64 // It is random, so that frames left by another generation never verify.
	committed  int64 // This many bytes of the log are known to be durable.
	version1   bool  // The log has only records that format version 1 knows.
}

func (h *header) fields() []*int64 {
	return []*int64{&h.size, &h.chunk, &h.slots, &h.zeroGroups, &h.logSize, &h.generation, &h.salt, &h.committed}
}

func (h *header) areaOff() int64 { return logOff + (h.generation&1)*h.logSize }

func (h *header) newerThan(o header) bool {
	if h.generation != o.generation {
		return h.generation > o.generation
	}
	return h.committed > o.committed
}

func (h *header) append(b []byte) []byte {
	start := len(b)
	v := uint32(version)
	if h.version1 {
		v = 1
	}
	b = be.AppendUint32(append(b, magic...), v)
	for _, f := range h.fields() {
		b = be.AppendUint64(b, uint64(*f))
	}
	return be.AppendUint32(b, checksum(b[start:]))
}

var errNoMagic = errors.New("no header")

func parseHeader(b []byte) (header, error) {
	var h header
	if len(b) < headerSize || !bytes.HasPrefix(b, []byte(magic)) {
		return h, errNoMagic
	}
	if checksum(b[:headerSize-4]) != be.Uint32(b[headerSize-4:]) {
		return h, fmt.Errorf("%w: the header has a wrong checksum", ErrCorrupt)
	}
	d := decoder{rest: b[len(magic):]}
	v := d.number(4)
	if h.version1 = v == 1; !h.version1 && v != version {
		return h, fmt.Errorf("%w: it has format version %d, not %d", ErrForeign, v, version)
	}
	for _, f := range h.fields() {
		*f = int64(d.number(8))
	}
	if !h.valid() || !within(h.committed, 0, h.logSize) {
		return h, fmt.Errorf("%w: the header describes an impossible layout", ErrCorrupt)
	}
	return h, nil
}

// readHeader returns the newer of the two copies of the header.
func readHeader(f File) (header, error) {
	b := make([]byte, logOff)
	if _, err := f.ReadAt(b, 0); err != nil && !errors.Is(err, io.EOF) {
		return header{}, fmt.Errorf("read the header: %w", err)
	}
	h, err := parseHeader(b)
	second, err2 := parseHeader(b[page:])
	switch {
	case errors.Is(err, ErrForeign):
	case errors.Is(err2, ErrForeign), errors.Is(err, errNoMagic):
		h, err = second, err2
	case err2 == nil && (err != nil || second.newerThan(h)):
		h, err = second, nil
	}
	mark := b[tombstoneOff:][:len(tombstone)]
	switch {
	case errors.Is(err, ErrForeign):
	case string(mark) == tombstone, err == nil && !isZero(mark):
		err = fmt.Errorf("%w: the store was invalidated when it was last in use", ErrInvalid)
	case errors.Is(err, errNoMagic):
		err = blankOrForeign(f)
	}
	return h, err
}

func blankOrForeign(f File) error {
	b := make([]byte, blankSpan)
	if _, err := f.ReadAt(b, 0); err != nil && !errors.Is(err, io.EOF) {
		return fmt.Errorf("read the header: %w", err)
	}
	if isZero(b) {
		return ErrBlank
	}
	return ErrForeign
}

func setTombstone(f File, set bool) error {
	b := make([]byte, page)
	if set {
		copy(b, tombstone)
	}
	if _, err := f.WriteAt(b, tombstoneOff); err != nil {
		return err
	}
	return f.Sync()
}

func isZero(b []byte) bool { return len(b) == 0 || b[0] == 0 && bytes.Equal(b[1:], b[:len(b)-1]) }

// readStore fills b. A file that ends too early has been truncated, which counts as corruption.
func readStore(f File, b []byte, off int64) error {
	n, err := f.ReadAt(b, off)
	switch {
	case n == len(b):
		return nil
	case errors.Is(err, io.EOF):
		return fmt.Errorf("%w: the file ends before byte %d", ErrCorrupt, off+int64(len(b)))
	}
	return fmt.Errorf("read the snapshot store: %w", err)
}

// readSlot reads a whole chunk into b and verifies it.
func (g geometry) readSlot(f File, ref slotRef, b []byte) error {
	if err := readStore(f, b, g.slotOff(ref.slot)); err != nil {
		return err
	}
	if checksum(b) != ref.sum {
		return fmt.Errorf("%w: the chunk at byte %d of the file has a wrong checksum", ErrCorrupt, g.slotOff(ref.slot))
	}
	return nil
}
