// Package unmanaged is the policy of heartbeat -M, which starts and stops nothing.
package unmanaged

import (
	"example.org/classicha.git/heartbeatd/cluster/internal/policy"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/roster"
	"example.org/classicha.git/heartbeatd/wire/message"
)

// Outlet is what this package can request of the node.
type Outlet interface {
	Released(stuck []int)
	Send(m *message.Message)
}

// Policy is the policy of -M: this daemon starts and stops nothing.
type Policy struct {
	policy.Defaults

	roster *roster.Roster
	out    Outlet
}

// New returns the initial state.
func New(roster *roster.Roster, out Outlet) *Policy {
	return &Policy{roster: roster, out: out}
}

func (u *Policy) Stop()                      { u.out.Released(nil) }
func (u *Policy) Describe() policy.Summary   { return policy.Summary{Phase: "unmanaged", Stable: true} }
func (u *Policy) MayHold(*roster.Peer) bool  { return false }
func (u *Policy) IsFencer(*roster.Peer) bool { return false }

func (u *Policy) Starting(p *roster.Peer, m *message.Message) {
	if p != u.roster.Self {
		u.out.Send(message.New("t", "resource", "rsc_hold", "none", "rtype", "full", "isstable", "1"))
	}
}

func (*Policy) StartAgain(int) bool { return true }
