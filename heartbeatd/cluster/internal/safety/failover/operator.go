package failover

import (
	"fmt"
	"slices"

	"example.org/classicha.git/heartbeatd/cluster/arbiter"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/roster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/wire/message"
)

// CheckOff returns the evidence against an operator's claim that a node is powered off, or nil if there is none.
func (f *Controller) CheckOff(node string) error {
	switch p := f.roster.OtherNode(node); {
	case p == nil:
		return fmt.Errorf("%s is not another node of this cluster", node)
	case p.Alive():
		return fmt.Errorf("node %s cannot be declared off: it is still sending heartbeats", node)
	case !p.DeclaredDead():
		return fmt.Errorf("node %s cannot be declared off yet: after a start or reload, this node first waits for it for initdead", node)
	case f.storage.PeerConnected():
		return fmt.Errorf("node %s cannot be declared off: its DRBD is still connected", node)
	case p.Fencing.Booting():
		return fmt.Errorf("node %s cannot be declared off: this node has powered it on; wait until it has booted, or switch it off again", node)
	}
	return nil
}

// ConfirmOff applies the confirmation of the operator that p is powered off.
func (f *Controller) ConfirmOff(p *roster.Peer) {
	awaited := f.votes.Unproven(p)
	if p.DeclareOff(); awaited {
		f.log.Warnf("the operator has declared that %s is powered off", p.Name)
		if p.State().Unfenced() {
			f.PeerDied(p)
		}
		return
	}
	if f.storage.Lease() > 0 {
		f.log.Warnf("failover_lease is overridden for %s", p.Name)
	} else if !f.votes.Enforced() && !p.FencePending() {
		f.log.Warnf("no failover is waiting for quorum or for the fencing of %s", p.Name)
		return
	}
	if f.votes.Enforced() && (f.votes.Of(p).Off == arbiter.MayRun || f.votes.NeedsVoteAgainst(p)) {
		f.log.Warnf("the operator has declared that %s is powered off", p.Name)
		f.votes.Of(p).AwaitQuorum(arbiter.DeclaredOff)
	}
	// An agent that is still running is left to finish; its result no longer counts.
	if s := p.Fence(); s != nil {
		f.log.Warnf("the operator has confirmed that %s is powered off, so it counts as fenced", p.Name)
		s.Retarget(p.Generation())
		f.out.Send(message.New("t", "stonith", "node", p.Name, "result", "OK", model.FieldHeartbeatd+"_gen", model.Hex(s.Generation)))
		f.out.AlertFenced(p.Name, "the operator has confirmed that "+p.Name+" is powered off")
		f.fenced(p, s.Generation)
	}
}

// OverrideCommands returns the commands with which the operator can continue without the lost node p. The status recommends them
// only through cluster.Override, so that none appears without its risk.
func (f *Controller) OverrideCommands(p *roster.Peer, risk arbiter.Risk) (commands []string) {
	if !f.life.Joined || p.Stays() || f.votes.Returning(p) || f.votes.Configured() && !p.ShutDown() && f.roster.Recent(f.votes.Of(p).LastStatus) || f.storage.PeerConnected() {
		return nil
	}
	if slices.ContainsFunc(f.storage.Mirrors, func(m model.MirrorView) bool { return arbiter.NoCopy(m.Disk) && !f.groups.MirrorIsIdle(m) }) {
		return nil // Only p has the data.
	}
	force := ""
	if risk.Exceeds(arbiter.NoLoss) {
		force = " --force"
	}
	switch {
	case p.Status == model.StatusDead && (f.Awaits(p) || p.Unmanaged()):
		commands = append(commands, "hb_takeover"+force)
	case f.needsConfirmation(p):
		commands = append(commands, "hb_takeover --off "+p.Name+force)
	}
	confirms := len(commands) > 0
	undecided := p.FencePending() && !p.Fence().Failed || f.votes.Enforced() && !f.votes.Evidence().MayContinue() && !f.life.InMaintenance()
	for _, m := range f.storage.Mirrors {
		command := ""
		switch t := f.storage.Evidence(m.Resource()).Tracking; {
		case f.groups.MirrorIsIdle(m):
		case f.storage.IsStale(m.Resource()), t != nil && (t.NeedsForce() || confirms && t.Disk == arbiter.NeverMet && !f.witness.Elected()):
			if demote := "drbdadm secondary " + m.Resource(); m.Primary && f.storage.IsStale(m.Resource()) && !slices.Contains(commands, demote) {
				commands = append(commands, demote) // Only a new promotion counts as the operator's choice.
			}
			command = "drbdadm primary --force " + m.Resource()
		case !confirms && !undecided && m.AwaitsFencing():
			command = "drbdadm resume-io " + m.Resource()
		}
		if command != "" && !slices.Contains(commands, command) {
			commands = append(commands, command)
		}
	}
	return commands
}

// AwaitsOperator reports whether a group runs nowhere because nothing proves that p has stopped.
func (f *Controller) AwaitsOperator(p *roster.Peer) bool {
	for g := range f.groups.Here {
		if !f.groups.Here[g].State.Runs() && !f.groups.Disabled(g) && f.roster.Allowed(f.roster.Self, g) {
			return p.Unfenced() && f.votes.Unproven(p)
		}
	}
	return false
}

// needsConfirmation reports whether something waits until the operator confirms that p is off.
func (f *Controller) needsConfirmation(p *roster.Peer) bool {
	if f.AwaitsOperator(p) {
		return true
	}
	stopsItself := f.votes.Enforced() && f.votes.Evidence().MayTakeOver() && !f.votes.StoppedBy(p).IsZero()
	if s := p.Fence(); f.votes.AwaitsOperator(p) || s != nil && s.Failed && s.TriesLeft == 0 && p.DeclaredDead() && !stopsItself {
		return true
	}
	for _, m := range f.storage.Tracked() {
		if t := f.storage.Tracking(m); m.Group != "" && p.DeclaredDead() && t.Obstacle() != "" && !t.NeedsForce() {
			return true // failover_lease has expired.
		}
	}
	return false
}
