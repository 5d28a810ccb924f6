package cluster

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/quorum"
	"example.org/classicha.git/heartbeatd/wire/message"
)

// This file checks H1 to H4 of docs/specs/invariants.md from outside: the simulator knows what runs where.

// activate: a start call begins. H1 and H3 are checked here.
func (w *simWorld) activate(n *simNode, g int) {
	if n.active[g] {
		return
	}
	n.active[g] = true
	for _, o := range w.nodes {
		if o == n {
			continue
		}
		if o.active[g] {
			w.note("group %d active on %s and %s", g, n.name, o.name)
			if !w.excused(n, o) && !w.excusedByPause(n, o, g) {
				w.fail("H1: group %d is started on %s while it is active on %s", g, n.name, o.name)
			}
		}
		if o.crashed[g] && (w.base.Fencing || w.quorum != nil) && !w.except(exceptions{
			fenceDeviceLied: w.quorum == nil && (w.liedAbout[o.i] || w.liedAbout[n.i]), // In the second case, n has had the group all along.
			peerStopsItself: w.quorum != nil && n.lines.Policy != quorum.Freeze,
		}) {
			w.fail("H3: group %d is taken over by %s, but %s was not fenced", g, n.name, o.name)
		}
	}
}

func (w *simWorld) deactivate(n *simNode, g int) {
	n.active[g], n.gone[g], n.watched[g] = false, false, false
}

// excused reports whether two nodes may run the same group. With no_quorum they never may.
func (w *simWorld) excused(a, b *simNode) bool {
	return w.quorum == nil && w.wronglyDeclaredDead(a, b) && w.except(exceptions{
		splitBrainWithoutFencing: !w.base.Fencing,
		fenceDeviceLied:          w.liedAbout[a.i] || w.liedAbout[b.i],
	})
}

// wronglyDeclaredDead reports whether a node has logged the death of a or b while that node was alive.
func (w *simWorld) wronglyDeclaredDead(a, b *simNode) bool {
	for _, n := range w.nodes {
		for _, o := range []*simNode{a, b} {
			if _, ok := w.false_[[2]int{n.i, o.i}]; ok && (n == a || n == b || len(w.nodes) > 2) {
				return true
			}
		}
	}
	return false
}

// heardLog notes which death was declared wrongly, and when such an error ended.
func (w *simWorld) heardLog(n *simNode, text string) {
	for _, o := range w.nodes {
		if o == n || !strings.Contains(text, o.name) {
			continue
		}
		switch text {
		case fmt.Sprintf("node %s: is dead", o.name):
			w.forgetMoves()
			if n.core != nil && n.core.life.Joined { // before, it tells nobody
				w.alerts.knows(n, o.name)
			}
			_, lied := w.lied[[2]int{n.i, o.i}] // the reset may have begun long ago, when there was a cause
			delete(w.lied, [2]int{n.i, o.i})
			if o.alive() {
				w.false_[[2]int{n.i, o.i}] = w.Now()
				w.note("(%s is wrong: %s lives)", n.name, o.name)
				// What n itself went through, a pause or a slow network at its boot, is no excuse.
				recently := w.Now() - 2*w.base.Deadtime - max(w.base.Initdead, model.StartupTime)
				if !w.except(exceptions{
					lossyNetwork:     w.lossy,
					recentOutage:     max(w.trouble, o.silent, n.apart[o.i]) >= recently,
					peerDidNotHearUs: w.quorum != nil && n.silent >= recently,
					fenceDeviceLied:  lied,
					daemonNotRunning: o.core == nil,
				}) {
					w.fail("H1: %s declares %s dead without a cause", n.name, o.name)
				}
			}
		case fmt.Sprintf("Cluster node %s returning after partition.", o.name):
			w.hears(n, o)
			fallthrough
		case fmt.Sprintf("Heartbeat restart on node %s", o.name):
			// Settling takes as long as the scripts take.
			k := [2]int{n.i, o.i}
			w.World.After(60*time.Second, func() {
				if at, ok := w.false_[k]; ok && w.Now()-at >= 60*time.Second {
					delete(w.false_, k)
				}
			})
		}
	}
}

// checkFrame is H4: what is sent is signed, well formed and not too large.
func (w *simWorld) checkFrame(n *simNode, frame []byte) {
	if len(frame) > message.MaxFrame {
		w.fail("H4: %s sends %d bytes", n.name, len(frame))
	}
	if m, _, err := w.reader.parse(frame, w.keys); err != nil || m.Get("src") == "" {
		w.fail("H4: %s sends a bad frame: %v", n.name, err)
	}
}

// maxSends is how many new messages a node has to say in one second at most.
const maxSends = 200

// countSend notices nodes that talk without end: each answers the other's report.
func (w *simWorld) countSend(n *simNode) {
	if s := w.Now().Truncate(time.Second); s != n.second || n.core.transport.LastSent() < n.numbers {
		n.second, n.numbers = s, n.core.transport.LastSent()
	}
	if n.core.transport.LastSent() == n.numbers+maxSends {
		n.numbers = n.core.transport.LastSent()
		w.fail("H4: %s sends %d messages in a second", n.name, maxSends)
	}
}

// checkRest is H2: all is well and quiet.
func (w *simWorld) checkRest() {
	for _, n := range w.nodes {
		if n.core == nil {
			w.fail("H2: %s does not run at the end", n.name)
			continue
		}
		v := n.core.View()
		for _, o := range v.Nodes {
			if o.Status != "active" && o.Status != "ping" {
				w.fail("H2: %s sees %s as %s at the end", n.name, o.Name, o.Status)
			}
		}
		if !v.Stable && !w.except(exceptions{legacyFailback: v.ResState == "legacy"}) {
			w.fail("H2: %s is not stable at the end: %s standby %q", n.name, v.ResState, v.Standby)
		}
	}
	w.perGroup.check()
	w.checkPicture()
	w.checkAlerts()
	for g, gr := range w.base.Groups {
		var on []string
		for _, n := range w.nodes {
			if n.active[g] {
				on = append(on, n.name)
			}
		}
		if len(on) > 1 && !w.stopHasFailed(g) {
			w.fail("H2: group %d runs on %s at the end", g, strings.Join(on, " and "))
		}
		if len(on) == 0 {
			if !w.isHeldUp(g) && !w.except(exceptions{failedStop: w.waitsForPerson(g)}) {
				w.fail("H2: group %d runs nowhere at the end", g)
			}
			continue
		}
		failsBack := w.base.AutoFailback == model.FailbackLegacy || w.base.AutoFailback == model.FailbackOn
		if failsBack && on[0] != gr.Home && !w.isHeldUp(g) && !w.except(exceptions{movedForAReason: w.commands}) {
			w.fail("H2: group %d runs on %s at the end, its home is %s", g, on[0], gr.Home)
		}
	}
}

// isHeldUp reports whether a group may be stopped at the end, or run on another node than its preferred one.
func (w *simWorld) isHeldUp(g int) bool {
	return w.except(exceptions{
		startAlwaysFails: slices.ContainsFunc(w.nodes, func(n *simNode) bool { return w.broken[fmt.Sprint(n.i, "/", g)] }),
		leftToOperator:   w.byHandStopped[g],
	})
}

// stopHasFailed applies the exception for a group whose stop has failed at some time in this run.
func (w *simWorld) stopHasFailed(g int) bool { return w.except(exceptions{failedStop: w.stuck[g]}) }

// waitsForPerson: a stop of the group has failed, and a node shows that. It cannot know that nothing of it runs.
func (w *simWorld) waitsForPerson(g int) bool {
	return w.stuck[g] && slices.ContainsFunc(w.nodes, func(n *simNode) bool {
		return n.core != nil && n.inputs.hasFailed(model.Release, g) && n.core.groups.Here[g].State == model.GroupStuck
	})
}
