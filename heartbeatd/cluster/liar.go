package cluster

import "time"

// This file is about a STONITH device that lies: it says OK, and then the node goes on in the same run. What was taken
// over in the meantime ran twice, which nobody could know; what was not begun is not started any more.

// inFlight is how long packets may still come in that a node sent before its reset.
const inFlight = time.Second

// outlived judges a status of a run that was reset. False: the status was on its way by then, or somebody may be repeating
// an old one, and it says nothing.
func (f *fenceControl) outlived(p *peer) bool {
	n := f.n
	if !p.fencedHere() || n.mutated(believeDevices) {
		return true
	}
	if !p.fencing.heardAt.After(p.fencing.fencedAt) {
		p.fencing.heardAt = n.now
	}
	// Delayed or replayed heartbeats arrive in one burst, whereas a running node goes on sending.
	if n.now.Sub(p.fencing.fencedAt) < inFlight || n.now.Sub(p.fencing.heardAt) < n.cfg.Keepalive/2 || !p.Proved() {
		return false
	}
	n.log(Crit, "the fence device reported that node %s was fenced, but the node is still running: the device is unreliable and is tried last from now on", p.name)
	n.do(ResetLied{Node: p.name})
	n.alert(Alert{Event: AlertResetFailed, Node: p.name, Reason: p.name + " is still running although the fence device reported success: check the device"})
	n.policy.notReset(p)
	return true
}

// ResetLied tells that a node lives although its last Fence ended with OK.
type ResetLied struct{ Node string }

func (ResetLied) action() {}

// takeover is the last one of a dead node's groups.
type takeover struct {
	job       *job
	took      Class
	cancelled bool
}

// notReset takes back a take-over that has not begun. One that has is settled as after a partition.
func (c *classic) notReset(p *peer) {
	t := c.takeover
	if t == nil || !c.n.jobs.waits(t.job) {
		return
	}
	c.n.log(Warn, "the groups that %s holds are not taken over", p.name)
	t.cancelled, t.job.groups = true, nil
	c.becomeFree(t.took)
}

// waits: its turn has not come.
func (j *jobs) waits(one *job) bool {
	for _, q := range j.queue {
		if q == one {
			return true
		}
	}
	return false
}
