package daemon

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"example.org/classicha.git/drbdd/blockdev"
	"example.org/classicha.git/drbdd/blockdev/align"
	"example.org/classicha.git/drbdd/replica"
)

// sectors is what a volume knows of the logical sectors of the two disks and of the device. The device
// gets the larger ones when it appears. An open device cannot change them: when a peer with larger
// sectors comes, requests that do not fit are completed here, so that the mirror gets whole
// sectors only.
type sectors struct {
	own     int // of the disk, 0: not known; belongs to the loop
	peer    int // of the peer's; belongs to the loop
	shown   atomic.Int64
	open    atomic.Bool                  // the device is there: shown does not change
	whole   atomic.Pointer[align.Device] // completes requests; nil: they fit
	passing atomic.Int64                 // requests that have not looked at whole, or are not in the loop yet
}

// sectorOf is how many bytes a logical sector of a block device has; 512 if nobody says.
func sectorOf(device string) int64 {
	b, _ := os.ReadFile("/sys/class/block/" + filepath.Base(device) + "/queue/logical_block_size")
	n, _ := strconv.ParseInt(strings.TrimSpace(string(b)), 10, 64)
	return max(512, n)
}

// want is what the device should have.
func (s *sectors) want() int { return max(512, s.own, s.peer) }

// see takes over what is known now. It is called in the loop, and returns what the device has.
func (v *volume) see(peer uint32) int {
	s := &v.sectors
	s.peer = int(peer)
	if !s.open.Load() {
		s.shown.Store(int64(s.want()))
	}
	shown := int(s.shown.Load())
	if s.open.Load() && s.peer > shown && s.whole.Load() == nil {
		v.r.s.logf(replica.Warn, v, "the peer's disk has %d-byte sectors, but the device is open with %d-byte sectors, so smaller requests are padded on this node, which is slow; to fix this, close the device and run drbdadm secondary and drbdadm primary", s.peer, shown)
		d := align.New(mirror{v, s.peer})
		d.Before = sync.OnceFunc(v.settled)
		s.whole.Store(d)
	}
	return shown
}

// mirror is the device as the core takes it, with larger sectors.
type mirror struct {
	v     *volume
	block int
}

func (m mirror) Info() blockdev.Info {
	i := m.v.Info()
	i.BlockSize, i.MaxRange = m.block, maxRange
	return i
}

func (m mirror) Submit(req *blockdev.Request) { m.v.r.loop.submit(m.v.nr, req) }

// settled waits for the requests that came before anybody completed some: a sector that is read and
// written back must not undo one of them.
func (v *volume) settled() {
	for range 100 { // those that pass now know better
		if v.sectors.passing.Load() == 0 {
			break
		}
		time.Sleep(time.Millisecond)
	}
	var last replica.Buf
	v.r.loop.call(func(*replica.Resource) { last = v.r.bufs.last })
	for busy := true; busy; {
		v.r.loop.call(func(*replica.Resource) { busy = v.r.bufs.unanswered(last) })
		if busy {
			time.Sleep(time.Millisecond)
		}
	}
}

// differ is a line for who makes the node Primary, empty if the sectors are those of its own disk.
func (v *volume) differ() (line string) {
	v.r.loop.call(func(*replica.Resource) {
		s := &v.sectors
		if own := max(512, s.own); s.peer > own {
			line = fmt.Sprintf("%s has %d-byte sectors to match the peer's disk; this node's disk has %d-byte sectors.", v.name(), s.shown.Load(), own)
		}
	})
	return line
}
