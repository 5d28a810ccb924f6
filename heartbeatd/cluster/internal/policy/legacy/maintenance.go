package legacy

import (
	"slices"

	"example.org/classicha.git/heartbeatd/cluster/internal/mutation"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/roster"
	"example.org/classicha.git/heartbeatd/cluster/model"
)

func (l *Policy) BeginMaintenance() { clear(l.asking) }

// LeaveAlone starts the groups that prefer this node, except those that p may have left running in maintenance mode.
func (l *Policy) LeaveAlone(p *roster.Peer) {
	for _, g := range l.cfg.GroupsOf(l.cfg.Node) {
		if !l.roster.MayRunOn(p, g) {
			l.start(g)
		}
	}
}

// EndMaintenance also resolves a partition that has ended meanwhile. A peer that has not noticed it requests nothing.
func (l *Policy) EndMaintenance() {
	stay := l.groups.Running()
	if p := l.other; l.parted && p.Stays() && !l.cfg.Mutated(mutation.ForgetReturn) {
		twice := slices.DeleteFunc(l.groupsLostTo(p), func(g int) bool { return l.groups.Here[g].State == model.GroupStopped || !l.roster.MayRunOn(p, g) })
		if len(twice) > 0 {
			l.giveWay(p, twice)
		}
		stay = slices.DeleteFunc(stay, func(g int) bool { return slices.Contains(twice, g) })
	}
	l.parted = false
	l.gate.Start(stay, false, func([]int) {})
	if l.other != nil && l.other.ShutDown() {
		l.takeAll()
	} else if l.other == nil || l.other.Status != model.StatusDead {
		for _, g := range l.cfg.GroupsOf(l.cfg.Node) {
			l.askFor(g)
		}
	}
}
