package world

import "time"

// This file says what a cell must achieve. It judges by what was done to the machines, and never asks a core.

// damage is what is wrong with one node.
type damage uint32

const (
	dead        damage = 1 << iota // Nothing can power it on.
	switchedOff                    // Its BMC can power it on.
	rebooted
	frozen      // It does nothing until the fault ends, and then resumes.
	hung        // Its kernel hangs. Without a watchdog, it is frozen.
	unfed       // heartbeatd hangs, so a watchdog resets the node.
	daemonFault // systemd restarts a daemon.
	noDisk
	noSystemDisk
	stale // Its disk works, but lacks acknowledged writes.
	noClients
	noReplication
	noManagement // It reaches neither the witness nor its peer's BMC.
	partitioned  // It reaches everything but its peer.
	noWitness
	noBMC // Its own BMC does not answer.
	slowBMC
	unmeasured // No fence operation has shown how slow its BMC is.
	crashed    // The service needs a restart.
	noService  // The service does not start on it.
	unmanaged  // It is in maintenance mode.
	switching  // The group is on its way from one node to the other.
)

func (d damage) has(any damage) bool { return d&any != 0 }

// The roles before the fault.
const (
	active = iota
	standby
)

// situation is the damage of both nodes, by role.
type situation [2]damage

// situation adds up the state and the fault. A part that the setup lacks counts as broken.
func (c cell) situation() (before, after situation) {
	before = situation{c.state.active, c.state.standby}
	for role := range before {
		if !c.has(witness) {
			before[role] |= noWitness
		}
		if !c.has(bmc) {
			before[role] |= noBMC
		}
	}
	after = before
	after[c.role] |= c.fault.own
	after[1-c.role] |= c.fault.peer
	if after[c.role].has(hung|unfed) && settingsOfInit()[c.setup].watchdog > 0 {
		after[c.role] |= rebooted
	} else if after[c.role].has(hung) {
		after[c.role] |= frozen
	}
	return before, after
}

func (s situation) either(d damage) bool { return (s[active] | s[standby]).has(d) }

func (s situation) up(n int) bool { return !s[n].has(dead | switchedOff | frozen | rebooted) }

// separated reports whether no link carries heartbeats.
func (s situation) separated() bool {
	return s.either(partitioned) || s.either(noClients) && s.either(noReplication) && s.either(noManagement)
}

func (s situation) canFence(n int) bool { return !s[n].has(noManagement) && !s[1-n].has(noBMC) }

// winsOnSilence reports whether a node may continue without any evidence, which only one of the two may do. It is the
// active node, if it has the only copy or if one of the nodes could not vote.
func (s situation) winsOnSilence(n int) bool {
	return n == active && (s[standby].has(noDisk|stale) || s.either(noWitness|noManagement))
}

// standbyWins reports whether the nodes are separated, and only the standby can get a proof. It has to use that proof,
// because it sees the same as if the active node hung.
func (s situation) standbyWins(before situation) bool {
	activeVotes := !s[active].has(noWitness|noManagement) && !before.winsOnSilence(active)
	return s.separated() && s.canFence(standby) && !s.canFence(active) && !activeVotes && s.obstacle(standby, before) == none
}

// afterBoot is the situation once each node has booted that does so by itself, or that its peer can power on.
func (s situation) afterBoot() situation {
	for n := range s {
		if s[n].has(rebooted) || s[n].has(switchedOff|frozen) && s.up(1-n) && s.canFence(1-n) && !s[1-n].has(unmanaged) {
			s[n] = s[n]&^(switchedOff|frozen|rebooted) | crashed
		}
	}
	return s
}

// obstacle is the first condition of progress that a node does not meet.
type obstacle int

const (
	lacksData obstacle = iota
	cannotServe
	mustNotStart
	lacksProof
	none
)

func (s situation) obstacle(n int, before situation) obstacle {
	peer := 1 - n
	hasCopy := func(n int) bool { return s.up(n) && !s[n].has(noDisk|stale) }
	starts := n == standby || s[n].has(crashed)
	// A vote proves nothing against a peer that continues without one, or that must not stop its services.
	votes := !s[n].has(noWitness|noManagement) && !before.winsOnSilence(peer) && (!starts || !s[peer].has(unmanaged))
	// A fence device replaces the vote only if the nodes had agreed on that. A fenced peer could otherwise boot and win it.
	fences := s.canFence(n) && (!s[n].has(noWitness) || before.either(noWitness|noManagement))
	switch {
	case !hasCopy(n) && (!hasCopy(peer) || s.either(noReplication|partitioned)):
		return lacksData
	case !s.up(n) || s[n].has(noClients|noService|noSystemDisk):
		return cannotServe
	case s[n].has(unmanaged) && starts, n == standby && s[active].has(unmanaged) && s.up(active) && !s.separated():
		return mustNotStart
	case s.up(peer) && !s.separated(), fences, votes, before.winsOnSilence(n) && (!starts || !s[peer].has(unmanaged)):
		return none
	}
	return lacksProof
}

// racesBlindly reports whether only the delay can decide a fence race, and the nodes cannot know that it is too short.
func (s situation) racesBlindly() bool {
	return s.either(unmeasured) && s.either(noWitness) && s.canFence(active) && s.canFence(standby) &&
		!s.either(noDisk|stale|switching) && !s[standby].has(unmanaged)
}

// bootLimit is the limit if the only node that could serve has to boot.
const bootLimit = 35*second + bootTime + 2*second

// limit returns the longest outage that X2 allows, or 0 if an exception applies.
func (c cell) limit(w *World) time.Duration {
	before, s := c.situation()
	best := func(s situation) obstacle { return max(s.obstacle(active, before), s.obstacle(standby, before)) }
	now, later := best(s), best(s.afterBoot())
	if now != none {
		if c.fault.class == sitePower && later == none && before.winsOnSilence(active) &&
			w.except("bootProvesNothing", !c.has(witness) || !before[1-c.role].has(noDisk|stale)) {
			return 0
		}
		if w.except("noCurrentCopy", later == lacksData) || w.except("noNodeCanServe", later == cannotServe) ||
			w.except("startsAreForbidden", later == mustNotStart) || w.except("silenceProvesNothing", later == lacksProof) {
			return 0
		}
		if w.except("onlyCopyIsPaused", s.either(frozen) && c.has(witness) && !before.either(noWitness|noManagement)) {
			return 0
		}
		if w.except("hangLooksLikeIsolation", s.either(frozen)) {
			return bootLimit + 4*w.base.FenceDelay
		}
		return bootLimit + c.voteTime()
	}
	if !c.has(witness) && (w.except("resetCannotBeReported", s[active].has(noSystemDisk) && !s.canFence(standby)) ||
		w.except("ownerIsUnknown", s.either(switching) && s[standby].has(dead))) {
		return 0
	}
	if w.except("unmeasuredFenceTime", s.racesBlindly()) {
		w.healthy = [2]bool{}
		return 0
	}
	var limit time.Duration
	undisturbed := (c.role == standby || c.fault.class == ofLink) && !s[active].has(switching|noDisk) && !s.standbyWins(before)
	switch silent := !s.up(standby) || s.separated(); {
	case c.fault.class == hungService:
		limit = 30 * second
	case c.has(bmc) && before.either(noWitness|noManagement) && silent && s.obstacle(standby, before) != none && !s.canFence(active):
		limit = 26 * second // The standby's lease has to end.
	case undisturbed:
		limit = 10 * second
	case c.voteTime() > 0 && s.either(switching):
		limit = 35 * second // A node that runs a script cannot pause. If the vote is late, it restarts and waits for initdead.
	default:
		limit = 25 * second
	}
	if s.either(slowBMC) && s.either(noWitness|noManagement) {
		limit += slowPowerOff
		if s.standbyWins(before) {
			limit += slowPowerOff - w.base.FenceDelay // The standby must first leave that time to the active node.
		}
	}
	return limit + c.voteTime()
}

// voteTime is what the slowest store adds to a vote. A standby takes the first four requests for an outage, waits for
// deadtime, and asks again.
func (c cell) voteTime() time.Duration {
	if c.setup == "B-slow" {
		return 12 * second
	}
	return 0
}

// healthy reports whether X3 forbids a reset of a node. Of two separated nodes, the one that need not serve may be fenced.
func (c cell) healthy(n int) bool {
	before, s := c.situation()
	loses := s.obstacle(1-n, before) == none && (n == standby && !s.standbyWins(before) || s.obstacle(n, before) != none || s.either(switching) || n == active && s.standbyWins(before))
	return s.up(n) && !s[n].has(unfed|daemonFault|noDisk|noClients) && (!s.separated() || !loses)
}
