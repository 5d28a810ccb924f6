package addresses

import (
	"context"
	"net/netip"
	"slices"
	"sync"
	"time"

	"example.org/classicha.git/internal/pace"
)

// Balancer finds out whether this node is in contact with the load balancer. On a provider's network, the carrier stays
// while packets are dropped, and there may be no gateway to ping. It is safe for concurrent use.
type Balancer struct {
	// Every is how often the core needs evidence.
	Every time.Duration
	// Counts reports whether an address may be a load balancer's: it is on the private network, and is no node.
	Counts  func(netip.Addr) bool
	Ping    func(to netip.Addr, limit time.Duration) bool
	Reached func() // It is called at most once in Every.

	mu       sync.Mutex
	checkers []*checker
}

// checker is an address from which health checks come.
type checker struct {
	address  netip.Addr
	checks   int
	last     time.Time
	gap      time.Duration // This is the time between its last two checks.
	answered bool          // It has answered a ping.
	pinged   time.Time
}

const (
	maxCheckers  = 4
	regularAfter = 3               // Fewer requests may be an operator's.
	forgetAfter  = 2 * time.Minute // No balancer checks less often.
	retryPing    = 30 * time.Second
)

// Checked notes a request for /active.
func (b *Balancer) Checked(from netip.Addr) {
	b.mu.Lock()
	defer b.mu.Unlock()
	i := slices.IndexFunc(b.checkers, func(c *checker) bool { return c.address == from })
	if i < 0 && (len(b.checkers) == maxCheckers || !b.Counts(from)) {
		return
	} else if i < 0 {
		i, b.checkers = len(b.checkers), append(b.checkers, &checker{address: from})
	}
	c, now := b.checkers[i], time.Now()
	c.checks, c.gap, c.last = c.checks+1, now.Sub(c.last), now
}

// Run reports the contact until ctx ends.
func (b *Balancer) Run(ctx context.Context) {
	for next := time.Now(); pace.Sleep(ctx, time.Until(next)); {
		next = time.Now().Add(b.Every)
		checked, silent := b.survey()
		if checked || b.ping(silent) {
			b.Reached()
		}
	}
}

// survey reports whether a check has just arrived, and otherwise returns whom to ping. Rare checks from an address that
// answers no ping do not count, because their absence would look like a lost network.
func (b *Balancer) survey() (checked bool, silent []*checker) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.checkers = slices.DeleteFunc(b.checkers, func(c *checker) bool { return time.Since(c.last) > forgetAfter })
	for _, c := range b.checkers {
		switch {
		case c.checks < regularAfter:
		case time.Since(c.last) < b.Every+c.gap/2 && c.gap < 3*b.Every:
			return true, nil
		case c.answered || time.Since(c.pinged) > retryPing:
			silent = append(silent, c)
		}
	}
	return false, silent
}

// ping uses the fields that only Run touches.
func (b *Balancer) ping(list []*checker) bool {
	answers := make([]bool, len(list))
	var wg sync.WaitGroup
	for i, c := range list {
		wg.Go(func() {
			answers[i] = b.Ping(c.address, b.Every)
			c.answered, c.pinged = c.answered || answers[i], time.Now()
		})
	}
	wg.Wait()
	return slices.Contains(answers, true)
}
