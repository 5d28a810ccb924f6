// Package synhold makes new TCP connections to the virtual IPs of a group wait during a planned stop or start
// (hold_clients). Their SYNs go unanswered, so the client's kernel repeats them.
//
//	old node:  | SYNs are dropped: the group stops |
//	new node:                                      | SYNs are dropped: the group starts | closed ports stay silent |
//
// The last phase is for a service that listens only some time after its start has ended. No failure of this package
// fails a stop or a start.
package synhold

import (
	"context"
	"net/netip"
	"slices"
	"sync"
	"time"

	"example.org/classicha.git/heartbeatd/catalog"
	"example.org/classicha.git/heartbeatd/catalog/services"
	"example.org/classicha.git/heartbeatd/daemon/internal/addresses"
	"example.org/classicha.git/heartbeatd/node/resource"
	"example.org/classicha.git/internal/pace"
)

const (
	limit      = 10 * time.Second       // The kernel ends a hold after this time.
	kernelWait = 500 * time.Millisecond // The kernel may have to load a module, or be busy with a large rule set.
	loginTime  = 50 * time.Millisecond  // Logins that are under way get this time before a stop.
	readyPoll  = 10 * time.Millisecond
)

// Holder holds the clients of groups. A nil Holder holds none.
type Holder struct {
	IPs  []netip.Addr // Only these virtual IPs are held.
	Logf func(format string, args ...any)
	// Urgent is for a stop that a fault may have caused. It waits neither for the kernel nor for logins.
	Urgent bool

	failure sync.Once
}

// Stop is called before a group stops, and its result afterwards.
func (h *Holder) Stop(ctx context.Context, g resource.Group) (stopped func()) {
	ips := h.addresses(g)
	if len(ips) == 0 {
		return func() {}
	}
	end := h.drop(ctx, attempts, ips)
	if !h.Urgent {
		pace.Sleep(ctx, loginTime)
	}
	return end
}

// Start is called before a group starts, and its result afterwards.
func (h *Holder) Start(ctx context.Context, g resource.Group) (started func(ok bool)) {
	ips := h.addresses(g)
	if len(ips) == 0 {
		return func(bool) {}
	}
	began := time.Now()
	starting, admit := context.WithTimeout(ctx, limit)
	h.drop(starting, attempts, ips)
	refuse := h.drop(ctx, refusals, ips)
	if row := services.Find(lastService(g)); row != nil && row.Name == "postgresql" {
		go func() {
			for pace.Sleep(starting, readyPoll) {
				if postgresReady(postgresSockets, began) {
					admit()
				}
			}
		}()
	}
	return func(ok bool) {
		if admit(); !ok {
			refuse()
		}
	}
}

// addresses returns none for a group without a service, whose clients are served by a program that always runs.
func (h *Holder) addresses(g resource.Group) []netip.Addr {
	if h == nil || lastService(g) == "" {
		return nil
	}
	return slices.DeleteFunc(addresses.Of(g), func(ip netip.Addr) bool { return !slices.Contains(h.IPs, ip) })
}

func lastService(g resource.Group) string {
	for _, r := range slices.Backward(g.Resources) {
		if spec := r.Spec(); spec.Kind == catalog.Service && !services.IsJobTrigger(r.Word) {
			return spec.Name
		}
	}
	return ""
}

// drop applies a filter until ctx ends or end is called.
func (h *Holder) drop(ctx context.Context, f filter, ips []netip.Addr) (end func()) {
	ctx, end = context.WithTimeout(ctx, limit)
	installed := make(chan struct{})
	go func() {
		table, err := f.install(ips, limit)
		close(installed)
		if err != nil {
			h.failure.Do(func() {
				h.Logf("hold_clients has no effect, because it needs the nftables of Linux 5.12 or later: %v", err)
			})
			return
		}
		<-ctx.Done()
		_ = table.CloseLasting()
	}()
	if h.Urgent {
		return end
	}
	select {
	case <-installed:
	case <-time.After(kernelWait):
	}
	return end
}
