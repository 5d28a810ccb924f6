package votes

import (
	"time"

	"example.org/classicha.git/heartbeatd/cluster/internal/model"
	"example.org/classicha.git/heartbeatd/cluster/internal/mutation"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/roster"
	"example.org/classicha.git/heartbeatd/quorum"
)

// confirmed is when this node sent its last status that enough of the others got.
func (vt *Tally) confirmed() time.Time {
	return vt.confirmedBy(func(*roster.Peer) bool { return true })
}

func (vt *Tally) confirmedBy(counts func(*roster.Peer) bool) time.Time {
	at := make([]time.Time, 0, 8) // on the stack: this is asked at each step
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

// majority: more than half of all nodes have heard this one within deadtime.
func (vt *Tally) majority() bool { return vt.Fresh(vt.confirmed()) }

// majorityStays: the same, without nodes that have left. They grant nothing any more, and two nodes that do not hear each
// other may both have been heard by one.
func (vt *Tally) majorityStays() bool {
	return vt.Fresh(vt.confirmedBy(func(p *roster.Peer) bool { return !p.ShutDown() || vt.cfg.Mutated(mutation.CountWhoLeft) }))
}

// majorityIsAsked: the same, without nodes that are lost, either. Their last word counts for a while, but no claim goes to them:
// only two majorities of nodes that are asked have one in common, which grants a group once.
func (vt *Tally) majorityIsAsked() bool {
	return vt.Fresh(vt.confirmedBy(func(p *roster.Peer) bool {
		return (!p.ShutDown() || vt.cfg.Mutated(mutation.CountWhoLeft)) && !p.DeclaredDead()
	}))
}

func (vt *Tally) Fresh(at time.Time) bool {
	return !at.IsZero() && vt.clock.Now.Sub(at) < vt.cfg.Deadtime+model.StartupMargin
}
