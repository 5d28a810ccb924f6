package cluster

import (
	"maps"
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/notify"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/lifecycle"
	"example.org/classicha.git/heartbeatd/cluster/model"
)

// This file reads what people are told in the simulation, as one of them would: what was said last must be true at the
// end, and nobody says what another has just said.

type simAlerts struct {
	dead map[string]bool     // people believe that it is
	know map[simRun]bool     // who knows of which death, and has to tell people when it is over
	runs map[string]string   // where they believe a group to run
	saw  map[string][]simRun // who knows that they were told so
	last map[string]simTold

	parted bool // there was a cut
}

// simRun is a run of the daemon on a node, and another node that died.
type simRun struct {
	node, boot int
	dead       string
}

// opposite is the alert that may be sent again after the one in the key.
var opposite = map[model.AlertEvent]model.AlertEvent{model.AlertNodeDead: model.AlertNodeBack, model.AlertNodeBack: model.AlertNodeDead, model.AlertSplit: model.AlertNodeDead, model.AlertMoved: model.AlertMoved}

type simTold struct {
	by int
	at time.Duration
}

// knows: n has seen a node die, or was told so by an earlier run of its own or by another node.
func (s *simAlerts) knows(n *simNode, dead string) {
	if s.know == nil {
		s.know = map[simRun]bool{}
	}
	s.know[simRun{n.i, n.boot, dead}] = true
}

// learns notes what n has learned from the hbd_told messages of other nodes. While its own alert for a death waits, it
// does not know that the operator has been told.
func (s *simAlerts) learns(n *simNode) {
	k := n.core.alerts.Knowledge()
	for _, o := range n.w.nodes {
		if k.SawToldDeath(o.i) || n.w.lossy && o != n && k.OnlyToldDeath(o.i) {
			s.knows(n, o.name)
		}
		if k.WaitsWithDeath(o.i) {
			delete(s.know, simRun{n.i, n.boot, o.name})
		}
	}
	for group, on := range s.runs {
		if run := (simRun{node: n.i, boot: n.boot}); k.ToldMove(group, on) && !slices.Contains(s.saw[group], run) {
			s.saw[group] = append(s.saw[group], run)
		}
	}
}

// known: somebody still runs who knows of that death. Who was reset meanwhile does not.
func (w *simWorld) known(dead string) bool {
	return slices.ContainsFunc(w.nodes, func(n *simNode) bool { return n.core != nil && w.alerts.know[simRun{n.i, n.boot, dead}] })
}

func (w *simWorld) heardAlert(n *simNode, a Alert) {
	s := &w.alerts
	if !w.base.Alerts { // every node tells all it notices
		return
	}
	if s.last == nil {
		*s = simAlerts{parted: s.parted, know: s.know, dead: map[string]bool{}, runs: map[string]string{}, saw: map[string][]simRun{}, last: map[string]simTold{}}
	}
	w.note("%s: TELLS %s %s", n.name, a.Event, a.Reason)
	s.dead[n.name] = false // it speaks
	switch a.Event {
	case model.AlertNodeDead:
		s.dead[a.Node] = true
		for _, o := range w.nodes {
			// Where packets get lost, the word may end with the node that would send it again. None is sent for who seems dead.
			p := n.core.roster.ByName[o.name]
			hears := !w.lossy && o.core != nil && o.core.life.Joined && (p == nil || p.Alive())
			if o == n || hears && o.name != a.Node && (w.side == nil || w.side[o.i] == w.side[n.i]) {
				s.knows(o, a.Node)
			}
		}
		s.nothingOn(a.Node)
	case model.AlertResetDone: // it may have taken groups since its death was told, from a node that lived and has them still
		s.nothingOn(a.Node)
		return
	case model.AlertNodeBack:
		s.dead[a.Node] = false
	case model.AlertSplit:
		clear(s.dead)
	case model.AlertMoved:
		s.runs[a.Group], s.saw[a.Group] = a.To, []simRun{{node: n.i, boot: n.boot}}
	default:
		return
	}
	key := string(a.Event) + " " + a.Node + a.Group
	if was, ok := s.last[key]; ok && was.by != n.i && w.Now()-was.at < notify.Turn && w.promisesOneAlert(n, w.nodes[was.by]) {
		w.fail("A1: %s tells %s, and %s did so %s before", n.name, key, w.nodes[was.by].name, w.Now()-was.at)
	}
	s.last[key] = simTold{n.i, w.Now()}
	delete(s.last, string(opposite[a.Event])+" "+a.Node+a.Group) // it may come again
}

// nothingOn: a node runs nothing any more. Who takes its groups tells, unless it is the one that dies next.
func (s *simAlerts) nothingOn(node string) {
	maps.DeleteFunc(s.runs, func(_, on string) bool { return on == node })
}

// promisesOneAlert reports whether the condition of A1 holds for two senders: lately no message was lost, and no daemon
// was paused, started or stopped.
func (w *simWorld) promisesOneAlert(a, b *simNode) bool {
	stops := func(n *simNode) bool {
		return n.core == nil || n.core.life.Exiting || n.core.life.Phase != lifecycle.Running
	}
	if w.lossy || stops(a) || stops(b) {
		return false
	}
	disturbed := w.trouble
	for _, n := range w.nodes {
		disturbed = max(disturbed, n.silent, slices.Max(n.apart))
	}
	return w.Now()-disturbed > 2*w.base.Deadtime+notify.Turn
}

// mayMissCorrection reports whether an outdated alert may stay uncorrected. The argument says whether a daemon that
// knows of the alert still runs.
func (w *simWorld) mayMissCorrection(remembered bool) bool {
	return w.except(exceptions{partitionOfThreeNodes: w.alerts.parted && len(w.nodes) > 2, alertForgotten: !remembered})
}

func (w *simWorld) checkAlerts() {
	for node, dead := range w.alerts.dead {
		if dead && !w.mayMissCorrection(w.known(node)) {
			w.fail("A2: people believe %s to be dead at the end", node)
		}
	}
	for g, group := range w.base.Groups {
		believed, on := w.alerts.runs[group.Key], ""
		for _, n := range w.nodes {
			if n.active[g] {
				on = n.name
			}
		}
		saw := slices.ContainsFunc(w.alerts.saw[group.Key], func(r simRun) bool { return w.nodes[r.node].core != nil && w.nodes[r.node].boot == r.boot })
		wrong := on != "" && believed != "" && believed != on
		if wrong && !w.mayMissCorrection(saw) && !w.except(exceptions{failedStop: w.stuck[g], leftToOperator: w.byHandStopped[g]}) {
			w.fail("A3: people believe group %d to run on %s at the end, it runs on %s", g, believed, on)
		}
	}
}
