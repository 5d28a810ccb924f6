package cluster

import (
	"fmt"
	"time"
)

// This file is wait_for_peer: after a start, a node that was never heard in this run may be serving behind a broken
// cable. What it may run is not started here before that time is over, or before somebody types hb_takeover.

// WaitForever is wait_for_peer forever, and more than any other time.
const WaitForever = 50 * 365 * 24 * time.Hour

func (n *Node) waitUntil() time.Time { return n.hearing(n.started).Add(n.cfg.WaitForPeer) }

// awaited: nothing is taken over from p yet.
func (n *Node) awaited(p *peer) bool {
	return n.cfg.WaitForPeer > 0 && !n.waited && !p.Proved() && n.now.Before(n.waitUntil()) && !n.mutated(neverWait)
}

// waitTimers ends the wait.
func (n *Node) waitTimers() {
	if n.due(n.waitAt) {
		n.endWait("wait_for_peer has expired")
	}
}

func (n *Node) endWait(why string) {
	n.waitAt = time.Time{}
	if n.waited || n.cfg.WaitForPeer == 0 {
		return
	}
	n.waited = true
	for _, p := range n.others {
		if !p.Proved() && p.State().Unfenced() {
			if !p.isLeft() {
				n.log(Warn, "%s: taking over the groups of %s, although no heartbeat has been received from it since this node started", why, p.name)
			}
			n.recover(p)
		}
	}
}

// wait begins when such a node is declared dead.
func (n *Node) wait(p *peer) {
	n.waitAt = n.waitUntil()
	n.log(Warn, "%s", n.waitText(p))
}

func (n *Node) waitText(p *peer) string {
	limit := "for " + n.waitUntil().Sub(n.now).Round(time.Second).String()
	if n.cfg.WaitForPeer >= WaitForever {
		limit = "until it is heard"
	}
	return fmt.Sprintf("%s was not heard since this start: what it may run is not started here, %s (wait_for_peer); hb_takeover on this node ends the wait", p.name, limit)
}

func (n *Node) viewWait(v *View) {
	for _, p := range n.others {
		if p.status != StatusDead || !n.awaited(p) {
			continue
		}
		v.Warnings = append(v.Warnings, n.waitText(p))
		idle := len(n.groupsIn(GroupStopped)) > 0
		v.Troubles = append(v.Troubles, Trouble{Node: p.name, Kind: "waiting_for_peer", Subject: p.name, Text: n.waitText(p), Critical: idle && len(n.peers) == 2})
	}
}
