package host

import (
	"context"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/fencing/fencer"
	"example.org/classicha.git/heartbeatd/node/ctl"
)

// FenceDevices uses the devices of the local daemon for a drill.
type FenceDevices interface {
	// DrillDevices returns the devices that can cut the power of a peer, with their system IDs.
	DrillDevices(ctx context.Context, node string) ([]fencer.DrillDevice, error)
	// Fence cuts the power of a running peer, and returns the types of the devices that have done so. The daemon
	// restores the power even if the caller is killed.
	Fence(ctx context.Context, node string) (used []string, err error)
}

func (l *local) DrillDevices(ctx context.Context, node string) (list []fencer.DrillDevice, err error) {
	err = ctl.Do(ctx, config.ControlSocket, &list, "fence-drill", "devices", node)
	return list, err
}

func (l *local) Fence(ctx context.Context, node string) (used []string, err error) {
	err = ctl.Do(ctx, config.ControlSocket, &used, "fence-drill", "fence", node)
	return used, err
}

func (m *machine) NoteFenceDrill(ctx context.Context, node string, passed bool) error {
	if passed {
		return m.change(ctx, "daemon.fence_drill", "passed", node)
	}
	return m.change(ctx, "daemon.fence_drill", "failed", node)
}
