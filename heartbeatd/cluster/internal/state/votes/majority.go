package votes

import (
	"time"

	"example.org/classicha.git/heartbeatd/cluster/internal/mutation"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/roster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/quorum"
)

// confirmed returns when this node sent the last status that enough peers for a majority have confirmed.
func (vt *Tally) confirmed() time.Time {
	return vt.confirmedBy(func(*roster.Peer) bool { return true })
}

func (vt *Tally) confirmedBy(counts func(*roster.Peer) bool) time.Time {
	at := make([]time.Time, 0, 8) // This stays on the stack, because every step calls the function.
	for _, p := range vt.roster.Others {
		switch {
		case counts(p):
			at = append(at, vt.Of(p).Confirmed)
		default:
			at = append(at, time.Time{})
		}
	}
	if len(at) == 1 {
		return at[0]
	}
	return quorum.Confirmed(at)
}

// majority reports whether more than half of all nodes have recently received a status of this node.
func (vt *Tally) majority() bool { return vt.Fresh(vt.confirmed()) }

// majorityStays is majority without the nodes that have shut down. They grant no more claims, and one of them may have confirmed
// two nodes that have no contact with each other.
func (vt *Tally) majorityStays() bool {
	return vt.Fresh(vt.confirmedBy(func(p *roster.Peer) bool { return !p.ShutDown() || vt.cfg.Mutated(mutation.CountWhoLeft) }))
}

// majorityAlive is majorityStays without dead nodes. Their last confirmation stays fresh for a while, but they get no claims.
// Only majorities of nodes that get the claims are sure to share a node, which grants each group once.
func (vt *Tally) majorityAlive() bool {
	return vt.Fresh(vt.confirmedBy(func(p *roster.Peer) bool {
		return (!p.ShutDown() || vt.cfg.Mutated(mutation.CountWhoLeft)) && !p.DeclaredDead()
	}))
}

// Fresh reports whether at is less than deadtime plus the startup margin ago.
func (vt *Tally) Fresh(at time.Time) bool {
	return !at.IsZero() && vt.clock.Now.Sub(at) < vt.cfg.Deadtime+model.StartupMargin
}
