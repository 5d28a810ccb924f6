package media

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/network/resolve"
)

// resolveTimeout bounds the wait for a name that has never been looked up.
const resolveTimeout = 5 * time.Second

// resolved is a host of ha.cf with the addresses that it had when its medium was opened.
type resolved struct {
	names         *resolve.Cache
	network, host string
	addrs         []netip.Addr
}

// lookUp finds all addresses of a host. After an error the result has none, but can still be watched.
func (s Spec) lookUp(host string, six bool) (r resolved, err error) {
	r = resolved{names: s.names, network: "ip4", host: host}
	if six {
		r.network = "ip6"
	}
	if a, err := netip.ParseAddr(host); err == nil && a.Unmap().Is6() != six {
		return r, fmt.Errorf("%s is not an %s address", host, r.network)
	}
	ctx, cancel := context.WithTimeout(context.Background(), resolveTimeout)
	defer cancel()
	r.addrs, err = r.names.Lookup(ctx, r.network, host)
	return r, err
}

// unchanged returns a lost if the host has other addresses now. It never waits for a name server.
func (r resolved) unchanged() error {
	if now := r.names.Known(r.network, r.host); !slices.Equal(now, r.addrs) {
		return lost(fmt.Sprintf("the addresses of host %s have changed to %v", r.host, now))
	}
	return nil
}
