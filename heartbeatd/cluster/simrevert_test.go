package cluster

import (
	"maps"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/quorum"
)

// Some seeds with a witness revert the state directory of a node, which then boots behind a cut. H1 and Q1 get no
// exception for that. The generation continues, as it does if the snapshot is from the last incarnation.

// revertTime is added to the faults of such a seed, so that the snapshot gets old enough to be noticed.
const revertTime = 90 * time.Second

type simReverts struct {
	due  *simSnapshot // The next boot finds these files.
	done bool
}

type simSnapshot struct {
	mind     quorum.Mind
	counter  uint64
	known    map[string]uint64
	promises map[string]model.Promise
}

func (w *simWorld) planRevert(chaos time.Duration) {
	q := w.quorum
	n := w.nodes[q.rng.IntN(2)]
	if q.rng.IntN(4) > 0 { // The node has the vote in its snapshot.
		w.After(15*time.Second, func() { w.nodes[1-n.i].crash(20 * time.Second) })
	}
	var s simSnapshot
	w.After(30*time.Second, func() { s = simSnapshot{n.mind, n.counter, maps.Clone(n.known), n.promises} })
	w.After(max(chaos-50*time.Second, 80*time.Second), func() {
		n.reverts.due = &s
		n.crash(q.between(time.Second, 15*time.Second))
		w.cut(n, true, true, true, q.between(time.Second, 50*time.Second))
	})
}

// mayRevert restores the snapshot before a boot, unless it is too young for the witness to notice.
func (n *simNode) mayRevert() {
	s := n.reverts.due
	if n.reverts.due = nil; s == nil || n.w.quorum.counter < s.counter+2 {
		return
	}
	n.w.note("%s: its state directory is reverted to %+v", n.name, *s)
	n.mind, n.counter, n.known, n.promises, n.reverts.done = s.mind, s.counter, s.known, s.promises, true
}

// checkAlarm is Q4.
func (n *simNode) checkAlarm(line string) {
	if !n.reverts.done && strings.Contains(line, "has seen a later state of this node") {
		n.w.fail("Q4: %s was not reverted, but logs %q", n.name, line)
	}
}

// storeCounter is the disk. A write that fails may reach it all the same.
func (n *simNode) storeCounter(a StoreCounter) {
	q, boot := n.w.quorum, n.boot
	ok := n.w.heldBack || q.sick != n
	n.w.After(20*time.Millisecond, func() {
		if n.boot != boot {
			return
		}
		if ok || a.Value%2 == 0 {
			n.counter = a.Value
		}
		n.event(CounterStored{OK: ok})
	})
}
