package snapshots

import (
	"errors"
	"sync"
	"time"

	"example.org/classicha.git/drbdd/blockdev"
)

// gate orders the writes to all disks of a resource and the operations that need them to be idle. An operation runs
// after all writes that came before it have completed, and before any later one starts.
type gate struct {
	mu      sync.Mutex
	flying  map[*Disk]int // writes in flight, for each disk that is still waited for
	queue   []waiter      // not empty while run runs; the core bounds the number of writes
	changed chan struct{} // wakes drain
}

// waiter is a write or an operation.
type waiter struct {
	disk      *Disk
	write     *blockdev.Request
	operation func(notIdle error)
}

var errNotIdle = errors.New("earlier writes did not complete in time")

func newGate() *gate { return &gate{flying: map[*Disk]int{}, changed: make(chan struct{}, 1)} }

func (g *gate) add(d *Disk) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.flying[d] = 0
}

// remove stops waiting for a disk, whose writes may never complete.
func (g *gate) remove(d *Disk) {
	g.mu.Lock()
	defer g.mu.Unlock()
	delete(g.flying, d)
	g.wake()
}

// enter reports whether the write may start now. Otherwise the gate starts it later. leave follows in both cases.
func (g *gate) enter(d *Disk, q *blockdev.Request) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	if len(g.queue) > 0 {
		g.queue = append(g.queue, waiter{disk: d, write: q})
		return false
	}
	g.count(d, 1)
	return true
}

func (g *gate) leave(d *Disk) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.count(d, -1)
	if len(g.queue) > 0 {
		g.wake()
	}
}

func (g *gate) count(d *Disk, delta int) {
	if n, ok := g.flying[d]; ok {
		g.flying[d] = n + delta
	}
}

func (g *gate) wake() {
	select {
	case g.changed <- struct{}{}:
	default:
	}
}

// whenIdle queues an operation and returns at once. Operations run one at a time.
func (g *gate) whenIdle(operation func(notIdle error)) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.queue = append(g.queue, waiter{operation: operation}); len(g.queue) == 1 {
		go g.run()
	}
}

func (g *gate) run() {
	g.mu.Lock()
	defer g.mu.Unlock()
	for ; len(g.queue) > 0; g.queue = g.queue[1:] {
		w := g.queue[0]
		g.count(w.disk, 1)
		g.mu.Unlock()
		if w.operation != nil {
			w.operation(g.drain())
		} else {
			w.disk.start(w.write)
		}
		g.mu.Lock()
	}
	g.queue = nil
}

// drain waits until no write is in flight. It gives up before a disk that hangs makes another one miss its disk-timeout.
func (g *gate) drain() error {
	var late <-chan time.Time
	for {
		writes, limit := g.pending()
		if writes == 0 {
			return nil
		}
		if late == nil && limit > 0 {
			late = time.After(limit)
		}
		select {
		case <-g.changed:
		case <-late:
			return errNotIdle
		}
	}
}

func (g *gate) pending() (writes int, limit time.Duration) {
	g.mu.Lock()
	defer g.mu.Unlock()
	for d, n := range g.flying {
		writes += n
		if l := d.delayLimit(); l > 0 && (limit == 0 || l < limit) {
			limit = l
		}
	}
	return writes, limit
}
