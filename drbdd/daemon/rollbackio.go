package daemon

import (
	"context"
	"io"
	"time"

	"example.org/classicha.git/drbdd/blockdev"
	"example.org/classicha.git/drbdd/blockdev/fuse"
	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/drbdd/snapshot/rollback"
)

// mirrorFile reads and writes a Primary's volume as an application does, but without a device.
type mirrorFile struct {
	ctx context.Context
	v   *volume
}

func (f mirrorFile) ReadAt(p []byte, off int64) (int, error)  { return f.do(blockdev.Read, p, off) }
func (f mirrorFile) WriteAt(p []byte, off int64) (int, error) { return f.do(blockdev.Write, p, off) }

func (f mirrorFile) Sync() error {
	_, err := f.do(blockdev.Flush, nil, 0)
	return err
}

// do always waits for its request, because the core refuses a demotion while one is pending.
func (f mirrorFile) do(op blockdev.Op, p []byte, off int64) (int, error) {
	if err := context.Cause(f.ctx); err != nil {
		return 0, err
	}
	done := make(chan error, 1)
	req := &blockdev.Request{
		Op: op, Off: off, Len: int64(len(p)), Data: p, Done: func(_ *blockdev.Request, err error) { done <- err },
	}
	req.Start()
	blockdev.Split(f.v).Submit(req)
	for {
		select {
		case err := <-done:
			if err != nil {
				return 0, err
			}
			return len(p), nil
		case <-time.After(time.Second):
			if f.ctx.Err() != nil && f.v.flow() == fuse.Frozen {
				f.v.abandon()
			}
		}
	}
}

// cancellableReader stops waiting for a read when ctx ends. The read may still fill its buffer then.
type cancellableReader struct {
	ctx context.Context
	io.ReaderAt
}

func (r cancellableReader) ReadAt(p []byte, off int64) (int, error) {
	err := unlessCancelled(r.ctx, func() error {
		_, err := r.ReaderAt.ReadAt(p, off)
		return err
	})
	if err != nil {
		return 0, err
	}
	return len(p), nil
}

// unlessCancelled runs I/O that may hang, and waits for it until ctx ends.
func unlessCancelled(ctx context.Context, f func() error) error {
	done := make(chan error, 1)
	go func() { done <- f() }()
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// markerLimit is how long a disk that hangs may delay a promotion, for each read of a marker.
const markerLimit = 2 * time.Second

func readMarker(ctx context.Context, from io.ReaderAt) (*rollback.Marker, error) {
	ctx, cancel := context.WithTimeout(ctx, markerLimit)
	defer cancel()
	return rollback.ReadMarker(cancellableReader{ctx, from})
}

// localMarker reads the rollback marker from this node's disk, in any role.
func (r *resource) localMarker(ctx context.Context, vol int) (*rollback.Marker, error) {
	var st *store
	if v := r.volume(vol); v != nil {
		r.loop.call(func(*replica.Resource) { st = v.disk })
	}
	if st == nil {
		return nil, blockdev.ErrIO
	}
	return readMarker(ctx, r.backingReader(vol, st))
}

// coreView asks the core for its state. The resource's copy may be one batch of events behind.
func (r *resource) coreView() (w replica.View) {
	r.loop.call(func(c *replica.Resource) { w = c.View() })
	return w
}
