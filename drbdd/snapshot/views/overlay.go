package views

import (
	"io"
	"sync"
	"sync/atomic"
	"unsafe"

	"example.org/classicha.git/drbdd/blockdev"
)

// workers bounds the I/O of one volume of a view, so that a backup cannot fill the disk's queue ahead of the mirror.
const workers = 4

// overlay is a blockdev.Backend that reads from a snapshot and writes to scratch space.
type overlay struct {
	info    blockdev.Info
	base    io.ReaderAt
	scratch *scratch    // nil if the view is read-only
	failed  func(error) // receives every I/O error
	read    atomic.Int64

	queue   blockdev.Queue
	running sync.WaitGroup
	stripes [64]sync.Mutex // by chunk number; they serialize the access to a chunk in scratch space

	mu      sync.Mutex
	written map[int64]int64 // chunk number -> offset in scratch space
}

func newOverlay(base io.ReaderAt, size int64, blockSize int, s *scratch, failed func(error)) *overlay {
	o := &overlay{
		info: blockdev.Info{Size: size &^ int64(blockSize-1), BlockSize: blockSize, MaxRange: blockdev.DefaultMaxIO, ReadOnly: s == nil},
		base: base, scratch: s, failed: failed, written: map[int64]int64{},
	}
	for range workers {
		o.running.Go(o.work)
	}
	return o
}

// Info implements blockdev.Backend.
func (o *overlay) Info() blockdev.Info { return o.info }

// Submit implements blockdev.Backend.
func (o *overlay) Submit(r *blockdev.Request) {
	switch err := o.info.Check(r); {
	case err != nil:
		r.Complete(err)
	case r.Op == blockdev.Flush: // nothing in a view has to survive a crash
		r.Complete(nil)
	case r.Op == blockdev.Discard, r.Flags&(blockdev.Hole|blockdev.Fast) != 0: // fstrim must not fill the scratch space
		r.Complete(blockdev.ErrUnsupported)
	case !o.queue.Push(r):
		r.Complete(blockdev.ErrShutdown)
	}
}

func (o *overlay) close() {
	o.queue.Close()
	o.running.Wait()
}

func (o *overlay) work() {
	var buf []byte
	if o.scratch != nil {
		buf = pageAligned(int(o.scratch.chunk))
	}
	for r := o.queue.Pop(); r != nil; r = o.queue.Pop() {
		if err := o.serve(r, buf); err != nil {
			o.failed(err)
			r.Complete(blockdev.ErrIO)
			continue
		}
		r.Complete(nil)
	}
}

// pageAligned returns a buffer for direct I/O.
func pageAligned(n int) []byte {
	const page = 4096
	b := make([]byte, n+page)
	return b[-uintptr(unsafe.Pointer(&b[0]))%page:][:n]
}

// serve carries out a read, a write or a write of zeroes. buf holds one chunk.
func (o *overlay) serve(r *blockdev.Request, buf []byte) error {
	step := o.writeChunk
	if r.Op == blockdev.Read {
		o.read.Add(r.Len)
		if err := readFull(o.base, r.Data, r.Off); err != nil || o.scratch == nil {
			return err
		}
		step = o.readChunk
	}
	for chunk := r.Off / o.scratch.chunk; chunk*o.scratch.chunk < r.End(); chunk++ {
		stripe := &o.stripes[chunk%int64(len(o.stripes))]
		stripe.Lock()
		err := step(r, chunk, buf)
		stripe.Unlock()
		if err != nil {
			return err
		}
	}
	return nil
}

// readChunk replaces the snapshot's data in r with the chunk's, if the chunk was written.
func (o *overlay) readChunk(r *blockdev.Request, chunk int64, buf []byte) error {
	at, written := o.lookup(chunk)
	if !written {
		return nil
	}
	if err := readFull(o.scratch.file, buf, at); err != nil {
		return err
	}
	start := chunk * o.scratch.chunk
	from := max(start, r.Off)
	copy(r.Data[from-r.Off:], buf[from-start:])
	return nil
}

// writeChunk stores the part of r that lies in the chunk.
func (o *overlay) writeChunk(r *blockdev.Request, chunk int64, buf []byte) (err error) {
	start := chunk * o.scratch.chunk
	from, to := max(start, r.Off), min(start+o.scratch.chunk, r.End())
	at, written := o.lookup(chunk)
	switch {
	case to-from == o.scratch.chunk:
	case written:
		err = readFull(o.scratch.file, buf, at)
	default:
		err = readFull(o.base, buf[:min(o.scratch.chunk, o.info.Size-start)], start)
	}
	if err == nil && !written {
		at, err = o.scratch.allocate()
	}
	if err != nil {
		return err
	}
	if part := buf[from-start : to-start]; r.Op == blockdev.Write {
		copy(part, r.Data[from-r.Off:])
	} else {
		clear(part)
	}
	if _, err := o.scratch.file.WriteAt(buf, at); err != nil {
		return err
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	o.written[chunk] = at
	return nil
}

func (o *overlay) lookup(chunk int64) (at int64, written bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	at, written = o.written[chunk]
	return at, written
}

// readFull ignores the io.EOF that a ReaderAt may return with the last bytes.
func readFull(r io.ReaderAt, p []byte, off int64) error {
	if n, err := r.ReadAt(p, off); n < len(p) || err != io.EOF {
		return err
	}
	return nil
}
