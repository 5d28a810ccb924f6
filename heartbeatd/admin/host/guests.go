package host

import (
	"context"

	"example.org/classicha.git/heartbeatd/admin/storage"
	"example.org/classicha.git/heartbeatd/service/vm"
)

// Guests controls the libvirt guests of a host, beside the cluster.
type Guests interface {
	// HasGuest reports whether libvirt knows a guest, and whether the guest is active.
	HasGuest(ctx context.Context, name string) (known, active bool, err error)
	// ShutDownGuest never destroys the guest.
	ShutDownGuest(ctx context.Context, name string) error
	// RetireGuest shuts a guest down, and removes its definition from libvirt. It keeps a copy.
	RetireGuest(ctx context.Context, name string) error
	// ReinstateGuest undoes both, and starts the guest on its original files.
	ReinstateGuest(ctx context.Context, name string, autostart bool) error
}

// Adoption is the plan to put a guest of the local machine on a mirror.
type Adoption struct {
	Defined, Autostart bool     // libvirt still has the guest, and starts it at boot.
	Files              []string // These are copied.
	Bytes, Memory      int64

	// Problems returns why the guest could not fail over.
	Problems func(context.Context) []vm.Problem
	// Copy fills and verifies the file system on storage.Scratch.
	Copy func(context.Context) error
	// Unchanged fails if the guest has written to its files since Copy began.
	Unchanged func(context.Context) error
}

func (m *machine) libvirt() vm.Node {
	if m.target == "" && m.absent == nil {
		return vm.Local(m.name)
	}
	return vm.Node{Name: m.name, Run: func(ctx context.Context, words ...string) (string, error) {
		return m.read(ctx, "machine.env", words...)
	}}
}

func (m *machine) HasGuest(ctx context.Context, name string) (known, active bool, err error) {
	return m.libvirt().Has(ctx, name)
}

func (m *machine) ShutDownGuest(ctx context.Context, name string) error {
	return m.libvirt().ShutDown(ctx, name)
}

func (m *machine) RetireGuest(ctx context.Context, name string) error {
	return m.libvirt().Retire(ctx, name)
}

func (m *machine) ReinstateGuest(ctx context.Context, name string, autostart bool) error {
	return m.libvirt().Reinstate(ctx, name, autostart)
}

func (l *local) AdoptGuest(ctx context.Context, name string, resume bool, peers []Host) (*Adoption, error) {
	a, err := l.libvirt().Adopt(ctx, name, resume)
	if err != nil {
		return nil, err
	}
	nodes := []vm.Node{l.libvirt()}
	for _, peer := range peers {
		nodes = append(nodes, machineOf(peer).libvirt())
		if err := a.CheckPeer(ctx, nodes[len(nodes)-1]); err != nil {
			return nil, err
		}
	}
	return &Adoption{
		Defined: a.Defined, Autostart: a.Autostart, Files: a.Files(), Bytes: a.Bytes, Memory: a.Memory(),
		Problems: func(ctx context.Context) []vm.Problem {
			list := a.Problems(ctx)
			for _, n := range nodes {
				list = append(list, a.Lacks(ctx, n, 0)...)
			}
			return list
		},
		Copy:      func(ctx context.Context) error { return a.Copy(ctx, storage.Scratch) },
		Unchanged: a.Unchanged,
	}, nil
}
