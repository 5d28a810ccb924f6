package watchdog

import (
	"sync"
	"time"
)

const (
	// feedLife is how long a feed shows that the daemon's loop works. An older one is dropped.
	feedLife = time.Second
	// retryAfter is the pause before a failed write is repeated.
	retryAfter = 200 * time.Millisecond
	// reportAfter is how long writes must fail or block before the status reports it. A BMC is often busy for a moment.
	reportAfter = 1500 * time.Millisecond
)

// feed is a sign of life of the daemon's loop.
type feed struct {
	at     time.Time
	within time.Duration // The machine must be reset this long after at. Zero means the usual timeout.
}

// writer owns one Device in a goroutine of its own, because a driver can block: ipmi_watchdog waits for the BMC.
type writer struct {
	feeds  chan feed     // It holds the newest feed.
	disarm chan struct{} // It holds a request to disarm the device.
	end    chan func(*Device)
	ready  chan struct{} // It is closed when the device has been opened, or cannot be.
	ended  chan struct{}

	mu        sync.Mutex
	state     *Device   // This is a copy for reading. It is nil without an open device.
	fedAt     time.Time // The last feed that was written is from this time.
	owedSince time.Time // Since this time, all calls have failed or blocked.
}

func newWriter() *writer {
	return &writer{
		feeds: make(chan feed, 1), disarm: make(chan struct{}, 1), end: make(chan func(*Device), 1),
		ready: make(chan struct{}), ended: make(chan struct{}), owedSince: time.Now(),
	}
}

// offer replaces what waits in a channel with room for one value. There must be only one sender.
func offer[T any](c chan T, value T) {
	select {
	case <-c:
	default:
	}
	c <- value
}

// run serves d, which may be nil.
func (w *writer) run(d *Device) {
	defer close(w.ended)
	w.publish(d, time.Time{})
	close(w.ready)
	var last feed
	var retry <-chan time.Time
	for {
		select {
		case last = <-w.feeds:
			retry = w.write(d, last)
		case <-retry:
			retry = w.write(d, last)
		case <-w.disarm:
			d.Disarm()
			w.publish(d, time.Time{})
		case end := <-w.end:
			if len(w.disarm) > 0 {
				d.Disarm()
			}
			end(d)
			return
		}
	}
}

// write feeds the device unless f is outdated. After a failure, it returns the timer for the next attempt.
func (w *writer) write(d *Device, f feed) (retry <-chan time.Time) {
	age := time.Since(f.at)
	if !d.Armed() || age > feedLife || f.within > 0 && age >= f.within {
		return nil
	}
	w.mu.Lock()
	if w.owedSince.IsZero() {
		w.owedSince = time.Now()
	}
	w.mu.Unlock()
	d.PetWithin(max(f.within-age, 0))
	w.publish(d, f.at)
	if d.failed {
		return time.After(retryAfter)
	}
	return nil
}

func (w *writer) publish(d *Device, fedAt time.Time) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if d != nil {
		w.state = new(*d)
		w.state.failed = false // stalled reports that, with a delay.
	}
	if !d.Armed() || !d.failed {
		w.fedAt, w.owedSince = fedAt, time.Time{}
	}
}

// device returns the state of the device after the last call, or nil.
func (w *writer) device() *Device {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.state
}

func (w *writer) stalled() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return !w.owedSince.IsZero() && time.Since(w.owedSince) > reportAfter
}

// awaitFeed reports whether a feed from that time or later is written within feedLife.
func (w *writer) awaitFeed(from time.Time) bool {
	for {
		w.mu.Lock()
		fed := !w.fedAt.Before(from)
		w.mu.Unlock()
		if fed || time.Since(from) > feedLife {
			return fed
		}
		time.Sleep(5 * time.Millisecond)
	}
}
