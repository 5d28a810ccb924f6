package host

import (
	"context"
	"encoding/json"
	"errors"
	"net/netip"
	"strconv"
	"strings"
	"sync"

	"example.org/classicha.git/heartbeatd/admin/linktrial"
)

// Links finds out whether a network can carry heartbeats.
type Links interface {
	// LinkTo returns the interface through which the host reaches a name or an address. It returns "" if there is no
	// route, or if that interface cannot broadcast.
	LinkTo(ctx context.Context, target string) (string, error)
	// PortIsClosed reports whether another host answers that nothing listens on a UDP port. That shows that no firewall
	// is in the way, because most of them send another answer, or none.
	PortIsClosed(ctx context.Context, target netip.AddrPort) (bool, error)
}

// LinkTrial is a host's part of a trial of the heartbeat links.
type LinkTrial struct {
	On   Host
	Plan linktrial.Plan
}

// TryLinks keeps the local part running until the others have ended, so a slow login does not look like a dead link.
func (l *local) TryLinks(ctx context.Context, trials []LinkTrial) ([]linktrial.Result, error) {
	results, errs := make([]linktrial.Result, len(trials)), make([]error, len(trials))
	here, end := context.WithCancel(ctx)
	var local, peers sync.WaitGroup
	for n, t := range trials {
		if m := machineOf(t.On); m != &l.machine {
			peers.Go(func() {
				plan, _ := json.Marshal(t.Plan) // It has only strings and numbers.
				out, err := m.read(ctx, "links.try_links", linktrial.Option, string(plan))
				errs[n] = m.lastJSON(out, err, &results[n])
			})
			continue
		}
		t.Plan.Expected = 0
		local.Go(func() { results[n] = linktrial.Run(here, t.Plan) })
	}
	peers.Wait()
	end()
	local.Wait()
	return results, errors.Join(errs...)
}

func (m *machine) LinkTo(ctx context.Context, target string) (string, error) {
	out, err := m.read(ctx, "links.link_to", target)
	return strings.TrimSpace(out), err
}

func (m *machine) PortIsClosed(ctx context.Context, target netip.AddrPort) (bool, error) {
	out, err := m.read(ctx, "links.port_is_closed", target.Addr().String(), strconv.Itoa(int(target.Port())))
	return err == nil && out != "", err
}
