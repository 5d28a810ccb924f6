// Package rollback returns the volumes of a resource to a snapshot.
//
// A rollback first replaces the start of each volume with a marker, then writes the chunks that
// differ, and restores the starts last. All of these are ordinary writes through the mirror. So
// every disk that holds a mixture of the two states also holds a marker, on either node and after
// any crash or resync, and nothing changes on the wire. The daemon refuses to promote such a disk.
//
// A rollback keeps no record of its progress. It resumes by running again.
package rollback

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"sync"
	"sync/atomic"

	"golang.org/x/sync/errgroup"

	"example.org/classicha.git/drbdd/blockdev"
	"example.org/classicha.git/drbdd/snapshot/snapstore"
)

// inFlight is the number of bytes that are restored at a time, so that they share flushes.
const inFlight = 4 << 20

// Device is a mirrored volume. Its writes pass through the snapshot store.
type Device interface {
	io.ReaderAt
	io.WriterAt
	Sync() error
}

// Volume is the work to do on one volume.
type Volume struct {
	Number   int
	Device   Device
	Snapshot io.ReaderAt
	Changed  []snapstore.Extent // Outside these the device equals the snapshot.
}

// Plan is the work to do on a resource.
type Plan struct {
	Volumes   []Volume
	ChunkSize int64
	done      atomic.Int64
}

// Bytes returns the size of the chunks that may differ.
func (p *Plan) Bytes() (n int64) {
	for _, v := range p.Volumes {
		for _, e := range v.Changed {
			n += e.Len
		}
	}
	return n
}

// Done returns how many of those bytes Restore has handled. It may be called at any time.
func (p *Plan) Done() int64 { return p.done.Load() }

// Verify reads all that Restore needs from the snapshot, so that damage shows before the first write.
func (p *Plan) Verify(ctx context.Context) error {
	for _, v := range p.Volumes {
		switch m, err := ReadMarker(v.Snapshot); {
		case err != nil:
			return err
		case m != nil:
			return fmt.Errorf("the snapshot was taken in the middle of a rollback to %q; choose another one", m.Snapshot)
		}
	}
	return p.eachChunk(ctx, func(Volume, int64, []byte, []byte) error { return nil })
}

// Mark durably puts the marker on all volumes.
func (p *Plan) Mark(m Marker) error {
	for _, v := range p.Volumes {
		old, err := ReadMarker(v.Device)
		if err == nil && (old == nil || *old != m) {
			_, err = v.Device.WriteAt(m.block(), 0)
		}
		if err == nil {
			err = v.Device.Sync() // A killed daemon may have left its marker unflushed.
		}
		if err != nil {
			return fmt.Errorf("mark volume %d: %w", v.Number, err)
		}
	}
	return nil
}

// Restore makes the marked volumes equal to the snapshot, which removes the markers.
func (p *Plan) Restore(ctx context.Context) error {
	if err := p.eachChunk(ctx, p.restoreChunk); err != nil {
		return err
	}
	for _, v := range p.Volumes {
		if err := v.Device.Sync(); err != nil {
			return fmt.Errorf("flush volume %d: %w", v.Number, err)
		}
	}
	for _, v := range p.Volumes {
		head := blockdev.Aligned(MarkerSize)
		_, err := v.Snapshot.ReadAt(head, 0)
		if err == nil {
			err = writeHead(v.Device, head)
		}
		if err != nil {
			return fmt.Errorf("restore the start of volume %d: %w", v.Number, err)
		}
	}
	return nil
}

func (p *Plan) restoreChunk(v Volume, off int64, old, current []byte) error {
	_, err := v.Device.ReadAt(current, off)
	if err != nil || !bytes.Equal(old, current) { // A write cures a block that no disk can read.
		_, err = v.Device.WriteAt(old, off)
	}
	if err != nil {
		return fmt.Errorf("restore volume %d at byte %d: %w", v.Number, off, err)
	}
	p.done.Add(int64(len(old)))
	return nil
}

// eachChunk calls f concurrently with the snapshot's version of each changed chunk, and a spare
// buffer of the same size. It leaves out the place of the marker.
func (p *Plan) eachChunk(ctx context.Context, f func(v Volume, off int64, old, spare []byte) error) error {
	buffers := sync.Pool{New: func() any { return new(blockdev.Aligned(int(2 * p.ChunkSize))) }}
	group, running := errgroup.WithContext(ctx)
	group.SetLimit(int(max(2, inFlight/p.ChunkSize)))
	start := func(v Volume, off, n int64) {
		group.Go(func() error {
			b := buffers.Get().(*[]byte)
			old, spare := (*b)[:n], (*b)[p.ChunkSize:][:n]
			if _, err := v.Snapshot.ReadAt(old, off); err != nil {
				return err // The buffer is not reused, because a cancelled read may still fill it.
			}
			defer buffers.Put(b)
			return f(v, off, old, spare)
		})
	}
	for _, v := range p.Volumes {
		for _, e := range v.Changed {
			for off := max(e.Off, MarkerSize); off < e.Off+e.Len && running.Err() == nil; {
				n := min(p.ChunkSize-off%p.ChunkSize, e.Off+e.Len-off)
				start(v, off, n)
				off += n
			}
		}
	}
	if err := group.Wait(); err != nil {
		return err
	}
	return context.Cause(ctx)
}
