package evidence

import (
	"cmp"
	"context"
	"hash/crc32"
	"net/netip"
	"path"
	"slices"
	"sync/atomic"
	"time"

	"example.org/classicha.git/heartbeatd/catalog"
	"example.org/classicha.git/heartbeatd/catalog/services"
	"example.org/classicha.git/heartbeatd/network/sockets"
	"example.org/classicha.git/heartbeatd/node/resource"
	"example.org/classicha.git/heartbeatd/status/proof"
	"example.org/classicha.git/internal/proc"
)

const (
	systemdLimit = 10 * time.Second
	// A container's ports belong to its engine, or only to rules of the firewall.
	engineClients = "docker|docker-compose|podman|podman-compose|conmon|systemd-nspawn"
	portHolders   = "docker-proxy|conmon"
	nfsPort       = 2049
)

// owners says which sockets belong to a group.
type owners struct {
	hostTCP  []string         // These are the inodes of all TCP listeners at the time of the search.
	pids     map[string][]int // by inode
	ports    []uint16         // The kernel serves these for the group.
	complete bool
}

// ownerCache saves the search for processes until a listener appears or goes.
type ownerCache struct{ atomic.Pointer[owners] }

func (h *Host) listeners(ctx context.Context, group int) proof.Listeners {
	all, vips := sockets.Listening(), h.plan.Groups[group].VIPs
	var hostTCP []string
	for _, s := range all {
		if !s.UDP {
			hostTCP = append(hostTCP, s.Inode)
		}
	}
	if o := h.owners[group].Load(); o != nil && slices.Equal(o.hostTCP, hostTCP) {
		if found := o.pick(all, vips); !slices.ContainsFunc(vips, func(vip netip.Addr) bool { return !found.Serve(vip) }) {
			return found
		}
	}
	ctx, cancel := context.WithTimeout(ctx, systemdLimit)
	defer cancel()
	programs := slices.DeleteFunc(slices.Clone(h.groups[group].Resources), func(r resource.Resource) bool {
		return !r.Spec().RunsProgram() || slices.Contains([]string{".timer", ".path"}, path.Ext(r.Script)) // Their jobs come and go.
	})
	o := &owners{hostTCP: hostTCP, pids: map[string][]int{}, complete: len(programs) > 0}
	for _, r := range programs {
		units, err := h.unitsOf(ctx, r)
		if err != nil {
			return proof.Listeners{Error: "systemd does not answer"}
		}
		o.add(r.Spec(), units)
	}
	h.owners[group].Store(o)
	return o.pick(all, vips)
}

// add finds the sockets of one resource.
func (o *owners) add(s catalog.Spec, units []string) {
	var pids []int
	switch row := services.Find(cmp.Or(s.StockUnit, s.Name)); {
	case row != nil && row.Name == "nfs": // The ports of its helpers are random, and version 4 does not use them.
		o.ports = append(o.ports, nfsPort)
	case s.Name == catalog.Compose, len(units) > 0 && len(resource.Processes(engineClients, units)) > 0:
		pids, o.complete = resource.Processes(portHolders, nil), false
	case len(units) > 0:
		pids = resource.Processes(".*", units)
	case row != nil && row.Process != "":
		pids = resource.Processes(row.Process, nil)
	}
	o.complete = o.complete && len(pids) > 0
	for _, pid := range pids {
		inodes, _ := sockets.Inodes(pid) // The process may have ended.
		for inode := range inodes {
			o.pids[inode] = append(o.pids[inode], pid)
		}
	}
}

// pick returns the sockets of the group. If some of its processes are unknown, any that is bound to a virtual IP counts.
func (o *owners) pick(all []sockets.Listener, vips []netip.Addr) proof.Listeners {
	found := proof.Listeners{Complete: o.complete}
	for _, s := range all {
		pids := o.pids[s.Inode]
		if len(pids) > 0 || slices.Contains(o.ports, s.At.Port()) || !o.complete && slices.Contains(vips, s.At.Addr()) {
			stopped := len(pids) > 0 && !slices.ContainsFunc(pids, func(pid int) bool {
				state, _ := proc.Stat(pid)
				return state != "T"
			})
			if !s.UDP {
				found.Stamp += crc32.ChecksumIEEE([]byte(s.Inode))
			}
			found.List = append(found.List, proof.Listener{At: s.At, UDP: s.UDP, Queue: s.Queue, Stopped: stopped})
		}
	}
	return found
}

// taken reports whether a program outside the group has a port of the group on this standby.
func (h *Host) taken(ctx context.Context, t proof.Target) bool {
	occupies := func(at netip.AddrPort, udp bool) bool {
		return !udp && at.Addr().IsUnspecified() && at.Port() == t.Port.Port()
	}
	if !slices.ContainsFunc(sockets.Listening(), func(s sockets.Listener) bool { return occupies(s.At, s.UDP) }) {
		return false
	}
	own := h.listeners(ctx, t.Group) // A service may run on all nodes, or belong to another group too.
	return own.Error == "" && !slices.ContainsFunc(own.List, func(s proof.Listener) bool { return occupies(s.At, s.UDP) })
}
