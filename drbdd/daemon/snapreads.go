package daemon

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"example.org/classicha.git/drbdd/metadata"
	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/drbdd/snapshot/snapshots"
	"example.org/classicha.git/drbdd/snapshot/snapstore"
)

// repairLimit is how long a reader outside the core waits for the repair of a bad sector.
const repairLimit = time.Minute

// repairRange reports a range that could not be read from the backing disk, and waits for the core. Only another read
// shows the result.
func (r *resource) repairRange(vol int, off, n int64) {
	ctx, cancel := context.WithTimeout(r.ctx, repairLimit)
	defer cancel()
	first, end := uint64(off)/metadata.SectorSize, uint64(off+n+metadata.SectorSize-1)/metadata.SectorSize
	for _, v := range r.coreView().Volumes {
		if end := min(end, v.Size); v.Vol == vol && first < end {
			_, _ = r.command(ctx, replica.RepairCmd{Vol: vol, Sector: first, Size: uint32(end-first) * metadata.SectorSize})
		}
	}
}

// backingReader reads a backing disk outside the core. It has bad sectors repaired, and never returns the old data of a
// lost block.
type backingReader struct {
	disk   io.ReaderAt
	lost   snapstore.Ranges
	repair func(off, n int64)
}

func (r *resource) backingReader(vol int, st *store) backingReader {
	b := backingReader{disk: st.data, repair: func(off, n int64) { r.repairRange(vol, off, n) }}
	for _, v := range r.coreView().Volumes {
		if v.Vol == vol && v.Media != nil {
			b.lost = snapshots.Ranges(v.Media.Lost)
		}
	}
	return b
}

func (b backingReader) ReadAt(p []byte, off int64) (int, error) {
	if b.lost.Overlaps(off, int64(len(p))) {
		return 0, fmt.Errorf("read %d bytes at byte %d: %w", len(p), off, snapstore.ErrUnreadable)
	}
	if n, err := b.disk.ReadAt(p, off); err == nil || errors.Is(err, io.EOF) {
		return n, err
	}
	b.repair(off, int64(len(p)))
	return b.disk.ReadAt(p, off)
}
