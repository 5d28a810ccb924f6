package roster

import (
	"time"

	"example.org/classicha.git/heartbeatd/cluster/model"
)

// reportTimeout is how long a new incarnation may take to report what it holds.
const reportTimeout = 30 * time.Second

// UncleanRestart records what an earlier incarnation of a peer may have left running without the current one knowing it.
type UncleanRestart struct {
	Classes model.Class // These are seen from the peer. HoldNone means that nothing was left running.
	Gen     uint64      // This is the last incarnation that may have left them.
	Until   time.Time   // The current incarnation must have reported them by this time.
}

func (u *UncleanRestart) Explained(c model.Class) { u.Classes &^= c }
func (u *UncleanRestart) StopWaiting()            { u.Until = time.Time{} }
func (u *UncleanRestart) End()                    { *u = UncleanRestart{} }

// NoteRestart records what the incarnation of p that has just ended may have left running.
func (p *Peer) NoteRestart(now time.Time) {
	lost, gen := leftRunningBy(p)
	p.Unclean = UncleanRestart{Classes: lost, Gen: gen}
	if lost != model.HoldNone {
		p.Unclean.Until = now.Add(reportTimeout)
	}
}

// leftRunningBy returns the classes, as seen from p, that its previous incarnation may have left running.
func leftRunningBy(p *Peer) (cl model.Class, gen uint64) {
	r := &p.Claims
	cl, gen = p.Unclean.Classes, p.Unclean.Gen
	if p.RunsNothing() {
		return model.HoldNone, 0
	}
	if p.Previous.Heartbeatd && p.Heartbeatd {
		return cl, gen
	}
	ended := r.Holds
	switch {
	case p.Status == model.StatusDead, !r.Known && p.Status == model.StatusActive:
		ended = model.HoldAll // It may have taken over during a partition, or it has never reported.
	case ended == model.HoldNone && r.MayHold && cl == model.HoldNone:
		ended = model.HoldAll // it was releasing
	}
	if ended != model.HoldNone {
		cl, gen = cl|ended, p.Previous.Gen
	}
	return cl, gen
}
