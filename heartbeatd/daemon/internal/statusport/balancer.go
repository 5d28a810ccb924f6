package statusport

import (
	"context"
	"errors"
	"net/netip"
	"slices"
	"sync"
	"time"

	"example.org/classicha.git/heartbeatd/daemon/internal/packetloss"
	"example.org/classicha.git/heartbeatd/network/icmpecho"
	"example.org/classicha.git/heartbeatd/network/netaddr"
	"example.org/classicha.git/heartbeatd/network/tickle"
	"example.org/classicha.git/internal/pace"
)

// balancer finds out whether this node is in contact with the load balancer. On a provider's network, the carrier stays
// while packets are dropped, and there may be no gateway to ping. It is safe for concurrent use.
type balancer struct {
	every   time.Duration         // The core needs evidence this often.
	counts  func(netip.Addr) bool // It reports whether an address may be a load balancer's.
	probes  []probe               // The most telling one is the first.
	loss    *packetloss.Meter
	reached func()
	found   func()             // It is called when an address has begun to check regularly.
	silent  func(last Checker) // It gets the last host that has checked when all checks cease, and the zero value when one resumes.

	mu       sync.Mutex
	checkers []*Checker
	ceased   Checker // This is the last argument of silent.
}

// probe reports whether a host answers. It gets the source of the last check.
type probe func(ctx context.Context, host netip.AddrPort, limit time.Duration) bool

// Checker is a host from which health checks come. It is passed on in a restart in place.
type Checker struct {
	From   netip.AddrPort
	To     netip.Addr
	Checks int
	Last   time.Time

	gap                time.Duration // This is the time between its last two checks.
	probe              int           // This is the best probe that it has answered.
	answered, surveyed time.Time
}

const (
	maxCheckers  = 4
	regularAfter = 3               // Fewer requests may be an operator's.
	forgetAfter  = 2 * time.Minute // No balancer checks less often.
	surveyEvery  = 30 * time.Second
	missedAfter  = 10 // The end of this many checks is a problem.
	minSilence   = 10 * time.Second
)

// networkProbes end with ARP, because a provider's hypervisor may answer it for a host that cannot be reached.
var networkProbes = []probe{
	func(_ context.Context, host netip.AddrPort, limit time.Duration) bool {
		return icmpecho.Answers(host.Addr(), limit)
	},
	func(ctx context.Context, host netip.AddrPort, limit time.Duration) bool {
		ctx, cancel := context.WithTimeout(ctx, limit)
		defer cancel()
		err := tickle.Knock(ctx, host)
		return err == nil || errors.Is(err, tickle.ErrReset)
	},
	func(ctx context.Context, host netip.AddrPort, limit time.Duration) bool {
		here, _ := netaddr.List()
		i := slices.IndexFunc(here, func(a netaddr.Address) bool { return a.Prefix.Contains(host.Addr()) })
		if i < 0 {
			return false
		}
		found, _ := netaddr.WhoHas(ctx, here[i].Interface, []netip.Addr{host.Addr()}, limit)
		return len(found) > 0
	},
}

// checked notes a request for /active.
func (b *balancer) checked(from netip.AddrPort, to netip.Addr) {
	b.mu.Lock()
	defer b.mu.Unlock()
	i := slices.IndexFunc(b.checkers, func(c *Checker) bool { return c.From.Addr() == from.Addr() })
	if i < 0 && (len(b.checkers) == maxCheckers || !b.counts(from.Addr())) {
		return
	} else if i < 0 {
		i, b.checkers = len(b.checkers), append(b.checkers, &Checker{})
	}
	c, now := b.checkers[i], time.Now()
	if c.From, c.To, c.Checks, c.gap, c.Last = from, to, c.Checks+1, now.Sub(c.Last), now; c.Checks == regularAfter {
		b.found()
	}
}

// regular returns the hosts that count as the balancer.
func (b *balancer) regular() (list []Checker) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, c := range b.checkers {
		if c.Checks >= regularAfter {
			list = append(list, *c)
		}
	}
	return list
}

// run reports the contact until ctx ends.
func (b *balancer) run(ctx context.Context) {
	for next := time.Now(); pace.Sleep(ctx, time.Until(next)); {
		next = time.Now().Add(b.every)
		var probing sync.WaitGroup
		if b.round(ctx, &probing) {
			b.reached()
		}
		if last, changed := b.silence(); changed {
			b.silent(last)
		}
		probing.Wait()
	}
}

// silence returns the argument of silent. It outlasts forgetAfter.
func (b *balancer) silence() (last Checker, changed bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	last = b.ceased
	for _, c := range b.checkers {
		switch {
		case c.Checks < regularAfter:
		case time.Since(c.Last) < max(minSilence, 3*c.gap) || c.gap == 0: // A restart in place does not pass the gap on.
			changed, b.ceased = b.ceased != Checker{}, Checker{}
			return Checker{}, changed
		case c.Checks >= missedAfter && c.Last.After(last.Last):
			last = *c
		}
	}
	changed, b.ceased = !last.Last.Equal(b.ceased.Last), last
	return last, changed
}

// round starts the probes, and reports whether a check has just arrived. Rare checks do not count, because their absence
// would look like a lost network.
func (b *balancer) round(ctx context.Context, probing *sync.WaitGroup) (checked bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.checkers = slices.DeleteFunc(b.checkers, func(c *Checker) bool { return time.Since(c.Last) > forgetAfter })
	for _, c := range b.checkers {
		if c.Checks < regularAfter {
			continue
		}
		checked = checked || c.gap > 0 && c.gap < 3*b.every && time.Since(c.Last) < b.every+c.gap/2
		if time.Since(c.answered) > surveyEvery {
			c.probe = len(b.probes)
		}
		first, from := c.probe, c.From
		if time.Since(c.surveyed) > surveyEvery { // A weaker probe must not hide that a better one has just begun to fail.
			first, c.surveyed = 0, time.Now()
		}
		for i := first; i < min(c.probe+1, len(b.probes)); i++ {
			b.loss.Sent(lossName(from))
			probing.Go(func() {
				if b.probes[i](ctx, from, b.every) {
					b.answered(c, i)
				}
			})
		}
	}
	return checked
}

func (b *balancer) answered(c *Checker, probe int) {
	b.mu.Lock()
	c.probe, c.answered = min(c.probe, probe), time.Now()
	b.loss.Answered(lossName(c.From))
	b.mu.Unlock()
	b.reached()
}

func lossName(host netip.AddrPort) string { return "the load balancer " + host.Addr().String() }
