package cluster

import (
	"time"

	"example.org/classicha.git/heartbeatd/cluster/internal/mutation"
	"example.org/classicha.git/heartbeatd/cluster/model"
)

// rareScenes stage what the random faults bring about only once in many thousand seeds. Each has two nodes, of which home
// is the preferred node of all groups, and begins before they are powered on.
var rareScenes = map[mutation.Rule]func(w *simWorld, home, other *simNode){
	mutation.ForgetReturn: func(w *simWorld, _, other *simNode) {
		w.base.AutoFailback, w.commands = model.FailbackLegacy, true
		w.After(20*time.Second, func() { w.cut(other, true, true, false, 15*time.Second) })
		w.After(34990*time.Millisecond, func() { // The maintenance ends before home hears of it.
			lasts := w.base.Keepalive * 5 / 4
			w.cut(other, true, false, true, lasts)
			other.event(Maintain{On: true})
			w.After(lasts+time.Millisecond, other.endMaintenance)
		})
	},
	mutation.ReturnUnheard: func(w *simWorld, home, other *simNode) {
		w.base.AutoFailback, w.base.FailbackDelay = model.FailbackOn, 15*time.Second
		w.After(10*time.Second, func() { home.crash(10 * time.Second) })
		w.After(30*time.Second, func() { other.pause(20 * time.Second) })
		w.After(31*time.Second, func() { home.crash(5 * time.Second) })
	},
}

// playScene returns the first violation in the scene for a rule, with the mutation m.
func playScene(rule, m mutation.Rule) error {
	for seed := uint64(1); ; seed++ {
		w := newSimWorld(seed, m, false)
		if w.draw(); len(w.nodes) != 2 || w.base.Fencing || w.base.Ipfail || w.services != nil {
			continue
		}
		for g := range w.base.Groups {
			w.base.Groups[g].Home = w.nodes[0].name
		}
		w.slow, w.chaos, w.heldBack, w.base.WaitForPeer = 0, time.Minute, true, 0
		w.course = fullRun
		rareScenes[rule](w, w.nodes[0], w.nodes[1])
		for _, n := range w.nodes {
			n.powerOn()
		}
		w.RunUntil(w.chaos)
		w.heal()
		w.rest(3 * time.Minute)
		return w.firstError()
	}
}
