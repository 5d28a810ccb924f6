package daemon

import (
	"context"
	"crypto/rand"
	"encoding/binary"
	"fmt"
	"os"
	"sync"
	"sync/atomic"
	"syscall"

	"example.org/classicha.git/drbdd/blockdev"
	"example.org/classicha.git/drbdd/blockdev/uring"
	"example.org/classicha.git/drbdd/peer"
	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/drbdd/snapshot/snapshots"
	"example.org/classicha.git/drbdd/snapshot/views"
)

// resource is the shell of one resource.
type resource struct {
	s    *Server
	name string
	loop *loop

	views     views.Set // of snapshots
	rollbacks rollbackGate

	snaps       atomic.Pointer[snapshots.Manager] // nil without a store; the first attach may replace it
	temporary   *snapshots.Manager                // serves the drills if snaps is nil
	firstAttach sync.Once
	storeHangs  atomic.Bool

	// What follows belongs to the loop.
	bufs      payloads
	calls     []*diskCall // spare ones
	replies   map[uint64]func(replica.Reply)
	lastCmd   uint64
	conn      *peer.Connector
	sess      *peer.Session
	turn      bitmapTurn // of that session
	dirty     bool       // something was queued for the session
	diskFirst bool       // a write among it waits for no answer of the peer: see flush
	dials     uint64     // searches and sessions begun or given up; see link
	changes   uint64
	snapsSeen uint64 // the changes that snaps has observed

	discardCost  replica.DiscardCost // as the core knows it
	discardsSeen uint64              // the changes that it reflects

	// What was configured; guarded by mu.
	mu            sync.Mutex
	vols          []*volume
	options       map[string]string
	net           map[string]string // nil: no network configuration
	waiting       map[string]string // of the old syncer, for the next connect
	local, remote string
	host          string       // the host name when the resource came up
	view          replica.View // as of the last change

	ring               *uring.Thread // of devices, disks and the peer; nil where there is none
	recvPool, readPool *blockdev.Pool
	ctx                context.Context
	cancel             context.CancelFunc

	certificateCheck certificateCheck
}

func newResource(s *Server, name string, o replica.ResourceOptions) (*resource, error) {
	var seed [8]byte
	if _, err := rand.Read(seed[:]); err != nil {
		return nil, err
	}
	r := &resource{s: s, name: name, replies: map[uint64]func(replica.Reply){}}
	r.ctx, r.cancel = context.WithCancel(context.Background())
	r.host, _ = os.Hostname()
	var err error
	if r.recvPool, err = blockdev.NewPool(s.set.Buffers); err == nil {
		r.readPool, err = blockdev.NewPool(s.set.Buffers)
	}
	if err != nil {
		return nil, fmt.Errorf("cannot allocate the buffers of resource %s: %w", name, err)
	}
	cfg := replica.Config{Name: name, Options: o, StrictOrder: s.set.Strict, RecordFailures: s.set.StateDir != "", EvictAfter: s.set.EvictAfter}
	cfg.ScrubEvery, cfg.RetireAfter = s.scrubEvery(name), s.set.RetireAfter
	r.startSnapshots()
	r.loop = newLoop(r, replica.New(cfg, binary.LittleEndian.Uint64(seed[:])))
	r.bufs = payloads{post: r.loop.post, m: map[replica.Buf]*payload{}}
	r.loop.call(func(c *replica.Resource) { r.view = c.View() })
	if r.ring, err = uring.Start(uring.Options{Before: r.loop.hold, After: r.loop.release, Poll: s.set.Poll}); err != nil {
		s.noRing.Do(func() {
			s.logf(replica.Notice, "drbd", "%v; drbdd continues without io_uring, which uses more CPU time", err)
		})
	}
	return r, nil
}

// end gives everything back. The core has neither disk nor connection any more.
func (r *resource) end() {
	r.cancel()
	if r.ring != nil {
		go r.ring.Stop() // once disks are closed, which happens beside the loop
	}
	r.recvPool.Close()
	r.readPool.Close()
}

// volumes is a copy of the list.
func (r *resource) volumes() []*volume {
	r.mu.Lock()
	defer r.mu.Unlock()
	return append([]*volume(nil), r.vols...)
}

func (r *resource) volume(nr int) *volume {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, v := range r.vols {
		if v.nr == nr {
			return v
		}
	}
	return nil
}

// command gives the core a command and waits for its end, or for ctx.
func (r *resource) command(ctx context.Context, v replica.Verb) (replica.Reply, error) {
	ch := make(chan replica.Reply, 1)
	r.loop.post(func(*replica.Resource) {
		r.lastCmd++
		id := r.lastCmd
		r.replies[id] = func(a replica.Reply) { ch <- a }
		r.later(replica.Command{ID: id, Do: v})
	})
	select {
	case a := <-ch:
		return a, nil
	case <-ctx.Done():
		return replica.Reply{}, fmt.Errorf("timed out: %w", ctx.Err())
	}
}

// later posts from within the loop.
func (r *resource) later(ev any) { r.loop.post(ev) }

// batchDone follows each batch of events: what was queued goes out in one call,
// and who follows the states is told of changes.
func (r *resource) batchDone() {
	r.reportDiscardCost()
	r.flush()
	r.followCore()
}

// followCore takes over the view of the core if it has changed, and saves the state for the next daemon.
func (r *resource) followCore() {
	n := r.loop.core.Changes()
	if n == r.changes {
		return
	}
	r.changes = n
	w := r.loop.core.View()
	r.s.splits.see(w)
	r.mu.Lock()
	r.view = w
	vols := append([]*volume(nil), r.vols...)
	r.mu.Unlock()
	for _, v := range vols {
		for _, x := range w.Volumes {
			if x.Vol == v.nr {
				v.refresh(x)
				v.followLateDisk(x)
			}
		}
	}
	r.s.changed()
	r.s.save()
}

// errno is what a front end is told.
func errno(e replica.Errno) error {
	if e == replica.OK {
		return nil
	}
	return syscall.Errno(e)
}
