package arbiter

import "example.org/classicha.git/heartbeatd/cluster/quorum"

// Overlap is the evidence about two nodes with a witness that run the same group. The stop time rules that out, unless
// a node's clock has stopped, as it does in a paused virtual machine. The decision therefore uses no clock.
type Overlap struct {
	State, Peer quorum.Mind
	Exempt      bool // One of the nodes need not stop its groups: it has no_quorum freeze, or is in maintenance mode.
	Forced      bool // Each node had the right to continue without the other, so no vote has decided between them.
}

// OverlapVerdict says which node keeps the group.
type OverlapVerdict uint8

// These are the verdicts.
const (
	CompareClaims OverlapVerdict = iota // The vote decides nothing.
	Outvotes                            // This node keeps the group.
	Outvoted                            // This node must reset itself, because its stop could hang on a suspended mirror.
)

// Decide lets the node that continues alone keep the group, because it has the newest data.
func (o Overlap) Decide() OverlapVerdict {
	switch {
	case o.Exempt, o.Forced:
	case o.State.Takes() && !o.Peer.Keeps():
		return Outvotes
	case o.Peer.Takes() && !o.State.Keeps():
		return Outvoted
	}
	return CompareClaims
}

// BothContinued reports whether two states that meet show Overlap.Forced. One of them changes soon afterwards.
func BothContinued(own, peer quorum.Mind) bool {
	return own.Keeps() && peer.Keeps() && (own.Takes() || peer.Takes())
}
