package cluster

import (
	"time"

	"example.org/classicha.git/heartbeatd/cluster/internal/mutation"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/lifecycle"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/internal/random"
)

// In a quarter of the seeds somebody puts nodes into maintenance, and stops, boots and cuts them in it. Seen from
// outside: such a node starts, stops, asks and resets nothing (M4), and at the end all is as if nothing had been.

// simMaintenance is what a node has on its disk.
type simMaintenance struct {
	model.Maintenance
	left   *model.Saved // what it held
	others []model.LeftRunning
	tries  int
}

func (w *simWorld) maintenance(chaos time.Duration) {
	if w.seed%4 != 1 && w.mutation != mutation.WorkInMaintenance && w.mutation != mutation.WatchInMaintenance {
		return
	}
	dice := random.Source(w.seed) // the other draws of a seed stay as they are
	at := func() time.Duration { return time.Duration(dice.Intn(int(chaos/time.Millisecond))) * time.Millisecond }
	for range 1 + dice.Intn(3) {
		n, stops, boots := w.nodes[dice.Intn(len(w.nodes))], dice.Intn(2) == 0, dice.Intn(4) == 0
		w.After(at(), func() {
			w.note("%s: hb_maint on", n.name)
			w.forgetMoves()
			w.commands = true
			n.event(Maintain{On: true})
		})
		if stops {
			w.After(at(), func() {
				w.forgetMoves()
				n.event(Stop{})
			})
		}
		if boots {
			w.After(at(), func() { n.crash(5 * time.Second) })
		}
		w.After(at(), n.endMaintenance)
	}
}

func (n *simNode) endMaintenance() {
	if n.maint.On() && n.core != nil {
		n.w.note("%s: hb_maint off", n.name)
		n.w.forgetMoves()
		n.event(Maintain{})
	}
}

func (n *simNode) maintained(a MaintainDone) {
	n.w.note("%s: maintenance %+v", n.name, a)
	switch {
	case a.Busy && n.maint.tries < 100:
		n.maint.tries++
		boot := n.boot
		n.w.After(500*time.Millisecond, func() {
			if n.boot == boot && !n.w.heldBack {
				n.event(Maintain{On: true})
			}
		})
	case a.Changed:
		n.maint.Maintenance, n.maint.left = a.Now, &a.Holds
	}
}

// begin gives a new run of the daemon what an earlier one has left. What one tells that executes itself again is newer.
func (m *simMaintenance) begin(n *simNode, saved *model.Saved, again bool) {
	if !m.On() {
		return
	}
	if again && len(saved.Groups) == 0 {
		left := *saved
		m.left = &left
	}
	if again {
		saved.Maintenance = m.Maintenance
		return
	}
	*saved = *m.left
	saved.Maintenance = m.Maintenance
}

// powerOff: nothing runs any more of what was left running.
func (m *simMaintenance) powerOff() {
	if m.left != nil {
		m.left.Idle, m.left.Groups = append(m.left.Idle, m.left.Groups...), nil
	}
}

func (m *simMaintenance) check(n *simNode, does string) {
	mayStop := does == model.Release.String() && (n.inputs.stopRequested || n.w.quorum != nil)
	if m.On() && n.core != nil && !n.w.except(exceptions{shutdownInMaintenance: mayStop && n.core.life.Phase != lifecycle.Running}) {
		n.w.fail("M4: %s is in maintenance: %s", n.name, does)
	}
}
