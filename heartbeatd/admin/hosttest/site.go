package hosttest

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/admin/host"
)

// This file implements host.Site and host.Joining.

func (h *twin) Surroundings() host.Surroundings {
	s := host.Surroundings{Systemd: true, Gateways: h.Gateways}
	for _, name := range sortedKeys(h.Links) {
		if link := (host.Interface{Name: name, Addresses: h.Links[name]}); strings.HasPrefix(name, "wg") {
			s.Tunnels = append(s.Tunnels, link)
		} else {
			s.Interfaces = append(s.Interfaces, link)
		}
	}
	return s
}

func (h *twin) LookUp(_ context.Context, name string) (list []netip.Addr) {
	if n := h.Nodes[name]; n != nil {
		for _, p := range n.Links["eth0"] {
			list = append(list, p.Addr())
		}
	}
	return list
}

func (h *twin) BlankDisks(context.Context) []string {
	return slices.DeleteFunc(sortedKeys(h.Disks), func(name string) bool { return h.disk(name).Dirty })
}

func (h *twin) HeartbeatRuns() bool { return h.Daemon != nil }

func (h *twin) Exists(path string) bool {
	_, exists := h.Files[path]
	return exists
}

func (h *twin) SameFile(a, b string) bool { return a == b && h.Exists(a) }

func (h *twin) PlaceConfig(ctx context.Context, _ string, set host.Set) error {
	return h.do(ctx, "PlaceConfig", func() error {
		for _, f := range set {
			h.Files[f.Path] = string(f.Data)
		}
		return nil
	})
}

// JoinCluster also checks that the links of both nodes are on common networks.
func (h *twin) JoinCluster(ctx context.Context, peer string, _ time.Duration, _ int) error {
	return h.do(ctx, "JoinCluster", func() error {
		if err := h.systemctl(host.Start, heartbeatUnit); err != nil {
			return err
		}
		if p := h.Nodes[peer]; p.Daemon == nil || !slices.Contains(p.Daemon.conf.HA.Nodes, h.Name) || !slices.Equal(h.heartbeatNetworks(), p.heartbeatNetworks()) {
			h.StopDaemon()
			return fmt.Errorf("%s: heartbeats do not pass to and from %s", h.Name, peer)
		}
		return h.systemctl(host.Enable, heartbeatUnit)
	})
}

func (n *Node) heartbeatNetworks() (list []string) {
	for _, m := range n.Daemon.conf.HA.Media {
		for _, p := range n.Links[m.Link] {
			list = append(list, p.Masked().String())
		}
	}
	return slices.Compact(slices.Sorted(slices.Values(list)))
}

func (h *twin) Accounts(ctx context.Context, database string) (map[string]int, error) {
	return get(ctx, h, "Accounts", func() (map[string]int, error) { return host.ParseAccounts(h.Files["/etc/"+database]), nil })
}
