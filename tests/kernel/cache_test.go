package kernel

import (
	"context"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"example.org/classicha.git/drbdd/blockdev"
	"example.org/classicha.git/drbdd/blockdev/export"
	"example.org/classicha.git/tests/kernel/vm"
)

// cachedDisk is an image file behind a volatile write cache.
type cachedDisk struct {
	file *os.File

	mu      sync.Mutex
	cache   map[int64][]byte // by offset of the sector
	stalled chan struct{}    // if not nil, flushes wait and report themselves here
	waiting []*blockdev.Request
}

func (d *cachedDisk) Info() blockdev.Info { return blockdev.Info{Size: diskSize, BlockSize: 512} }

func (d *cachedDisk) Submit(r *blockdev.Request) {
	d.mu.Lock()
	defer d.mu.Unlock()
	var err error
	switch r.Op {
	case blockdev.Read:
		_, err = d.file.ReadAt(r.Data, r.Off)
		for i := int64(0); i < r.Len; i += 512 {
			copy(r.Data[i:], d.cache[r.Off+i])
		}
	case blockdev.Write:
		for i := int64(0); i < r.Len; i += 512 {
			d.cache[r.Off+i] = append([]byte(nil), r.Data[i:i+512]...)
		}
		if r.Flags&blockdev.FUA != 0 {
			err = d.writeBack()
		}
	case blockdev.Flush:
		if d.stalled != nil {
			if d.waiting = append(d.waiting, r); len(d.waiting) == 1 {
				close(d.stalled)
			}
			return
		}
		err = d.writeBack()
	default:
		err = blockdev.ErrUnsupported
	}
	r.Complete(err)
}

func (d *cachedDisk) writeBack() error {
	for off, sector := range d.cache {
		if _, err := d.file.WriteAt(sector, off); err != nil {
			return err
		}
	}
	clear(d.cache)
	return nil
}

// stall makes flushes wait until the power cut. The channel is closed when the first one arrives.
func (d *cachedDisk) stall() <-chan struct{} {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.stalled = make(chan struct{})
	return d.stalled
}

// powerCut empties the cache and returns how many sectors were lost.
func (d *cachedDisk) powerCut() int {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, r := range d.waiting {
		r.Complete(blockdev.ErrIO)
	}
	lost := len(d.cache)
	clear(d.cache)
	d.stalled, d.waiting = nil, nil
	return lost
}

// newCachedWorld boots a machine whose only disk is a cachedDisk, served by NBD.
func newCachedWorld(t *testing.T) (*world, *cachedDisk) {
	t.Helper()
	prepare(t)
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	dir, err := os.MkdirTemp(lab.dir, "")
	check(err)
	w := &world{t: t, dir: dir, size: diskSize, files: []string{filepath.Join(dir, "k0.img")}}
	w.net, err = vm.NewNetwork()
	check(err)
	t.Cleanup(w.net.Close)
	d := &cachedDisk{cache: map[int64][]byte{}}
	d.file, err = os.Create(w.files[0])
	check(err)
	check(d.file.Truncate(diskSize))
	socket := filepath.Join(dir, "nbd")
	server, err := export.Listen(d, export.Options{Path: socket, Name: "disk"})
	check(err)
	t.Cleanup(func() {
		d.powerCut()
		_ = server.Abort(context.Background())
		_ = d.file.Close()
	})
	w.m = vm.NewMachine(lab.image, w.net, 1, dir)
	w.m.AddNBDDisk(socket)
	check(w.m.Boot())
	t.Cleanup(w.m.Kill)
	return w, d
}

// The kernel is Secondary and acknowledges a barrier before it flushes. It loses power during that flush. The flush of
// the application must wait until then, and the blocks that were in the cache must be synced again.
func TestKernelLosesItsCache(t *testing.T) {
	w, d := newCachedWorld(t)
	p := w.newPair(t, options{})
	p.fullSync(p.o)
	p.want = nil // the images are compared with each other
	flushing := d.stall()
	if err := p.o.write(4<<20, 256<<10, 256<<10, 1, 4711); err != nil {
		t.Fatal(err)
	}
	flushed := make(chan error, 1)
	go func() { flushed <- p.o.flush() }()
	select {
	case <-flushing:
	case <-time.After(stateLimit):
		t.Fatal("the kernel does not flush its disk")
	}
	select {
	case err := <-flushed:
		t.Errorf("the flush of the application ended (error: %v) while the kernel was still flushing", err)
		flushed <- err
	case <-time.After(2 * time.Second):
	}
	w.m.Kill()
	if d.powerCut() == 0 {
		t.Fatal("the power cut lost nothing")
	}
	state(t, p.o, stateLimit, "WFConnection", "Primary/Unknown", "UpToDate/DUnknown")
	if err := <-flushed; err != nil {
		t.Errorf("flush without the peer: %v", err)
	}
	p.bootKernel()
	p.synced()
	must(t, p.o, "secondary", "0")
	p.down()
	d.mu.Lock()
	defer d.mu.Unlock()
	if err := d.writeBack(); err != nil {
		t.Fatal(err)
	}
	p.compare()
}

// has reports whether the sector at off is only in the cache.
func (d *cachedDisk) has(off int64) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.cache[off] != nil
}

// drbdd adds FUA to a write that a flush will follow, and then sends no barrier for that flush. The kernel must have
// written such a block through its disk's cache when it acknowledges it, even with disk-flushes no.
func TestKernelHonoursFUA(t *testing.T) {
	const learning, commits = 12, 24
	w, d := newCachedWorld(t)
	p := w.newPair(t, options{diskKernel: []string{"--disk-flushes=no"}})
	p.fullSync(p.o)
	for i := range int64(commits) {
		off := 4<<20 + i*4096
		if err := p.o.write(off, 4096, 4096, 1, 4711); err != nil {
			t.Fatal(err)
		}
		if cached := d.has(off); i == 0 && !cached {
			t.Fatal("the first write is not in the cache, so this test cannot see whether FUA has an effect")
		} else if i >= learning && cached {
			t.Errorf("write %d is acknowledged, but only in the kernel's cache", i)
		}
		if err := p.o.flush(); err != nil {
			t.Fatal(err)
		}
	}
}
