package hosttest

import (
	"context"

	"example.org/classicha.git/heartbeatd/fencing/fencer"
)

// BMC is a fence device of a node's daemon.
type BMC struct {
	fencer.DrillDevice
	Switches string // This node loses its power. The device reports success even if there is none.
}

func (h *twin) DrillDevices(ctx context.Context, _ string) ([]fencer.DrillDevice, error) {
	return get(ctx, h, "DrillDevices", func() (list []fencer.DrillDevice, _ error) {
		for _, bmc := range h.BMCs {
			list = append(list, bmc.DrillDevice)
		}
		return list, nil
	})
}

func (h *twin) Fence(ctx context.Context, _ string) ([]string, error) {
	return get(ctx, h, "Fence", func() ([]string, error) {
		if n := h.Nodes[h.BMCs[0].Switches]; n != nil {
			n.Boots++
			h.PowerCycle(n.Name)
		}
		return []string{h.BMCs[0].Type}, nil
	})
}

func (h *twin) NoteFenceDrill(ctx context.Context, node string, passed bool) error {
	return h.withDaemon(ctx, "NoteFenceDrill", func(*Daemon) error {
		h.Drilled = ""
		if passed {
			h.Drilled = node
		}
		return nil
	})
}
