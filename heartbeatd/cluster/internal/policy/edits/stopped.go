package edits

import (
	"example.org/classicha.git/heartbeatd/cluster/model"
)

// ApplyStoppedLines stops, parks and resumes groups. It needs no timer of its own, because each heartbeat runs it.
func (ap *Applier) ApplyStoppedLines() {
	var stop []int
	for g := range ap.groups.Here {
		switch h := &ap.groups.Here[g]; {
		case ap.cfg.NoResources:
		case ap.groups.LeftToOperator(g):
			h.Park()
		case h.Parked:
			ap.resumeGroup(g)
		case ap.cfg.Groups[g].Disabled && h.State != model.GroupStuck && !ap.groups.Jobs.Pending(g) && !ap.gate.Refuses():
			ap.log.Infof("stopping group %s, because haext.cf has a stopped line for it", ap.cfg.Groups[g].Label())
			stop = append(stop, g)
		}
	}
	if len(stop) > 0 {
		ap.groups.InBatches(stop, func(groups []int) {
			ap.groups.Enqueue(model.Release, groups, false, func([]int) { ap.policy.StopEnded() })
		})
	}
}

// resumeGroup handles a parked group that is no longer disabled.
func (ap *Applier) resumeGroup(g int) {
	if !ap.life.Joined {
		return // A peer may still have the line.
	}
	if w, _ := ap.policy.Owner(g); w == model.Ours && !ap.groups.Jobs.Pending(g) && !ap.gate.Refuses() {
		ap.groups.Here[g].Defer()
	}
	if !ap.recovery.Owns(g) && (!ap.cfg.FindStrays || ap.strays.Inspect(g)) {
		ap.groups.Here[g].Unpark()
		ap.roster.HeartbeatSoon()
	}
}
