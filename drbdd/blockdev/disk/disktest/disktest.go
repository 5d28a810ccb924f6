// Package disktest is the crashing twin of package disk: a device in memory with a write
// cache that a power cut empties at random, and with faults on order.
//
// What is promised is what a real device promises: a completed write is readable at once, but it
// survives a power cut for certain only when a flush that was submitted after its completion, or
// its own FUA, was completed. Of everything else each block (Atomic bytes) keeps, by the seed, the
// stable content or any later version, independently of its neighbours: writes are lost, torn and
// reordered. Requests under way at the cut may have done all, a part or nothing.
package disktest

import (
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"sync"
	"time"

	"example.org/classicha.git/drbdd/blockdev"
)

// Options of New.
type Options struct {
	BlockSize      int           // logical; 512 by default
	Atomic         int           // bytes that are never torn; BlockSize by default
	Workers        int           // goroutines; 0: Submit carries out at once, and all is decided by the seed
	Latency        time.Duration // each request takes up to this long (with Workers)
	DiscardGarbage bool          // discarded blocks read as anything, and Info says so
	Seed           uint64
	File           *os.File // an empty file that holds the stable content in place of memory; the caller closes it
	CacheSize      int      // bytes of writes after which the device flushes its cache by itself; 0: never
}

// Faults are probabilities of failure, from 0 to 1. A write that fails may have stored a part.
type Faults struct{ Read, Write, Flush float64 }

// Disk is the device. It has the methods of disk.Disk.
type Disk struct {
	opt  Options
	q    blockdev.Queue
	wg   sync.WaitGroup
	gate blockdev.Gate

	mu     sync.Mutex
	info   blockdev.Info
	stable medium           // what certainly survives
	cached int              // bytes written to the cache since it was emptied
	cache  map[int][][]byte // block -> versions later than stable, oldest first
	rng    *rand.Rand
	faults Faults
	bad    []badRange
	off    bool
	cuts   int
}

type badRange struct {
	from, to    int64
	read, write bool
	err         error
	remaps      bool
}

// New makes a device of zeroes.
func New(size int64, opt Options) *Disk {
	if opt.BlockSize == 0 {
		opt.BlockSize = 512
	}
	if opt.Atomic == 0 {
		opt.Atomic = opt.BlockSize
	}
	d := &Disk{
		opt: opt, stable: &memoryMedium{}, cache: map[int][][]byte{},
		rng:  rand.New(rand.NewPCG(opt.Seed, 0xd15c)),
		info: blockdev.Info{Size: size, BlockSize: opt.BlockSize, MaxIO: blockdev.DefaultMaxIO, Discard: true, DiscardZeroes: !opt.DiscardGarbage},
	}
	if opt.File != nil {
		d.stable = fileMedium{opt.File}
	}
	d.stable.resize(size)
	for range opt.Workers {
		d.wg.Go(func() {
			for r := d.q.Pop(); r != nil; r = d.q.Pop() {
				d.nap()
				d.finish(r)
			}
		})
	}
	return d
}

func (d *Disk) nap() {
	if d.opt.Latency <= 0 {
		return
	}
	d.mu.Lock()
	n := time.Duration(d.rng.Int64N(int64(d.opt.Latency)))
	d.mu.Unlock()
	time.Sleep(n)
}

// Info implements blockdev.Backend.
func (d *Disk) Info() blockdev.Info {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.info
}

// Submit implements blockdev.Backend.
func (d *Disk) Submit(r *blockdev.Request) {
	switch {
	case !d.gate.Enter():
		r.Complete(blockdev.ErrShutdown)
	case d.opt.Workers == 0:
		d.finish(r)
	case !d.q.Push(r):
		r.Complete(blockdev.ErrShutdown)
		d.gate.Leave()
	}
}

func (d *Disk) finish(r *blockdev.Request) {
	d.mu.Lock()
	err := d.info.Check(r)
	if err == nil {
		err = d.carryOut(r)
	}
	d.mu.Unlock()
	r.Complete(err)
	d.gate.Leave()
}

// carryOut does one checked request, with d.mu held.
func (d *Disk) carryOut(r *blockdev.Request) error {
	if d.off {
		return blockdev.ErrIO
	}
	if err := d.fault(r); err != nil {
		if r.Op.Changes() {
			d.tear(r)
		}
		return err
	}
	switch r.Op {
	case blockdev.Read:
		d.read(r.Data, r.Off)
	case blockdev.Flush:
		d.flush()
	default:
		d.store(r, func() bool { return true })
		if r.Flags&blockdev.FUA != 0 {
			d.settle(r.Off, r.Len)
		}
	}
	return nil
}

// payload is what a changing request stores, or nil for zeroes.
func (d *Disk) payload(r *blockdev.Request) []byte {
	if r.Op == blockdev.Write {
		return r.Data
	}
	if r.Op != blockdev.Discard || !d.opt.DiscardGarbage {
		return nil
	}
	b := make([]byte, r.Len)
	for i := range b {
		b[i] = byte(d.rng.Uint32())
	}
	return b
}

// store puts those blocks of a changing request into the cache that choose picks.
func (d *Disk) store(r *blockdev.Request, choose func() bool) {
	a, p := int64(d.opt.Atomic), d.payload(r)
	for off := r.Off; off < r.End(); off += a - off%a {
		if !choose() {
			continue
		}
		b, start := int(off/a), off-off%a
		version := make([]byte, min(a, d.info.Size-start))
		changed := version[off-start : min(a, r.End()-start)]
		if len(changed) < len(version) {
			d.read(version, start)
			clear(changed)
		}
		if p != nil {
			copy(changed, p[off-r.Off:])
		}
		d.cache[b] = append(d.cache[b], version)
		if d.cached += len(version); d.opt.CacheSize > 0 && d.cached > d.opt.CacheSize {
			d.flush()
		}
	}
}

// read fills p with the latest content, whether it is stable or cached.
func (d *Disk) read(p []byte, off int64) {
	d.stable.read(p, off)
	a := int64(d.opt.Atomic)
	for at := off; at < off+int64(len(p)); at += a - at%a {
		if v := d.cache[int(at/a)]; v != nil {
			copy(p[at-off:], v[len(v)-1][at%a:])
		}
	}
}

// persist makes data the stable content from block b on.
func (d *Disk) persist(b int, data []byte) { d.stable.write(data, int64(b)*int64(d.opt.Atomic)) }

func (d *Disk) tear(r *blockdev.Request) {
	d.store(r, func() bool { return d.rng.IntN(2) == 0 })
}

// settle makes a range stable, and only that.
func (d *Disk) settle(off, n int64) {
	for b := int(off) / d.opt.Atomic; int64(b*d.opt.Atomic) < off+n; b++ {
		if v := d.cache[b]; v != nil {
			d.persist(b, v[len(v)-1])
			delete(d.cache, b)
		}
	}
}

// flush writes adjacent blocks together. Punching a hole into a file for each block would make discards very slow.
func (d *Disk) flush() {
	isZero := func(b int) bool { v := d.cache[b]; return allZero(v[len(v)-1]) }
	var run []byte
	for blocks := slices.Sorted(maps.Keys(d.cache)); len(blocks) > 0; run = run[:0] {
		first, zero := blocks[0], isZero(blocks[0])
		for b := first; len(blocks) > 0 && blocks[0] == b && isZero(b) == zero && len(run) < 1<<20; b++ {
			v := d.cache[b]
			run, blocks = append(run, v[len(v)-1]...), blocks[1:]
		}
		d.persist(first, run)
	}
	clear(d.cache)
	d.cached = 0
}

func (d *Disk) fault(r *blockdev.Request) error {
	p := d.faults.Write
	switch r.Op {
	case blockdev.Read:
		p = d.faults.Read
	case blockdev.Flush:
		p = d.faults.Flush
	}
	if p > 0 && d.rng.Float64() < p {
		return blockdev.ErrIO
	}
	for _, b := range d.bad {
		if r.Off < b.to && b.from < r.End() && (r.Op == blockdev.Read && b.read || r.Op.Changes() && b.write) {
			return b.err
		}
	}
	if r.Op.Changes() {
		d.bad = slices.DeleteFunc(d.bad, func(b badRange) bool { return b.remaps && r.Off <= b.from && b.to <= r.End() })
	}
	return nil
}

// Close waits for the requests under way. The content stays readable by Content and Stable.
func (d *Disk) Close() error {
	d.gate.Close()
	if err := d.gate.Drain(noContext); err != nil {
		return err
	}
	d.q.Close()
	d.wg.Wait()
	return nil
}
