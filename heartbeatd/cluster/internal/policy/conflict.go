package policy

import (
	"example.org/classicha.git/heartbeatd/cluster/arbiter"
	"example.org/classicha.git/heartbeatd/cluster/model"
)

// Claim is what speaks for and against one node keeping a contested group, or a class of groups.
type Claim struct {
	Maintenance bool        // The node is in maintenance mode, so it stops nothing.
	Runs        bool        // Something of the group runs there. This counts only in maintenance mode.
	Heartbeat   bool        // The node runs Heartbeat 3.0.6, which does not know these rules.
	Leftovers   bool        // The node found the group running at its start. This counts only against Heartbeat 3.0.6.
	Outvotes    bool        // The node has won the vote of the witness against its peer (votes.Tally.Outvotes).
	Clients     arbiter.Use // How far the node has served clients from its own copy of a mirror (storage.State.Clients).
	Failed      bool        // The node could not start the group.
	Took        bool        // The node took the group over because the owner seemed dead.
	Rank        int         // This is the node's place among the candidates. The preferred node has the lowest.
}

// GivesWay reports whether the node with the claim ours must give up the group. The first rule that applies decides.
// Two heartbeatd nodes compare the same claims, so exactly one of them gives way, unless both are in maintenance mode.
//
// Conflicts follow a partition or a long pause. Each policy carries out the decision in its own protocol.
func GivesWay(ours, theirs Claim) bool {
	switch {
	case ours.Maintenance:
		return !ours.Runs // It can still withdraw a claim that has nothing behind it.
	case theirs.Heartbeat:
		return ours.Leftovers // Otherwise Heartbeat stops its resources and restarts; classic's settleWithHeartbeat checks that.
	case theirs.Maintenance:
		return theirs.Runs
	case ours.Outvotes != theirs.Outvotes:
		return theirs.Outvotes
	case ours.Clients != theirs.Clients:
		return ours.Clients < theirs.Clients
	case ours.Failed != theirs.Failed:
		return ours.Failed
	case ours.Took != theirs.Took:
		return ours.Took
	}
	return theirs.Rank < ours.Rank
}

// RankIn returns the rank of one of two nodes for the groups that are local or foreign to it.
func RankIn(cl model.Class) int {
	if cl == model.HoldLocal {
		return 0
	}
	return 1
}
