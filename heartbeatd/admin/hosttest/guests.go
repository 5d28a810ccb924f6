package hosttest

import (
	"context"
	"fmt"
	"maps"

	"example.org/classicha.git/heartbeatd/admin/host"
	"example.org/classicha.git/heartbeatd/admin/storage"
	"example.org/classicha.git/heartbeatd/catalog"
	"example.org/classicha.git/heartbeatd/node/resource/systemd"
	"example.org/classicha.git/heartbeatd/service/vm"
)

// This file implements host.Guests. A guest is a unit, whose data is in images for as long as libvirt has its definition.

const images = "/var/lib/libvirt/images"

// GuestUnit returns the name of a guest in Node.Units.
func GuestUnit(name string) string {
	return systemd.UnitName(catalog.VirtualMachine, []string{vm.Dir(name)})
}

// AddGuest defines a guest with autostart on a node, and starts it.
func (w *World) AddGuest(node, name string) {
	for _, n := range w.Nodes {
		n.Units[GuestUnit(name)] = &Unit{DataDir: vm.Dir(name)}
	}
	w.Nodes[node].Dirs[images] = &Data{}
	w.Nodes[node].Units[GuestUnit(name)] = &Unit{DataDir: images, Enabled: true, Running: true}
	w.Settle()
}

// guest returns one that libvirt has, or nil.
func (n *Node) guest(name string) *Unit {
	if u := n.Units[GuestUnit(name)]; u != nil && u.DataDir == images {
		return u
	}
	return nil
}

func (h *twin) HasGuest(ctx context.Context, name string) (known, active bool, err error) {
	u, err := get(ctx, h, "HasGuest", func() (*Unit, error) { return h.guest(name), nil })
	return u != nil, u != nil && u.Running, err
}

func (h *twin) ShutDownGuest(ctx context.Context, name string) error {
	return h.do(ctx, "ShutDownGuest", func() error {
		if u := h.guest(name); u != nil {
			u.Running = false
		}
		return nil
	})
}

func (h *twin) RetireGuest(ctx context.Context, name string) error {
	return h.do(ctx, "RetireGuest", func() error {
		if u := h.guest(name); u != nil {
			*u = Unit{DataDir: vm.Dir(name)}
		}
		return nil
	})
}

func (h *twin) ReinstateGuest(ctx context.Context, name string, autostart bool) error {
	return h.do(ctx, "ReinstateGuest", func() error {
		h.Units[GuestUnit(name)] = &Unit{DataDir: images, Enabled: autostart, Running: true}
		return nil
	})
}

func (h *twin) AdoptGuest(ctx context.Context, name string, resume bool, _ []host.Host) (*host.Adoption, error) {
	return get(ctx, h, "AdoptGuest", func() (*host.Adoption, error) {
		u := h.guest(name)
		if u == nil && !resume {
			return nil, fmt.Errorf("libvirt on %s has no guest %s", h.Name, name)
		}
		var copied map[string]int
		return &host.Adoption{
			Defined: u != nil, Autostart: u != nil && u.Enabled, Files: []string{images},
			Problems: func(context.Context) []vm.Problem { return nil },
			Copy: func(ctx context.Context) error {
				return h.do(ctx, "CopyGuest", func() error {
					target, m := h.dataAt(storage.Scratch)
					copied = h.writesIn([]string{images})
					target.Writes = maps.Clone(copied)
					h.written(h.Node, m)
					return nil
				})
			},
			Unchanged: func(ctx context.Context) error {
				return h.do(ctx, "GuestUnchanged", func() error {
					if copied != nil && !maps.Equal(copied, h.Dirs[images].Writes) {
						return fmt.Errorf("guest %s has run since the copy began", name)
					}
					return nil
				})
			},
		}, nil
	})
}
