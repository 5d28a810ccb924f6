package hosttest

import (
	"context"
	"fmt"
	"net/netip"
	"slices"

	"example.org/classicha.git/heartbeatd/admin/host"
	"example.org/classicha.git/heartbeatd/admin/storage"
)

// This file implements host.Units. The twin has no resource scripts for services.

// These are the units of the cluster's packages. They are not in Node.Units.
const (
	heartbeatUnit = "heartbeat.service"
	drbdUnit      = "drbd.service"
	drbddUnit     = "drbdd.service"
)

func (h *twin) Systemctl(ctx context.Context, action host.UnitAction, units ...string) error {
	if len(units) == 0 {
		return nil
	}
	return h.do(ctx, "Systemctl "+string(action), func() error {
		for _, name := range units {
			if err := h.systemctl(action, name); err != nil {
				return err
			}
		}
		return nil
	})
}

func (n *Node) systemctl(action host.UnitAction, name string) error {
	if action == host.Reread {
		return nil
	}
	if slices.Contains([]string{heartbeatUnit, drbdUnit, drbddUnit}, name) {
		return n.controlCluster(action, name)
	}
	u := n.Units[name]
	if u == nil {
		return fmt.Errorf("%s: there is no unit %s", n.Name, name)
	}
	switch action {
	case host.Enable, host.Disable:
		u.Enabled = action == host.Enable
	case host.Stop, host.BeginStop:
		u.Running = false
	case host.StartAndWatch:
		return n.startUnit(name)
	case host.Start, host.BeginStart:
		_ = n.startUnit(name) // systemd does not notice the failure of a simple service.
	case host.TryRestart, host.Reread:
	}
	return nil
}

func (n *Node) controlCluster(action host.UnitAction, name string) error {
	starts := action == host.Start || action == host.BeginStart || action == host.StartAndWatch
	stops := action == host.Stop || action == host.BeginStop
	switch {
	case action == host.Enable || action == host.Disable:
		n.Disabled[name] = action == host.Disable
	case name == heartbeatUnit && starts && n.Daemon == nil:
		return n.Load()
	case name == heartbeatUnit && stops:
		n.StopDaemon()
	case name == drbdUnit && starts:
		n.startMirrors()
	case name != heartbeatUnit && stops:
		for resource := range n.Mirrors {
			if err := n.takeDown(resource); err != nil {
				return err
			}
		}
	}
	return nil
}

func (h *twin) RunResource(ctx context.Context, t storage.Target, _ string) error {
	return h.do(ctx, "RunResource", func() error {
		for _, arg := range t.Script {
			if address, err := netip.ParsePrefix(arg); err == nil {
				h.Links["eth0"] = append(slices.DeleteFunc(h.Links["eth0"], func(p netip.Prefix) bool { return p == address }), address)
				return nil
			}
		}
		return fmt.Errorf("%s: there is no script %s", h.Name, t.Script)
	})
}

func (h *twin) PrepareService(ctx context.Context, _ string) error {
	return h.do(ctx, "PrepareService", func() error { return nil })
}

// guarded returns a unit as a guard would leave it.
func (n *Node) guarded(u Unit, g storage.Guard) Unit {
	set := func(old []string) []string {
		if len(g.Mounts) == 0 && slices.ContainsFunc(old, func(dir string) bool { return n.Mounts[dir] != "" || n.Dirs[dir] != nil && n.Dirs[dir].Stale }) {
			return old
		}
		return slices.Clone(g.Mounts)
	}
	if g.UntilReboot {
		u.Paused = set(u.Paused)
	} else {
		u.Guard, u.Paused = set(u.Guard), nil
	}
	return u
}

func (h *twin) Guard(ctx context.Context, guards []storage.Guard) error {
	return h.do(ctx, "Guard", func() error {
		for _, g := range guards {
			if u := h.Units[g.Unit]; u != nil {
				*u = h.guarded(*u, g)
			}
		}
		return nil
	})
}

func (h *twin) Unguarded(ctx context.Context, guards []storage.Guard) (bool, error) {
	return get(ctx, h, "Unguarded", func() (bool, error) {
		return slices.ContainsFunc(guards, func(g storage.Guard) bool {
			u := h.Units[g.Unit]
			return u != nil && !slices.Equal(u.Guard, h.guarded(*u, g).Guard)
		}), nil
	})
}
