package world

import (
	"slices"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
)

// maintain is hb maint, without its retries.
func (h *heart) maintain(on bool) {
	h.m.w.commands = true
	h.event(cluster.Maintain{ID: 1, On: on})
}

// maintained writes hb_maintenance.
func (h *heart) maintained(a cluster.MaintainDone) {
	if a.Changed {
		h.maintenance = a.Holds
		h.maintenance.Maintenance = a.Now
	}
}

func (h *heart) inMaintenance() bool { return h.maintenance.Maintenance.On() }

// heldInMaintenance returns what a new daemon reads from that file. After a boot, the groups are held but do not run.
func (h *heart) heldInMaintenance() model.Saved {
	saved := h.maintenance
	if h.mayRun == nil {
		saved.Groups, saved.Idle = nil, slices.Concat(saved.Idle, saved.Groups)
	}
	return saved
}
