// Package arbiter decides whether a node may continue without a peer, take over from it or fence it, and when the node
// must stop. Each question is a struct of evidence, whose Decide method returns a verdict and its reason. The package is
// pure and cannot reach the node. docs/specs/arbitration.md describes the protocol.
//
// Two rules underlie all decisions:
//
//   - A failover needs proof that the peer has stopped.
//   - To continue alone, a node needs only proof that the peer will not be promoted.
package arbiter

import (
	"strings"
	"time"
)

// Decision is the answer to one question.
type Decision[Verdict comparable] struct {
	Verdict Verdict
	Reason  Reason
	Until   time.Time // If it is not zero, the question must be asked again at this time.
}

// Reason is a sentence for the log and the status. PEER and RESOURCE stand for the names of the peer and the mirror.
type Reason string

// About returns the sentence for a peer.
func (r Reason) About(peer string) string { return strings.ReplaceAll(string(r), "PEER", peer) }

// ThisNode stands for the deciding node in a Reason, as PEER does for its peer.
const ThisNode = "this node"

// On fills in the name of the deciding node, for a reader on any node.
func (r Reason) On(node string) Reason { return Reason(strings.ReplaceAll(string(r), ThisNode, node)) }

// AboutMirror returns the sentence for a peer and a DRBD resource.
func (r Reason) AboutMirror(peer, resource string) string {
	return strings.NewReplacer("PEER", peer, "RESOURCE", resource).Replace(string(r))
}

func because[V comparable](verdict V, reason Reason) Decision[V] {
	return Decision[V]{Verdict: verdict, Reason: reason}
}

func (d Decision[V]) until(at time.Time) Decision[V] {
	d.Until = at
	return d
}

func due(now, at time.Time) bool { return !at.IsZero() && !now.Before(at) }

func later(a, b time.Time) time.Time {
	if a.Before(b) {
		return b
	}
	return a
}
