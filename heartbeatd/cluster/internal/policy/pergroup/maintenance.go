package pergroup

import (
	"example.org/classicha.git/heartbeatd/cluster/internal/policy"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/roster"
	"example.org/classicha.git/heartbeatd/cluster/model"
)

func (k *Policy) BeginMaintenance() {
	for i := range k.placed {
		if k.placed[i].claim != 0 {
			k.dropClaim(&k.placed[i])
		}
	}
	if k.state != policy.Init {
		k.report("") // This frees the groups that the peers have granted to this node.
	}
}

func (k *Policy) HoldRunning() {
	for i := range k.placed {
		k.placed[i].held = k.groups.Here[i].State.Runs()
		k.placed[i].took = k.placed[i].held
	}
}

// LeaveAlone helps a third node to fence p. Otherwise the end of maintenance mode comes back to it.
func (k *Policy) LeaveAlone(p *roster.Peer) {
	if k.pair() == nil && k.cfg.Fencing && !p.Unmanaged() && !k.failover.Awaits(p) {
		k.AwaitFence(p)
	}
}

// EndMaintenance starts again what runs here, and claims the rest first: another node may have taken it.
func (k *Policy) EndMaintenance() {
	for i := range k.placed {
		g := &k.placed[i]
		switch s := k.groups.Here[i].State; {
		case !g.heldAtRest() || s == model.GroupStuck || k.groups.Here[i].Interrupted:
		case s == model.GroupRunning:
			k.acquire(i)
		default:
			g.held, g.took, g.offered, g.offerAt = false, false, k.roster.Self, k.clock.Now
		}
	}
	k.report("")
	k.soon()
}

// refuses reports whether maintenance mode forbids a switchover, and logs it.
func (k *Policy) refuses() bool {
	if k.life.InMaintenance() {
		k.log.Warnf("%s: it neither releases nor takes over groups; run \"hb maint off\" to end maintenance mode", k.roster.MaintenanceText(k.roster.Self))
	}
	return k.life.InMaintenance()
}
