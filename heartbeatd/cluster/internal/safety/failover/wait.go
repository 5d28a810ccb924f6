package failover

import (
	"fmt"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/internal/mutation"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/roster"
	"example.org/classicha.git/heartbeatd/cluster/model"
)

// This file implements wait_for_peer. A peer that this incarnation has never heard may be active behind a broken link, so its
// groups are not started here until the wait expires or the operator runs hb_takeover.

func (f *Controller) waitLimit() time.Time {
	return model.Later(f.roster.ListeningSince(f.clock.Started).Add(f.cfg.WaitForPeer), f.refusedAt.Add(f.cfg.Deadtime))
}

// NoteWrongSecret notes a packet that seems to come from a peer but cannot be verified. A node that has never joined waits
// while such packets arrive, because it may have missed a change of the secret while the peer serves.
func (f *Controller) NoteWrongSecret() {
	if !f.life.Joined || !f.WaitEnd.IsZero() {
		f.refusedAt = f.clock.Now
	}
	if !f.WaitEnd.IsZero() {
		f.WaitEnd = f.waitLimit()
	}
}

func (f *Controller) waitApplies() bool {
	return !f.WaitOver && (f.cfg.WaitForPeer > 0 || !f.refusedAt.IsZero())
}

// Awaits reports whether nothing may be taken over from p yet.
func (f *Controller) Awaits(p *roster.Peer) bool {
	return f.waitApplies() && !p.Proved() && f.clock.Now.Before(f.waitLimit()) && !f.cfg.Mutated(mutation.NeverWait)
}

// WaitTimers ends the wait when it expires.
func (f *Controller) WaitTimers() {
	if f.clock.Due(f.WaitEnd) {
		why := "wait_for_peer has expired"
		if f.cfg.WaitForPeer == 0 {
			why = "the packets with another secret have stopped"
		}
		f.EndWait(why)
	}
}

func (f *Controller) EndWait(why string) {
	f.WaitEnd = time.Time{}
	if !f.waitApplies() {
		return
	}
	f.WaitOver = true
	for _, p := range f.roster.Others {
		if !p.Proved() && p.State().Unfenced() {
			if !p.Unmanaged() {
				f.log.Warnf("%s: taking over the groups of %s, although no heartbeat has been received from it since this node started", why, p.Name)
			}
			f.PeerDied(p)
		}
	}
}

// beginWait is called when a peer that was never heard is declared dead.
func (f *Controller) beginWait(p *roster.Peer) {
	f.WaitEnd = f.waitLimit()
	f.log.Warnf(`%s; "hb status" shows how to end the wait`, f.WaitText(p, "here"))
}

func (f *Controller) WaitText(p *roster.Peer, here string) string {
	if f.clock.Now.Before(f.refusedAt.Add(f.cfg.Deadtime)) {
		return fmt.Sprintf("%s seems to run with another secret, so %s starts nothing that it may run: make authkeys the same and reload", p.Name, f.cfg.Node)
	}
	limit := "for " + f.waitLimit().Sub(f.clock.Now).Round(time.Second).String()
	if f.cfg.WaitForPeer >= model.WaitForever {
		limit = "until it is heard"
	}
	return fmt.Sprintf("%s was not heard since this start: what it may run is not started %s, %s (wait_for_peer)", p.Name, here, limit)
}
