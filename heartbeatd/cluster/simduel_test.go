package cluster

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/catalog/fence"
	"example.org/classicha.git/heartbeatd/cluster/internal/mutation"
	"example.org/classicha.git/heartbeatd/cluster/internal/safety/failover"
	"example.org/classicha.git/heartbeatd/cluster/model"
)

// In a part of the seeds with fencing the nodes have a stonith_delay. When all is well at the end, a cut parts them, all at
// once and in both directions, perhaps while groups move. Seen from outside:
//
//	F1 only nodes of one side are reset; it is not the side that serves while the other one does not
//	F2 nobody is reset while the mirror between the two is connected
//
// In others there is a second board for each machine which says OK and does nothing:
//
//	F4 nobody believes it again who has heard the node since
type simDuel struct {
	liars     bool                     // there are such boards
	liedAbout map[int]bool             // nodes that were not off
	lied      map[[2]int]time.Duration // who was lied to about the present death of whom, and when
	caught    map[[2]int]bool          // who has heard the node since
	side      []int                    // of each node, while the cut lasts
	boots     []int                    // of each node when it began
	hit       [2]bool                  // a node of the side was reset by one that had not booted since
}

// duelDelay is longer than a reset takes here, and the nodes notice the cut.
const duelDelay = 5 * time.Second

func (w *simWorld) drawDuel(rng *rand.Rand) {
	w.lied, w.caught, w.liedAbout = map[[2]int]time.Duration{}, map[[2]int]bool{}, map[int]bool{}
	delay, liars := rng.IntN(3) == 0, rng.IntN(6) == 0
	switch w.mutation {
	case mutation.FenceAtOnce, mutation.FenceConnectedPeer, mutation.JudgeOnce:
		w.base.Fencing, delay = true, true
	case mutation.BelieveDevices:
		w.base.Fencing, liars = true, true
	}
	if delay && w.base.Fencing {
		w.base.FenceDelay = duelDelay
	}
	if w.liars = liars && w.base.Fencing && len(w.base.Nodes) == 2; !w.liars { // with more the word of a reset that was none travels
		return
	}
	for i, owner := range w.base.Nodes {
		liar := fence.New("external/ipmi", "*", []fence.Param{{Name: "hostname", Value: owner}, {Name: "ip", Value: fmt.Sprint(i)}, {Name: "lies", Value: "1"}}, nil, nil)
		w.boards = slices.Insert(w.boards, rng.IntN(len(w.boards)+1), liar)
	}
}

func (w *simWorld) node(name string) *simNode {
	return w.nodes[slices.Index(w.base.Nodes, name)]
}

// duel is the cut at the end.
func (w *simWorld) duel() {
	switch {
	case len(w.nodes) < 2 || len(w.errs) > 0:
		return
	case w.liars:
		w.lies()
		return
	case w.base.FenceDelay == 0:
		return
	}
	w.parting()
}

// parting is one cut between two sides of a cluster that is well, and its end.
func (w *simWorld) parting() {
	w.note("--- duel")
	moves, mirrored := w.Chance(0.4) || w.mutation == mutation.JudgeOnce, len(w.nodes) == 2 && w.Chance(0.2)
	if moves {
		n := w.nodes[w.Intn(len(w.nodes))]
		w.commands = true
		w.After(w.Between(0, 3*time.Second), func() {
			w.forgetMoves()
			n.event(Standby{Class: model.HoldAll})
		})
	}
	w.RunUntil(w.Now() + w.Between(time.Second, 4*time.Second))
	if mirrored {
		w.mirrors("Connected")
	}
	var serves [2]bool
	w.drawSides()
	for _, n := range w.nodes {
		serves[w.side[n.i]] = serves[w.side[n.i]] || slices.Contains(n.active, true)
	}
	w.note("sides %v serve %v moves %v mirrored %v", w.side, serves, moves, mirrored)
	w.part(true)
	w.RunUntil(w.Now() + 2*w.base.Deadtime + 4*duelDelay)
	switch hit := w.hit; {
	case !hit[0] && !hit[1]:
	case w.except(exceptions{noFenceDelay: w.base.FenceDelay == 0}):
	case hit[0] && hit[1]:
		w.fail("F1: both sides were reset")
	case mirrored:
		w.fail("F2: a node was reset whose drbdd answers")
	case wrongSide(hit, serves) && !w.except(exceptions{switchoverInPartition: moves}):
		w.fail("F1: the side that serves was reset")
	}
	w.side, w.hit = nil, [2]bool{}
	w.part(false)
	w.rest(w.Now() + 60*time.Second + 2*w.base.Initdead + w.base.FailbackDelay)
}

// wrongSide: the side was reset that serves while the other one does not. If none serves, either may be.
func wrongSide(hit, serves [2]bool) bool {
	return hit[0] && serves[0] && !serves[1] || hit[1] && serves[1] && !serves[0]
}

// Two nodes without any running group part: one may reset the other.
func TestWrongSide(t *testing.T) {
	first, second, both, none := [2]bool{true, false}, [2]bool{false, true}, [2]bool{true, true}, [2]bool{}
	for _, x := range []struct {
		hit, serves [2]bool
		want        bool
	}{
		{second, none, false}, {second, first, false}, {second, both, false}, {none, first, false},
		{first, first, true}, {second, second, true},
	} {
		if got := wrongSide(x.hit, x.serves); got != x.want {
			t.Errorf("reset %v, serves %v: got %v", x.hit, x.serves, got)
		}
	}
}

// lies is what becomes of boards that lie: the first cut may end with groups that run twice, the second one may not.
func (w *simWorld) lies() {
	for i := range 2 {
		w.note("--- lies %d", i)
		w.drawSides()
		clear(w.liedAbout)
		w.part(true)
		w.RunUntil(w.Now() + 2*w.base.Deadtime + 5*duelDelay)
		w.side = nil
		w.part(false)
		w.RunUntil(w.Now() + 70*time.Second + 2*w.base.Initdead + w.base.FailbackDelay)
		w.checkRest()
	}
}

func (w *simWorld) drawSides() {
	w.side, w.boots = make([]int, len(w.nodes)), make([]int, len(w.nodes))
	for i, n := range w.nodes {
		w.boots[i] = n.boot
		w.side[i] = w.Intn(2)
		if i == len(w.nodes)-1 && !slices.Contains(w.side[:i], 1-w.side[0]) {
			w.side[i] = 1 - w.side[0]
		}
	}
}

// part cuts all links between the sides, or mends them.
func (w *simWorld) part(cut bool) {
	for _, m := range w.media {
		for a := range w.nodes {
			for b := range w.nodes {
				w.net.Path(m, a, b).Cut = cut && w.side[a] != w.side[b]
			}
		}
	}
	for _, n := range w.nodes {
		for i := range n.apart {
			n.apart[i] = w.Now() + 2*w.base.Deadtime + 4*duelDelay
		}
	}
}

func (w *simWorld) mirrors(connection string) {
	for _, n := range w.nodes {
		n.event(Mirrors{List: []model.MirrorView{{Group: w.base.Groups[0].Key, Name: "r0", Connection: connection, Disk: "UpToDate", PeerDisk: "UpToDate"}}})
	}
}

// toldLie: a board says to n that it has reset the target. Only who still waits for that answer, and knows for which run
// it is, can find it out.
func (w *simWorld) toldLie(n, target *simNode) {
	w.liedAbout[target.i] = true
	_, heard := n.inputs.heard[target.name]
	cancelled := !n.core.roster.ByName[target.name].FencePending()
	if cancelled && n.inputs.mustFence[target.name] {
		w.fail("F4: %s has cancelled the fencing of %s without a cause", n.name, target.name)
	}
	if !w.except(exceptions{lieNotDetectable: !heard || cancelled}) {
		w.lied[[2]int{n.i, target.i}] = w.Now()
	}
}

// hears: n logs that it hears a node again in the same run.
func (w *simWorld) hears(n, o *simNode) {
	k := [2]int{n.i, o.i}
	if at, ok := w.lied[k]; ok && !w.except(exceptions{lieNotDetectable: w.Now() <= at+2*failover.InFlight}) {
		w.caught[k] = true
	}
}

// wasFenced is called when a board has taken the power of a node.
func (w *simWorld) wasFenced(by *simNode, boot int, hit *simNode) {
	if w.side != nil && w.side[by.i] != w.side[hit.i] && !w.except(exceptions{fencesAfterBoot: w.boots[by.i] != boot}) {
		w.hit[w.side[hit.i]] = true
	}
}
