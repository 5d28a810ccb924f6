package cluster

import (
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/internal/mutation"
	"example.org/classicha.git/heartbeatd/cluster/model"
)

// quietPair returns a simulated cluster of two nodes without fencing or faults. Each node prefers one group.
func quietPair() *simWorld {
	w := newSimWorld(1, mutation.None, true)
	for w.draw(); len(w.nodes) != 2 || len(w.base.Groups) < 2; w.draw() {
		w.nodes = nil
	}
	w.base.AutoFailback, w.base.Fencing = model.FailbackOff, false
	w.base.Ipfail, w.base.Ping = false, nil
	w.base.Keepalive, w.base.Deadtime, w.base.Warntime, w.base.Initdead = time.Second, 10*time.Second, 5*time.Second, 20*time.Second
	w.base.Groups = []model.Group{{Home: "node1", Key: "A"}, {Home: "node2", Key: "B"}}
	w.fenceOK, w.slow, w.stuckP = 1, 0, 0
	for _, n := range w.nodes {
		n.active, n.crashed, n.gone, n.watched = make([]bool, 2), make([]bool, 2), make([]bool, 2), make([]bool, 2)
	}
	return w
}

func (w *simWorld) startAll() {
	for _, n := range w.nodes {
		n.powerOn()
	}
	w.pass(15 * time.Second)
}

func (w *simWorld) pass(d time.Duration) { w.RunUntil(w.Now() + d) }

// Both nodes fail to start their own group at about the same time, and offer it to each other. In the end each group must
// run on the other node. The test needs the simulator's varying delays.
func TestCrossingOffers(t *testing.T) {
	w := quietPair()
	w.broken["0/0"], w.broken["1/1"] = true, true
	for _, m := range w.media {
		for a := range w.nodes {
			for b := range w.nodes {
				p := w.net.Path(m, a, b)
				p.Min, p.Max = 40*time.Millisecond, 50*time.Millisecond
			}
		}
	}
	w.startAll()
	w.pass(10 * time.Minute)
	if !w.nodes[0].active[1] || !w.nodes[1].active[0] {
		t.Errorf("after ten minutes A runs on node2: %v, B runs on node1: %v", w.nodes[1].active[0], w.nodes[0].active[1])
	}
}

// The checker H1 excuses a second start after a false death. That excuse must end when the mistaken node crashes.
func TestExcuseForAFalseDeathEnds(t *testing.T) {
	w := quietPair()
	w.startAll()
	w.cut(w.nodes[0], true, true, true, 15*time.Second)
	w.pass(14 * time.Second) // both are wrong
	w.nodes[0].crash(time.Second)
	w.nodes[1].crash(time.Second)
	w.pass(10 * time.Minute) // long healed
	w.errs = nil
	w.activate(w.nodes[1], 0) // a double start
	if len(w.errs) == 0 {
		t.Errorf("a double start ten minutes after the only partition is excused: %v", w.false_)
	}
}
