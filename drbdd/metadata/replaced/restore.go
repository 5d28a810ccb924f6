package replaced

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"slices"
	"time"

	"example.org/classicha.git/drbdd/metadata/chunksum"
)

// Device is the mirror to which runs are restored.
type Device interface {
	io.ReaderAt
	io.WriterAt
	Sync() error
}

// Restore undoes the replacements of runs, the newest first, and returns the number of blocks that it has changed.
//
// It changes nothing if a range has been written since its replacement, unless force is set. It saves what it
// overwrites, so a restore can be undone in the same way. It can be repeated after an interruption.
func Restore(dev Device, prefix string, runs []Run, force bool) (changed int, err error) {
	p := plan{dev: dev, present: map[int64][]byte{}, wanted: map[int64][]byte{}}
	for _, r := range slices.Backward(runs) {
		if err := p.undo(r, force); err != nil {
			return 0, err
		}
	}
	offsets := slices.DeleteFunc(p.offsets, func(off int64) bool { return bytes.Equal(p.present[off], p.wanted[off]) })
	for _, off := range offsets {
		if err := Save(prefix, time.Now(), uint64(off/512), p.present[off], checksum(off, p.wanted[off])); err != nil {
			return 0, fmt.Errorf("nothing was changed, because the present content cannot be saved: %w", err)
		}
	}
	for _, off := range offsets {
		if _, err := dev.WriteAt(p.wanted[off], off); err != nil {
			return changed, err
		}
		changed++
	}
	return changed, dev.Sync()
}

// plan holds the blocks that a restore touches, by their offset in bytes.
type plan struct {
	dev             Device
	offsets         []int64
	present, wanted map[int64][]byte
}

func checksum(off int64, data []byte) chunksum.Sum {
	return chunksum.Of(chunksum.Hashes(uint64(off), data))
}

// undo plans to put the old content of a run back.
func (p *plan) undo(r Run, force bool) error {
	if r.Size == 0 || r.Size%512 != 0 || r.Size > chunksum.ChunkSize {
		return fmt.Errorf("%s has %d bytes, which is not the size of a saved range; remove the file", r.Path, r.Size)
	}
	old, err := os.ReadFile(r.Path)
	if err != nil {
		return err
	}
	var now []byte
	start, off := int64(r.Sector)*512, int64(r.Sector)*512
	for block := range slices.Chunk(old, chunksum.BlockSize) {
		if p.present[off] == nil {
			present := make([]byte, len(block))
			if _, err := p.dev.ReadAt(present, off); err != nil {
				return fmt.Errorf("cannot read sector %d: %w", off/512, err)
			}
			p.offsets, p.present[off], p.wanted[off] = append(p.offsets, off), present, present
		}
		now = append(now, p.wanted[off]...)
		p.wanted[off] = block
		off += chunksum.BlockSize
	}
	if !force && checksum(start, now) != r.Replacement && !bytes.Equal(now, old) {
		return fmt.Errorf("nothing was changed, because sector %d+%d has been written since it was replaced at %s; "+
			"choose other blocks with --since or --sector, or discard that write with --force", r.Sector, r.Size/512, r.Time.Format(time.RFC3339))
	}
	return nil
}
