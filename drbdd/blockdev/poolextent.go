package blockdev

import (
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// A pool may be large, and there may be many: memory that nobody needs is not taken. But drbdd
// has to write when the machine has none left, so that some is freed: the reserve is there from the
// beginning, and enough for one request after the other.

// reserve is how many of the largest blocks always have their memory: the front end keeps
// one for the next request.
const reserve = 2

// shrinkAfter is how long more memory is kept than was needed meanwhile.
const shrinkAfter = 10 * time.Second

// A kernel that needs patience for a block has to take its memory from others, or to write for it what
// waits here. Then the pool does without it, and asks for no more during growPause.
const (
	patience  = 50 * time.Millisecond
	growPause = 2 * time.Second
)

// extent is how much memory a pool has.
type extent struct {
	cold  []int32   // blocks without memory, by their first page
	ready int       // blocks that have it
	spare int       // cold blocks that only a stretched shared pool may use
	peak  int       // pages that were used at once since the last look
	busy  bool      // blocks are on their way, in one of the two directions
	again time.Time // nothing is asked for until then
	timer *time.Timer
}

func (p *Pool) block(page int32) []byte {
	return p.mem[int(page)*PageSize:][:MaxBuffer:MaxBuffer]
}

// grow gets memory for those who wait, as much again as there is. The kernel may take long for that,
// and need what is being written meanwhile: nobody waits for it here. The caller has the lock.
func (p *Pool) grow() {
	x := &p.extent
	if x.busy || p.closed || len(x.cold) <= x.spare || time.Now().Before(x.again) {
		return
	}
	x.busy = true
	n := min(x.ready, len(x.cold)-x.spare)
	pages := append([]int32(nil), x.cold[len(x.cold)-n:]...)
	x.cold = x.cold[:len(x.cold)-n]
	go func() {
		for i := len(pages) - 1; i >= 0; i-- { // the lowest first
			began := time.Now()
			short := populate(p.block(pages[i])) != nil
			if time.Since(began) > patience {
				short = true
				p.discard(pages[i])
			}
			p.mu.Lock()
			if short {
				x.cold = append(x.cold, pages[:i+1]...)
				x.again = time.Now().Add(growPause)
				time.AfterFunc(growPause, p.retry)
			} else {
				x.ready++
				p.push(pages[i], maxOrder)
				p.serve()
			}
			p.mu.Unlock()
			if short {
				break
			}
		}
		p.mu.Lock()
		defer p.mu.Unlock()
		x.busy = false
		p.shrinkLater()
		p.serve()
		p.unmap()
	}()
}

// retry asks for memory again after a refusal. Those who hold the buffers may be waiting for another one themselves.
func (p *Pool) retry() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.serve()
}

// shrink gives memory back that was not needed since the last look.
func (p *Pool) shrink() {
	p.mu.Lock()
	defer p.mu.Unlock()
	x := &p.extent
	x.timer = nil
	if p.closed {
		return
	}
	if !x.busy {
		var pages []int32
		if p.file == nil { // A huge page covers two blocks, so the kernel may have given memory to a cold one.
			pages, x.cold = x.cold, nil
		}
		for need := max(reserve, (x.peak+1<<maxOrder-1)>>maxOrder); x.ready > need && p.free[maxOrder] >= 0; x.ready-- {
			i := p.free[maxOrder]
			p.unlink(i, maxOrder)
			pages = append(pages, i)
		}
		x.peak = p.used
		x.busy = true
		p.mu.Unlock()
		for _, i := range pages {
			p.discard(i)
		}
		p.mu.Lock()
		x.busy = false
		x.cold = append(x.cold, pages...)
		p.serve() // somebody may need it again by now
		p.unmap()
	}
	p.shrinkLater()
}

// shrinkLater schedules shrink if the pool has more than its reserve. The caller has the lock.
func (p *Pool) shrinkLater() {
	if x := &p.extent; x.timer == nil && x.ready > reserve && !p.closed {
		x.timer = time.AfterFunc(shrinkAfter, p.shrink)
	}
}

// populate gives a block its memory. Kernels before 5.14 cannot say whether there is enough: there
// its pages are touched.
func populate(b []byte) error {
	err := unix.Madvise(b, unix.MADV_POPULATE_WRITE)
	if err != unix.EINVAL {
		return err
	}
	for i := 0; i < len(b); i += PageSize {
		b[i] = 0
	}
	return nil
}

// discard takes its memory from a block, also where it is locked (mlockall).
func (p *Pool) discard(page int32) {
	if p.file != nil { // MADV_REMOVE refuses locked memory.
		_ = unix.Fallocate(int(p.file.Fd()), unix.FALLOC_FL_PUNCH_HOLE|unix.FALLOC_FL_KEEP_SIZE, int64(page)*PageSize, MaxBuffer)
		return
	}
	b := p.block(page)
	if unix.Madvise(b, unix.MADV_DONTNEED) == nil || unix.Madvise(b, unix.MADV_DONTNEED_LOCKED) == nil {
		return
	}
	// Before Linux 5.18. What stays locked is kept, and used again.
	if unix.Munlock(b) == nil {
		_ = unix.Madvise(b, unix.MADV_DONTNEED)
		_, _, _ = unix.Syscall(unix.SYS_MLOCK2, uintptr(unsafe.Pointer(&b[0])), uintptr(len(b)), unix.MLOCK_ONFAULT)
	}
}
