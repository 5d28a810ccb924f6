package host

import (
	"context"
	"slices"
	"strconv"
	"strings"

	"example.org/classicha.git/heartbeatd/admin/storage"
	"example.org/classicha.git/heartbeatd/catalog/services"
)

// Units controls the services of a host, beside the cluster.
type Units interface {
	// Systemctl does nothing without units.
	Systemctl(ctx context.Context, action UnitAction, units ...string) error
	// UninstallUnits undoes InstallUnits. It stops the units, but not those that only have a drop-in.
	UninstallUnits(ctx context.Context, files []storage.UnitFile) error
	// RunResource calls the script of a target with "start" or "stop".
	RunResource(ctx context.Context, t storage.Target, action string) error
	// PrepareService does what services.Layout describes in PrepareText.
	PrepareService(ctx context.Context, word string) error
	// Guard writes or removes mount guards. It skips a unit that the host lacks, and a host without systemd.
	Guard(ctx context.Context, guards []storage.Guard) error
	// Unguarded reports whether Guard would change anything.
	Unguarded(ctx context.Context, guards []storage.Guard) (bool, error)
}

// UnitAction is what Systemctl does.
type UnitAction string

// These are the actions. Enable and Disable are on disk when they return.
const (
	Enable        UnitAction = "enable"
	Disable       UnitAction = "disable"
	Start         UnitAction = "start"
	StartAndWatch UnitAction = "start_and_watch" // It starts the units in their order, and fails unless they still run a moment later.
	Stop          UnitAction = "stop"
	BeginStart    UnitAction = "begin_start" // It does not wait.
	BeginStop     UnitAction = "begin_stop"
	TryRestart    UnitAction = "try_restart"
	Reread        UnitAction = "reread" // It takes the paths of edited files, and does nothing without systemd.
)

func (m *machine) Systemctl(ctx context.Context, action UnitAction, units ...string) error {
	if len(units) == 0 {
		return nil
	}
	return m.change(ctx, "units."+string(action), units...)
}

func (m *machine) RunResource(ctx context.Context, t storage.Target, action string) error {
	return m.change(ctx, "units.run_script", append(slices.Clone(t.Script), action)...)
}

func (m *machine) PrepareService(ctx context.Context, word string) error {
	return m.change(ctx, "units.prepare_service", word)
}

func guardCalls(guards []storage.Guard) (c calls) {
	for _, g := range guards {
		c.add("guard", append([]string{services.GuardName, strconv.FormatBool(g.UntilReboot), g.Unit, strings.Join(storage.Templates(g.Unit), " ")}, g.Mounts...)...)
	}
	return c
}

func (m *machine) Guard(ctx context.Context, guards []storage.Guard) error {
	return m.change(ctx, "units.each", guardCalls(guards)...)
}

func (m *machine) Unguarded(ctx context.Context, guards []storage.Guard) (bool, error) {
	out, err := m.read(ctx, "units.preview", guardCalls(guards)...)
	return strings.Contains(out, "changed\n"), err
}
