package tickle

import (
	"context"
	"fmt"
	"maps"
	"net/netip"
	"sync"
	"time"

	"example.org/classicha.git/internal/pace"
)

const (
	scanEvery   = time.Second
	scanShare   = 50 // A scan is followed by a pause of at least so many times its duration, up to refreshEvery.
	reportEvery = 5 * time.Millisecond

	listenPoll = 50 * time.Millisecond
	// listenLimit ends the wait for a listener. A connection that the service has opened itself never gets one.
	listenLimit = 30 * time.Second
)

// ackPauses follow the ACKs to one client. A router may learn the new MAC address late, and Linux answers only one wrong
// ACK in 500 ms.
var ackPauses = []time.Duration{600 * time.Millisecond, 2 * time.Second, 5 * time.Second, 0}

// Log takes the messages of a Tracker.
type Log interface {
	Infof(format string, args ...any)
	Warnf(format string, args ...any)
}

// Tracker reports the connections of this node, and resets those of an earlier owner. It is safe for concurrent use.
type Tracker struct {
	send    func(report []byte) bool
	log     Log
	started time.Time

	scanNow, resetNow chan struct{}

	mu       sync.Mutex
	local    map[netip.Addr]time.Time // Each virtual IP has been here since this time. The map is replaced, never changed.
	incoming incoming
}

// New returns a Tracker for the virtual IPs of a cluster. send returns false if no other node can get the report.
func New(virtualIPs []netip.Addr, send func(report []byte) bool, log Log) *Tracker {
	t := &Tracker{send: send, log: log, started: time.Now(), scanNow: make(chan struct{}, 1), resetNow: make(chan struct{}, 1)}
	t.incoming = incoming{reported: map[connection]time.Duration{}, swept: map[netip.Addr]time.Duration{}}
	for _, ip := range virtualIPs {
		t.incoming.swept[ip] = 0
	}
	return t
}

func wake(c chan struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

// await waits for a wake-up, or for the timeout if that is not 0.
func await(ctx context.Context, c chan struct{}, timeout time.Duration) bool {
	var expired <-chan time.Time
	if timeout > 0 {
		expired = time.After(timeout)
	}
	select {
	case <-c:
	case <-expired:
	case <-ctx.Done():
	}
	return ctx.Err() == nil
}

// SetLocal takes the virtual IPs that this host has now.
func (t *Tracker) SetLocal(ips []netip.Addr) {
	t.mu.Lock()
	defer t.mu.Unlock()
	local := map[netip.Addr]time.Time{}
	for _, ip := range ips {
		if local[ip] = t.local[ip]; local[ip].IsZero() {
			local[ip] = time.Now()
		}
	}
	t.local = local
	wake(t.scanNow)
	wake(t.resetNow)
}

func (t *Tracker) localIPs() map[netip.Addr]time.Time {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.local
}

// Receive takes an authenticated report of another node.
func (t *Tracker) Receive(report []byte) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if ip := t.incoming.receive(time.Since(t.started), report); !t.local[ip].IsZero() {
		wake(t.resetNow)
	}
}

// Report keeps the other nodes informed until ctx ends. An address that has just been removed is scanned once more, for the
// connections that were not closed in time.
func (t *Tracker) Report(ctx context.Context) {
	var before map[netip.Addr]time.Time
	var warned time.Time
	sent := outgoing{}
	for pause := time.Duration(0); await(ctx, t.scanNow, pause); {
		began, local := time.Now(), t.localIPs()
		open, err := scan(func(ip netip.Addr) bool { return !local[ip].IsZero() || !before[ip].IsZero() })
		if err != nil && time.Since(warned) > time.Hour {
			warned = began
			t.log.Warnf("reset_clients: not all clients would be reset after a failover: %v", err)
		}
		if before, pause = local, 0; len(local) > 0 {
			pause = min(max(scanEvery, scanShare*time.Since(began)), refreshEvery)
		}
		for _, report := range sent.update(began.Sub(t.started), open) {
			if !t.send(report) || !pace.Sleep(ctx, reportEvery) {
				clear(sent)
				break
			}
		}
		maps.DeleteFunc(sent, func(c connection, _ time.Duration) bool { return local[c.local.ip()].IsZero() })
	}
}

var errTooMany = fmt.Errorf("there are more than %d connections", maxConnections)

func scan(wanted func(netip.Addr) bool) (map[connection]struct{}, error) {
	open := map[connection]struct{}{}
	var full error
	err := eachSocket(awaited, func(s *socket) {
		switch c := s.connection(); {
		case !wanted(c.local.ip()), c.remote.ip() == c.local.ip():
		case len(open) < maxConnections:
			open[c] = struct{}{}
		default:
			full = errTooMany
		}
	})
	if err != nil {
		return open, fmt.Errorf("sock_diag, which needs the kernel module tcp_diag: %w", err)
	}
	return open, full
}

// Reset sends the ACKs for each address that arrives here, as soon as a client could connect again, until ctx ends.
func (t *Tracker) Reset(ctx context.Context) {
	var senders sync.WaitGroup
	defer senders.Wait()
	var turn sync.Mutex // All senders share the rate limit.
	for await(ctx, t.resetNow, 0) {
		for ip, list := range t.takeReady() {
			senders.Go(func() { t.resetClients(ctx, &turn, ip, list) })
		}
		pace.Sleep(ctx, listenPoll)
	}
}

func (t *Tracker) takeReady() map[netip.Addr][]connection {
	listens := map[endpoint]bool{}
	err := eachSocket(listening, func(s *socket) { listens[s.connection().local] = true })
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.incoming.take(func(c connection) bool {
		since, here := t.local[c.local.ip()]
		if !here {
			return false
		}
		anyIPv4, anyIPv6 := endpointOf(netip.IPv4Unspecified(), c.local[16:]), endpointOf(netip.IPv6Unspecified(), c.local[16:])
		if err != nil || listens[c.local] || listens[anyIPv4] || listens[anyIPv6] || time.Since(since) > listenLimit {
			return true
		}
		wake(t.resetNow)
		return false
	})
}

func (t *Tracker) resetClients(ctx context.Context, turn *sync.Mutex, ip netip.Addr, list []connection) {
	t.log.Infof("resetting %d connection(s) to the previous owner of %s", len(list), ip)
	var err error
	for _, pause := range ackPauses {
		turn.Lock()
		if !t.localIPs()[ip].IsZero() {
			err = sendACKs(ctx, ip, list)
		}
		turn.Unlock()
		if !pace.Sleep(ctx, pause) {
			return
		}
	}
	if err != nil {
		t.log.Warnf("not all connections to the previous owner of %s were reset: %v", ip, err)
	}
}
