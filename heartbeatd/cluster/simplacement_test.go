package cluster

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/internal/mutation"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/internal/random"
)

// Some seeds have failback_delay, wait_for_peer or prefer in their haext.cf. Seen from outside:
//
//	P1 no group is started on a node that must not have it (prefer ... only)
//	P2 a home gets its groups back only after it has been active for failback_delay
//	P3 within wait_for_peer after a start, nothing is started that a node may run that was not heard yet

// simPlacement is what the world knows of a run of a node.
type simPlacement struct {
	started, active time.Duration
	waits           bool
}

// drawPlacement has dice of its own, so that the other draws of a seed stay as they are.
func (w *simWorld) drawPlacement() {
	dice := random.Source(w.seed + 1)
	between := func(a, b time.Duration) time.Duration { return a + time.Duration(dice.Intn(int(b-a))) }
	if w.seed%6 == 4 || w.mutation == mutation.ReturnAtOnce {
		w.base.FailbackDelay = between(2*time.Second, 15*time.Second)
	}
	if w.seed%7 == 3 || w.mutation == mutation.NeverWait {
		w.base.WaitForPeer = w.base.Initdead + between(0, 30*time.Second)
	}
	if len(w.base.Nodes) < 3 || w.seed%3 != 1 && w.mutation != mutation.Anywhere {
		return
	}
	for i := range w.base.Groups {
		g := &w.base.Groups[i]
		for _, n := range w.base.Nodes {
			if n != g.Home && dice.Intn(2) == 0 {
				g.Prefer = append(g.Prefer, n)
			}
		}
		if dice.Intn(2) == 0 {
			slices.Reverse(g.Prefer)
		}
		g.Only = dice.Intn(3) == 0
	}
}

func (n *simNode) placementBegins(saved model.Saved) {
	n.place = simPlacement{started: n.w.Now(), waits: n.w.base.WaitForPeer > 0 && (len(saved.Groups) == 0 || saved.Found || saved.Maintenance.On())}
}

// startsHere is called when a start of groups begins on n.
func (n *simNode) startsHere(groups []int) {
	w := n.w
	for _, i := range groups {
		if g := w.base.Groups[i]; g.Only && n.name != g.Home && !slices.Contains(g.Prefer, n.name) {
			w.fail("P1: group %d is started on %s, which must not have it", i, n.name)
		}
	}
	waited := w.Now() - n.place.started
	if len(groups) == 0 || waited >= max(w.base.WaitForPeer, n.shortest(w.base.WaitForPeer)) {
		return
	}
	for _, p := range n.core.roster.Others {
		if !p.Proved() && !w.except(exceptions{
			alreadyActive:    !slices.ContainsFunc(groups, func(g int) bool { return !n.active[g] }),
			waitWaived:       !n.place.waits,
			waitOfThreeNodes: len(w.nodes) > 2,
			clockDrift:       waited >= n.shortest(w.base.WaitForPeer),
		}) {
			w.fail("P3: %s starts %v, and has not heard %s yet", n.name, groups, p.Name)
		}
	}
}

// shortest is how soon a time by the clock of n may be over. Another node may have seen its beginning a little before.
func (n *simNode) shortest(d time.Duration) time.Duration {
	return time.Duration(float64(d)/(1+n.clock.Drift)) - d/100
}

// heardReturn looks at what the log says of groups that go home.
func (w *simWorld) heardReturn(n *simNode, text string) {
	if text == "Local status now set to: 'active'" {
		n.place.active = w.Now()
	}
	for _, o := range w.nodes {
		if !strings.HasPrefix(text, "group ") || !strings.Contains(text, fmt.Sprintf("fails back to %s, which has been active for", o.name)) {
			continue
		}
		active, shortest := w.Now()-o.place.active, n.shortest(w.base.FailbackDelay)
		if active < max(w.base.FailbackDelay, shortest) && !w.except(exceptions{daemonNotRunning: o.core == nil, clockDrift: active >= shortest}) {
			w.fail("P2: %s gives groups back to %s, which is active for %s", n.name, o.name, w.Now()-o.place.active)
		}
	}
}
