// Package resolve looks up host names so that a running daemon never depends on
// a name server.
//
// A name is waited for only until it has been resolved once. From then on its
// addresses come from memory. Using a name starts a new lookup in the background
// when the last one is old; a lookup that fails or hangs leaves the addresses as
// they were. Callers should try all addresses of a name.
//
// KeepAcrossExec carries the cache through a restart in place. It uses the
// environment, so it needs no disk space.
package resolve

import (
	"cmp"
	"context"
	"errors"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"
)

const (
	// refreshAfter is how long the result of a lookup is used before the name is looked up again.
	refreshAfter = 30 * time.Second
	// retryAfter replaces refreshAfter for a name that has no address.
	retryAfter = 5 * time.Second
	// lookupTimeout allows the resolver to give up on two name servers and to ask a third.
	lookupTimeout = 20 * time.Second
	// retryWait is how long Lookup waits for a name that has failed before. That is enough for
	// a new line in /etc/hosts, and too short for a peer to declare a restarting node dead.
	retryWait = 200 * time.Millisecond
	// maxAddresses bounds the packets that one name causes.
	maxAddresses = 16
)

// LookupFunc has the signature of net.Resolver.LookupNetIP.
type LookupFunc func(ctx context.Context, network, host string) ([]netip.Addr, error)

// Cache holds the addresses of names. Its methods may be called from any goroutine.
// In all of them network is "ip", "ip4" or "ip6", and host is a name or a literal address.
type Cache struct {
	lookup LookupFunc

	mu      sync.Mutex // guards the fields below and all entries
	entries map[name]*entry
	changed func(encoded string) // called with the lock held; may be nil
}

type name struct{ network, host string }

type entry struct {
	addrs   []netip.Addr  // from the last lookup that succeeded
	err     error         // why there are no addresses; nil until the first lookup has ended
	failure error         // of the last lookup, even if older addresses are known
	started time.Time     // of the last lookup; zero if it was made before the exec
	running chan struct{} // closed when the lookup in progress ends; nil if there is none
}

// Default is the cache of this process. It uses the system's resolver.
var Default = New(func(ctx context.Context, network, host string) ([]netip.Addr, error) {
	return net.DefaultResolver.LookupNetIP(ctx, network, host)
})

// New returns an empty cache.
func New(lookup LookupFunc) *Cache {
	return &Cache{lookup: lookup, entries: map[name]*entry{}}
}

// Known returns the addresses that are known for host now, possibly none. It never waits.
// Call it at every use: that is what keeps the addresses fresh.
func (c *Cache) Known(network, host string) []netip.Addr {
	if addrs, isLiteral := literal(network, host); isLiteral {
		return addrs
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Clone(c.use(name{network, host}, retryAfter).addrs)
}

// Lookup returns at least one address of host, or an error that wraps a *net.DNSError.
// It returns at once if the name has ever been resolved, and waits only briefly for a name
// that has failed before. For a new name it waits until the lookup or ctx ends.
func (c *Cache) Lookup(ctx context.Context, network, host string) ([]netip.Addr, error) {
	if addrs, isLiteral := literal(network, host); isLiteral {
		if len(addrs) == 0 {
			return nil, &net.DNSError{Name: host, Err: "not an " + network + " address", IsNotFound: true}
		}
		return addrs, nil
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	e := c.use(name{network, host}, 0)
	if len(e.addrs) == 0 {
		c.await(ctx, e)
	}
	if len(e.addrs) > 0 {
		return slices.Clone(e.addrs), nil
	}
	if e.err == nil {
		e.err = noAnswer(host)
	}
	return nil, e.err
}

// Failure returns the error of the last lookup of host, or nil. It never waits.
func (c *Cache) Failure(network, host string) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if e := c.entries[name{network, host}]; e != nil {
		return e.failure
	}
	return nil
}

// Problem says why the last lookup of all addresses of host failed, or returns "".
func (c *Cache) Problem(host string) string {
	dns, failed := errors.AsType[*net.DNSError](c.Failure("ip", host))
	switch {
	case !failed:
		return ""
	case dns.IsNotFound:
		return "the name is not known"
	}
	return "no answer from the name server " + cmp.Or(dns.Server, "in /etc/resolv.conf")
}

// await releases the lock while it waits for the lookup in progress.
func (c *Cache) await(ctx context.Context, e *entry) {
	if e.err != nil {
		var cancel context.CancelFunc
		ctx, cancel = context.WithDeadline(ctx, e.started.Add(retryWait))
		defer cancel()
	}
	running := e.running
	c.mu.Unlock()
	defer c.mu.Lock()
	select {
	case <-running:
	case <-ctx.Done():
	}
}

// use returns the entry of a name and starts a lookup if one is due. A name without
// addresses is due retry after its last lookup began. The caller holds the lock.
func (c *Cache) use(n name, retry time.Duration) *entry {
	e := c.entries[n]
	if e == nil {
		e = &entry{}
		c.entries[n] = e
		c.publish()
	}
	due := refreshAfter
	if len(e.addrs) == 0 {
		due = retry
	}
	if e.running == nil && time.Since(e.started) >= due {
		e.started, e.running = time.Now(), make(chan struct{})
		go c.refresh(n, e)
	}
	return e
}

// refresh makes one lookup. Nothing waits for its goroutine, which ends within lookupTimeout.
func (c *Cache) refresh(n name, e *entry) {
	ctx, cancel := context.WithTimeout(context.Background(), lookupTimeout)
	defer cancel()
	found, err := c.lookup(ctx, n.network, n.host)
	var addrs []netip.Addr
	for _, a := range found {
		if a = a.Unmap(); len(addrs) < maxAddresses && !slices.Contains(addrs, a) {
			addrs = append(addrs, a)
		}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	close(e.running)
	e.running, e.failure = nil, nil
	switch {
	case len(addrs) == 0:
		e.err = asDNSError(n.host, err)
		e.failure = e.err
	case !sameSet(addrs, e.addrs): // A name server that rotates its answers changes nothing.
		e.addrs = addrs
		c.publish()
	}
}

func sameSet(a, b []netip.Addr) bool {
	return len(a) == len(b) && !slices.ContainsFunc(a, func(x netip.Addr) bool { return !slices.Contains(b, x) })
}

// literal parses a literal address. One of the wrong family yields no addresses.
func literal(network, host string) (addrs []netip.Addr, isLiteral bool) {
	a, err := netip.ParseAddr(host)
	if err != nil {
		return nil, false
	}
	if a = a.Unmap(); !inFamily(network, a) {
		return nil, true
	}
	return []netip.Addr{a}, true
}

func inFamily(network string, a netip.Addr) bool {
	return network == "ip" || a.Is4() == (network == "ip4")
}

func noAnswer(host string) error {
	return &net.DNSError{Name: host, Err: "no answer from the name server", IsTimeout: true}
}

func asDNSError(host string, err error) error {
	if dns := (*net.DNSError)(nil); errors.As(err, &dns) {
		return err
	}
	return &net.DNSError{Name: host, Err: "no suitable address found", IsNotFound: true, UnwrapErr: err}
}
