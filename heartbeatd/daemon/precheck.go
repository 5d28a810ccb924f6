package daemon

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"time"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/daemon/internal/links"
	"example.org/classicha.git/heartbeatd/network/resolve"
	"example.org/classicha.git/heartbeatd/node/sysenv"
)

// precheckLookups is how long heartbeat -r waits for all of its lookups together.
const precheckLookups = 2 * time.Second

// precheck is how heartbeat -r reads the configuration before it asks the daemon to reload. The daemon has the addresses of
// its hosts in memory and checks the files again, so a name server that does not answer this command is no error.
func precheck(dir string, names *resolve.Cache) (*config.Config, config.Findings) {
	ctx, cancel := context.WithTimeout(context.Background(), precheckLookups)
	defer cancel()
	env, unanswered := sysenv.Env(dir), false
	env.Interface = nil // The daemon judges interfaces: only it knows which ones were renamed.
	if links.Booting() {
		env.Late = config.LateNetwork
	}
	env.Resolve = func(network, host string) (netip.Addr, error) {
		addrs, err := names.Lookup(ctx, network, host)
		if err == nil {
			return addrs[0], nil
		}
		if dns, ok := errors.AsType[*net.DNSError](err); ok && !dns.IsNotFound {
			unanswered = true
		}
		return netip.Addr{}, fmt.Errorf("%w: %w", config.ErrUnknownHost, err)
	}
	c, found := config.Load(sysenv.Files(dir), env)
	if unanswered {
		env.Late = config.LateDevice
		return config.Load(sysenv.Files(dir), env)
	}
	return c, found
}
