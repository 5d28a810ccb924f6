package cluster

import (
	"slices"

	"example.org/classicha.git/heartbeatd/internal/arbiter"
)

// This file decides who gives way when two nodes hold the same group, as after a partition or a long pause. Each policy
// describes the two claims, and carries out the decision in its own protocol.

// claim is what speaks for and against one node keeping a contested group, or a class of groups.
type claim struct {
	maintenance bool // The node is in maintenance mode, so it stops nothing.
	runs        bool // Something of the group runs there. This counts only in maintenance mode.
	heartbeat   bool // The node runs Heartbeat 3.0.6, which does not know these rules.
	leftovers   bool // The node found the group running at its start. This counts only against Heartbeat 3.0.6.
	outvotes    bool // The node has won the vote of the witness against its peer (outvoted.go).
	failed      bool // The node could not start the group.
	took        bool // The node took the group over because the owner seemed dead.
	rank        int  // This is the node's place among the candidates. The preferred node has the lowest.
}

// givesWay reports whether the node with the claim ours must give up the group. The first rule that applies decides.
// Two heartbeatd nodes compare the same claims, so exactly one of them gives way, unless both are in maintenance mode.
func givesWay(ours, theirs claim) bool {
	switch {
	case ours.maintenance:
		return !ours.runs // It can still withdraw a claim that has nothing behind it.
	case theirs.heartbeat:
		return ours.leftovers // Otherwise Heartbeat stops its resources and restarts; settleWithReal checks that.
	case theirs.maintenance:
		return theirs.runs
	case ours.outvotes != theirs.outvotes:
		return theirs.outvotes
	case ours.failed != theirs.failed:
		return ours.failed
	case ours.took != theirs.took:
		return ours.took
	}
	return theirs.rank < ours.rank
}

// rankIn returns the rank of one of two nodes for the groups that are local or foreign to it.
func rankIn(cl Class) int {
	if cl == HoldLocal {
		return 0
	}
	return 1
}

// classesLost returns those of the contested classes that this node must give up.
func (c *classic) classesLost(both Class) (lost Class) {
	n, p := c.n, c.other
	vote := n.quorum.overlapEvidence(p).Decide() // Both can hold a class although none of its groups runs on both.
	for _, cl := range []Class{HoldLocal, HoldForeign} {
		if both&cl == 0 {
			continue
		}
		running, _ := c.running(cl)
		ours := claim{
			maintenance: n.handsOff(), runs: len(running) > 0, leftovers: c.adopted&cl != 0, outvotes: vote == arbiter.Outvotes,
			failed: c.failedHere(cl), took: c.reportedTook()&cl != 0, rank: rankIn(cl),
		}
		theirs := claim{
			maintenance: p.inMaintenance(), runs: slices.ContainsFunc(c.groups(cl), func(g int) bool { return n.runsThere(p, g) }),
			heartbeat: !p.ours, outvotes: vote == arbiter.Outvoted, failed: c.failedThere(cl), took: p.res.took.swap()&cl != 0, rank: rankIn(cl.swap()),
		}
		if givesWay(ours, theirs) {
			lost |= cl
		}
	}
	return lost
}

// classesLostUnnoticed returns the classes that this node must give up to a Heartbeat 3.0.6 node which has not noticed the
// partition. That node keeps what it has, and has taken nothing over.
func (c *classic) classesLostUnnoticed() (lost Class) {
	both := c.held & c.other.res.holds.swap()
	for _, cl := range []Class{HoldLocal, HoldForeign} {
		if both&cl != 0 && givesWay(claim{took: c.took&cl != 0}, claim{}) {
			lost |= cl
		}
	}
	return lost
}

// losesTo reports whether this node must give up group i, which p holds too.
func (k *many) losesTo(p *peer, i int) bool {
	n := k.n
	return givesWay(
		claim{maintenance: n.handsOff(), runs: n.here[i].state != GroupStopped, outvotes: n.quorum.outvotes(p), took: k.groups[i].took, rank: k.rank(n.self, i)},
		claim{maintenance: p.inMaintenance(), runs: n.runsThere(p, i), took: p.res.many.took[i], rank: k.rank(p, i)})
}

// groupsLostTo returns the groups that p keeps if both nodes run them. This protocol has no reports, and what p last said
// of its groups may be older than the partition, so p is taken to run all groups that prefer it.
func (l *legacy) groupsLostTo(p *peer) []int {
	n := l.n
	return slices.DeleteFunc(append(n.cfg.groupsNotOf(n.cfg.Node), n.cfg.groupsOf(n.cfg.Node)...), func(g int) bool {
		cl := n.classAt(n.self, g)
		theirs := claim{maintenance: p.inMaintenance(), runs: cl == HoldForeign || n.runsThere(p, g), rank: rankIn(cl.swap())}
		return !givesWay(claim{outvotes: n.quorum.outvotes(p), rank: rankIn(cl)}, theirs)
	})
}
