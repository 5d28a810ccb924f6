package cluster

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/internal/mutation"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/monitor"
)

// In a fifth of the seeds the groups have services with monitors: they crash, hang, are broken on one node or on all,
// and machines stand still. Seen from outside, by the world's own knowledge:
//
//	M1 monitors move a group once to each other node at most, until somebody or a new start forgets why
//	M2 what is well is neither started again nor moved
//	M3 what is broken everywhere ends in one place, and is tried there
//	M4 a service is started again only where its group runs, and by one job at a time; nobody asks during a job
//	M5 no group is given up for a service while there is nobody to take it

// sickness of a service on a node.
type sickness uint8

const (
	healthy sickness = iota
	crashed          // a start helps
	broken           // nothing helps, until then
)

// services is what the world knows of them; nil in seeds without.
type simServices struct {
	sick    map[[2]int]sickness // of node and group
	wasSick map[[2]int]bool     // since the group was started there, or the service was
	asked   map[[2]int]int      // questions under way
	stands  map[int]time.Duration
	moves   map[int]int // of each group by monitors
	leaving map[int]int // groups that are to leave a node, until they do
	ends    time.Duration
}

func (w *simWorld) withServices() bool {
	switch w.mutation {
	case mutation.MoveForEver, mutation.BlameTheService, mutation.WatchWhatMoves, mutation.RestartUnasked, mutation.LeaveAnyway, mutation.WatchInMaintenance:
		return true
	}
	return w.seed%5 == 2
}

// drawServices gives each group a second resource with a monitor.
func (w *simWorld) drawServices() {
	if !w.withServices() {
		return
	}
	w.services = &simServices{sick: map[[2]int]sickness{}, wasSick: map[[2]int]bool{}, asked: map[[2]int]int{}, stands: map[int]time.Duration{}, moves: map[int]int{}, leaving: map[int]int{}}
	r := monitor.Rule{Interval: w.Between(time.Second, 4*time.Second), Timeout: w.Between(time.Second, 3*time.Second), Fall: 1 + w.Intn(3),
		Grace: w.Between(0, 4*time.Second), Restarts: w.Intn(3), Within: time.Hour}
	if w.Chance(0.2) && w.mutation == mutation.None {
		r.Action = monitor.Action(w.Intn(3))
	}
	for g := range w.base.Groups {
		gr := &w.base.Groups[g]
		gr.Resources = append(gr.Resources, fmt.Sprintf("Service::%c", 'a'+g))
		w.base.Monitors = append(w.base.Monitors, model.Monitor{Group: g, Resource: 1, Rule: r, OwnCheck: w.seed%2 == 1})
	}
}

// services fall ill during the faults.
func (w *simWorld) fallIll(chaos time.Duration) {
	if w.services == nil {
		return
	}
	for range 1 + w.Intn(5) {
		w.After(w.Between(0, chaos), func() {
			n, g := w.Intn(len(w.nodes)), w.Intn(len(w.base.Groups))
			switch w.Intn(6) {
			case 0, 1:
				w.fallsIll(n, g, crashed)
			case 2, 3:
				w.fallsIll(n, g, broken)
				w.After(w.Between(time.Second, 40*time.Second), func() { w.services.sick[[2]int{n, g}] = healthy })
			case 4: // everywhere, for good
				for i := range w.nodes {
					w.fallsIll(i, g, broken)
				}
			case 5: // its disk does not answer: nothing that it is asked is in time
				w.note("%s: everything on it is slow", w.nodes[n].name)
				w.services.stands[n] = w.Now() + w.Between(time.Second, 30*time.Second)
			}
		})
	}
	if w.Chance(0.2) {
		w.After(w.Between(0, chaos), func() {
			w.note("hb_cleanup")
			w.forgetMoves()
			w.nodes[w.Intn(len(w.nodes))].event(Cleanup{})
		})
	}
}

func (w *simWorld) fallsIll(n, g int, s sickness) {
	w.note("%s: the service of group %d is ill (%d)", w.nodes[n].name, g, s)
	w.services.sick[[2]int{n, g}] = s
	w.services.wasSick[[2]int{n, g}] = true
}

// forgetMoves: somebody or something other than a monitor has changed who runs what, and who was there to take it.
func (w *simWorld) forgetMoves() {
	if w.services != nil {
		clear(w.services.moves)
		clear(w.services.leaving)
		w.services.ends = w.Now() + 30*time.Second // what is under way ends, and is news to the others
	}
}

// answer plays the check of a service.
func (n *simNode) answer(a Ask) {
	w, s, boot := n.w, n.w.services, n.boot
	m := w.base.Monitors[a.Monitor]
	k := [2]int{n.i, m.Group}
	s.asked[k]++
	began, uncounted := w.Now(), n.clockPause.total
	took := w.Between(time.Millisecond, 100*time.Millisecond)
	hangs := s.sick[k] != healthy && w.Chance(0.5)
	if hangs || s.stands[n.i] > w.Now() {
		took = m.Timeout
	}
	w.After(took, func() {
		if n.boot != boot || n.core == nil {
			return
		}
		ev := Answered{Monitor: a.Monitor, ID: a.ID}
		end := max(w.Now(), n.paused) // a daemon that stood still sees the time that has passed, not why
		end -= n.clockPause.total - uncounted
		switch {
		case s.stands[n.i] > began:
			ev.Answer, ev.Reason = monitor.Stalled, "everything is slow"
		case hangs || end-began > m.Timeout:
			ev.Answer, ev.Reason = monitor.Late, "no answer"
		case s.sick[k] != healthy:
			ev.Answer, ev.Reason = monitor.Bad, "it is stopped"
		case w.Now()%time.Minute < 8*time.Second:
			ev.Answer, ev.Reason = monitor.NotReady, "it is recovering"
		default:
			if w.except(exceptions{checkPassed: s.moves[m.Group] > 0}) {
				s.moves[m.Group] = 0
			}
		}
		n.event(ev)
	})
}

// restart plays the new start of a service.
func (n *simNode) restart(a Run) {
	w, s, g, boot := n.w, n.w.services, a.Groups[0], n.boot
	k := [2]int{n.i, g}
	w.note("%s: %s %v from %d", n.name, a.Kind, a.Groups, a.From)
	if !n.active[g] {
		w.fail("M4: the service of group %d is started again on %s, where the group does not run", g, n.name)
	}
	if !w.mayCountAsFailed(k) {
		w.fail("M2: the service of group %d is started again on %s, where it was well", g, n.name)
	}
	w.After(w.Between(10*time.Millisecond, 3*time.Second), func() {
		if n.boot != boot || !n.power {
			return
		}
		done := JobDone{Job: a.Job}
		switch {
		case s.sick[k] == broken && w.Chance(0.5):
			done.Failed, done.Reason = a.Groups, "it does not start"
		case s.sick[k] == crashed:
			s.sick[k] = healthy
		}
		n.event(done)
	})
}

// mayCountAsFailed reports whether the service of a node and group may be restarted or moved (M2).
func (w *simWorld) mayCountAsFailed(k [2]int) bool {
	return w.services.sick[k] != healthy || w.except(exceptions{wasUnhealthy: w.services.wasSick[k]})
}

// doesNotStart: what is broken may answer badly, or not start at all.
func (w *simWorld) doesNotStart(n *simNode, g int) bool {
	return w.services != nil && w.services.sick[[2]int{n.i, g}] == broken && w.Chance(0.5)
}

// jobOf is called when a job with groups begins on n.
func (w *simWorld) jobOf(n *simNode, a Run) {
	if w.services == nil {
		return
	}
	for _, g := range a.Groups {
		if k := [2]int{n.i, g}; w.services.asked[k] > 0 && n.core != nil && n.core.asks(g) {
			w.fail("M4: %s asks the service of group %d during a job of it", n.name, g)
		}
		if a.Kind == model.Acquire && !n.active[g] {
			k := [2]int{n.i, g}
			if w.services.sick[k] == crashed {
				w.services.sick[k] = healthy
			}
			w.services.wasSick[k] = w.services.sick[k] != healthy
		}
	}
}

// asks: a question about a service of group g is under way.
func (n *Node) asks(g int) bool {
	for i, m := range n.cfg.Monitors {
		if _, outstanding := n.services.Check(i); m.Group == g && outstanding {
			return true
		}
	}
	return false
}

// released counts the moves: another node has consented, or need not.
func (w *simWorld) released(n *simNode, groups []int) {
	s := w.services
	if s == nil {
		return
	}
	for _, g := range groups {
		if from, ok := s.leaving[g]; !ok || from != n.i {
			continue
		}
		delete(s.leaving, g)
		if s.moves[g]++; s.moves[g] >= len(w.nodes) && !w.except(exceptions{movesForgotten: w.Now() <= s.ends, ipfailMoves: w.base.Ipfail}) {
			w.fail("M1: monitors move group %d for the %d. time", g, s.moves[g])
		}
	}
}

// heardMove counts what monitors do, by the log.
func (w *simWorld) heardMove(n *simNode, text string) {
	if w.services == nil {
		return
	}
	for g, gr := range w.base.Groups {
		switch {
		case text == "No one owns our local resources!" && gr.Home == n.name:
			if w.except(exceptions{moveCameToNothing: w.services.moves[g] > 0}) {
				w.services.moves[g] = 0
			}
		case strings.HasPrefix(text, "group "+gr.Key+" must fail over to another node, because"):
			w.commands = true
			s := w.services
			if !w.mayCountAsFailed([2]int{n.i, g}) {
				w.fail("M2: group %d leaves %s, where its service was well", g, n.name)
			}
			s.leaving[g] = n.i
			isOn := func(o *simNode) bool { return o != n && o.power }
			justLost := func(o *simNode) bool { // A node that has announced a restart in place is waited for longer.
				return o != n && w.Now() < max(o.downAt, n.clockPause.until)+max(2*w.base.Deadtime, n.inputs.heard[o.name].deadtime)+2*time.Second
			}
			if !slices.ContainsFunc(w.nodes, isOn) && !w.except(exceptions{lossNotNoticed: slices.ContainsFunc(w.nodes, justLost)}) {
				w.fail("M5: %s gives up group %d, and nobody is there to take it", n.name, g)
			}
		case text == "Cancelling pending standby operation":
			from, leaving := w.services.leaving[g]
			if w.except(exceptions{moveCameToNothing: leaving && from == n.i}) {
				delete(w.services.leaving, g)
			}
		case text == "no other node has taken over group "+gr.Key:
			if w.except(exceptions{moveCameToNothing: w.services.moves[g] > 0}) {
				w.services.moves[g]--
			}
		}
	}
}
