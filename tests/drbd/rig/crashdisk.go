package rig

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"example.org/classicha.git/drbdd/blockdev"
	"example.org/classicha.git/drbdd/blockdev/disk/disktest"
	"example.org/classicha.git/drbdd/blockdev/fuse"
)

// CrashDisk is the crashing twin of package disktest in the memory of the test,
// behind FUSE and a loop device: what was not flushed is lost by a power cut, at
// random, and sectors can be bad.
type CrashDisk struct {
	*disktest.Disk
	dir, name string

	staller staller

	mu    sync.Mutex
	front *fuse.Device
	seed  uint64
	cuts  []disktest.Cut
}

// NewCrashDisk makes a disk of zeroes.
func NewCrashDisk(name string, size int64, seed uint64) (*CrashDisk, error) {
	return newCrashDisk(name, size, disktest.Options{Seed: seed})
}

// NewCrashDiskInFile makes a disk of zeroes whose content is in an empty file, which the caller closes.
// Only its write cache of 16 MiB is in memory.
func NewCrashDiskInFile(file *os.File, size int64, seed uint64) (*CrashDisk, error) {
	return newCrashDisk(filepath.Base(file.Name()), size, disktest.Options{Seed: seed, File: file, CacheSize: 16 << 20})
}

func newCrashDisk(name string, size int64, options disktest.Options) (*CrashDisk, error) {
	dir, err := os.MkdirTemp(private, name+"-")
	if err != nil {
		return nil, err
	}
	options.BlockSize, options.Atomic, options.Workers = 512, 4096, 8
	d := disktest.New(size, options)
	return &CrashDisk{Disk: d, dir: dir, name: name, seed: options.Seed, staller: staller{Disk: d}}, nil
}

// Stall makes requests wait, or lets them go.
func (d *CrashDisk) Stall(on bool) {
	s := &d.staller
	s.mu.Lock()
	held := s.held
	s.on, s.held = on, nil
	s.mu.Unlock()
	for _, q := range held {
		s.pass(q)
	}
}

// staller is a disk that can stand still.
type staller struct {
	*disktest.Disk
	mu   sync.Mutex
	on   bool
	held []*blockdev.Request

	flushTime atomic.Int64 // a time.Duration
}

// FlushTime sets how long a flush takes from now on. Nothing becomes stable before that time is over.
func (d *CrashDisk) FlushTime(t time.Duration) { d.staller.flushTime.Store(int64(t)) }

// Submit implements blockdev.Backend.
func (s *staller) Submit(q *blockdev.Request) {
	if t := time.Duration(s.flushTime.Load()); t > 0 && q.Op == blockdev.Flush {
		time.AfterFunc(t, func() { s.pass(q) })
		return
	}
	s.pass(q)
}

// pass gives a request to the disk, or holds it while the disk is stalled.
func (s *staller) pass(q *blockdev.Request) {
	s.mu.Lock()
	if s.on {
		s.held = append(s.held, q)
		s.mu.Unlock()
		return
	}
	s.mu.Unlock()
	s.Disk.Submit(q)
}

// Plug implements Disk.
func (d *CrashDisk) Plug() (int, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.PowerOn()
	f, err := fuse.Attach(&d.staller, fuse.Options{Name: d.name, File: filepath.Join(d.dir, d.name), Node: filepath.Join(d.dir, d.name+".dev")})
	if err != nil {
		return 0, err
	}
	d.front = f
	var n int
	if _, err := fmt.Sscanf(f.Loop(), "/dev/loop%d", &n); err != nil {
		return 0, err
	}
	if err := enableWriteCache(n); err != nil {
		return 0, err
	}
	return n, autoclear(n)
}

// blackout cuts the power of a stalled disk. The requests that it held fail.
func (d *CrashDisk) blackout() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.cuts = append(d.cuts, d.PowerCut(d.seed))
	d.Stall(false)
}

// Unplug implements Disk.
func (d *CrashDisk) Unplug(cut bool) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.front == nil {
		return nil
	}
	d.Stall(false)
	if cut {
		d.cuts = append(d.cuts, d.PowerCut(d.seed))
	}
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()
	err := d.front.Abort(ctx)
	d.front = nil
	return err
}

// Cuts tells what the power cuts did.
func (d *CrashDisk) Cuts() []disktest.Cut {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.cuts
}

// Size implements Disk.
func (d *CrashDisk) Size() int64 { return d.Info().Size }

// Grow makes the disk larger while it is in use.
func (d *CrashDisk) Grow(size int64) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.Resize(size)
	if d.front == nil {
		return nil
	}
	return d.front.Resize()
}
