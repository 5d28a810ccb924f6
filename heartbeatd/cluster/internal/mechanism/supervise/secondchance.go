package supervise

import (
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/monitor"
)

// This file lets a marked node get a group back when the group fails on the active node and no unmarked node can take
// it. The marked node offers itself only on evidence that the service is not broken everywhere:
//
//   - the group has passed its checks on another node since the mark, or
//   - the check that failed here passes here now, while the group fails on the active node.
//
// Each mark doubles the time that this evidence needs, so a service that keeps crashing on all nodes comes to rest.

// The letters in the second half of FieldHealth, which the previous release does not read.
const (
	chanceNone    = '-'
	chancePasses  = 'p' // the group runs there and passes its checks
	chanceFailed  = 'f' // the group runs there and has failed
	chanceOffered = 'o' // the node is marked, and takes the group if nobody else can
)

const (
	firstChancePause = 30 * time.Second
	maxDoublings     = 20
	// freeStandbyChances is the number of further marks without a pause if a check passes on the standby.
	// It allows rolling restarts of a service that runs on all nodes.
	freeStandbyChances = 2
	noCause            = -1
)

// chance is what a node knows about a group for which it is marked.
type chance struct {
	marks    int // how often this node has been marked since it was last unmarked
	round    int // marks, plus the other nodes that were marked at the last one
	markedAt time.Time
	cause    int // the monitor that failed, or noCause

	passesSince time.Time // the group has passed its checks on another node since then
	proven      bool      // it has done so for long enough
	standby     standbyResult
	ask         uint64 // the ID of the standby check in progress, or 0
	nextAsk     time.Time
}

// standbyResult is what the check that failed says while this node does not run the group.
type standbyResult uint8

const (
	standbyFails      standbyResult = iota // or it has not been run
	standbyPasses                          // this node offers itself
	standbyOnTrial                         // the group has come back, and has not passed its checks yet
	standbyMisleading                      // it never did, so the check says nothing about a stopped service
)

func chancePause(round int) time.Duration {
	if round <= 1 {
		return 0
	}
	return firstChancePause << min(round-2, maxDoublings)
}

// StartFailed marks a monitored group that could not be started on this node.
func (s *Supervisor) StartFailed(g int) {
	if len(s.groups[g].monitors) > 0 {
		s.mark(g, noCause)
	}
}

// ForgetFailedStart undoes StartFailed.
func (s *Supervisor) ForgetFailedStart(g int) {
	if h := &s.groups[g]; h.chance.cause == noCause {
		h.marked = false
	}
}

// mark bars this node from group g, because the monitor cause has failed or the group did not start.
func (s *Supervisor) mark(g, cause int) {
	h := &s.groups[g]
	s.dropStandbyCheck(g)
	if !h.marked {
		h.chance = chance{}
	}
	c := chance{marks: h.chance.marks + 1, markedAt: s.cluster.Now(), cause: cause}
	if h.chance.standby != standbyFails {
		c.standby = standbyMisleading
	}
	c.round = c.marks
	for _, node := range s.Others {
		if s.Marked(node, g) {
			c.round++
		}
	}
	h.marked, h.chance = true, c
}

// Marked reports whether a node has given up group g because a service failed there.
func (s *Supervisor) Marked(node, g int) bool {
	if node == s.Self {
		return s.groups[g].marked
	}
	return s.peers[node].letter(g) == healthMarked
}

// unmarkIfHealthy ends the mark of a group whose services have been healthy for long on any node.
func (s *Supervisor) unmarkIfHealthy(g int) {
	if h := &s.groups[g]; h.marked {
		healthyOn := func(node int) bool { return s.cluster.Alive(node) && s.peers[node].letter(g) == healthWell }
		h.marked = s.healthLetter(g) != healthWell && !slices.ContainsFunc(s.Others, healthyOn)
	}
}

// Offers reports that a marked node takes group g if no other node can.
func (s *Supervisor) Offers(node, g int) bool {
	if node != s.Self {
		return s.chanceAt(node, g) == chanceOffered
	}
	h := &s.groups[g]
	evidence := h.chance.proven || h.chance.standby == standbyPasses
	return h.marked && evidence && s.cluster.Stopped(g)
}

func (s *Supervisor) chanceAt(node, g int) byte {
	if !s.cluster.Alive(node) {
		return chanceNone
	}
	return s.peers[node].letter(len(s.groups) + g)
}

// chanceLetter is this node's letter for group g.
func (s *Supervisor) chanceLetter(g int) byte {
	if s.Offers(s.Self, g) {
		return chanceOffered
	}
	if !s.cluster.Running(g) {
		return chanceNone
	}
	passed, pending := false, false
	for _, i := range s.groups[g].monitors {
		switch m := &s.services[i]; {
		case m.State == monitor.Unable:
		case m.failing:
			return chanceFailed
		case m.State.Alive():
			passed = true
		default:
			pending = true
		}
	}
	if passed && !pending {
		return chancePasses
	}
	return chanceNone
}

// Works reports whether group g runs on this node, and none of its services has failed.
func (s *Supervisor) Works(g int) bool {
	return s.cluster.Running(g) && s.chanceLetter(g) != chanceFailed
}

// gatherEvidence needs no timer of its own, because each heartbeat runs it.
func (s *Supervisor) gatherEvidence(g int) {
	switch h := &s.groups[g]; {
	case !h.marked:
		s.dropStandbyCheck(g)
	case s.cluster.Stopped(g):
		s.watchActiveNode(g)
	default:
		s.dropStandbyCheck(g)
		h.chance.proven, h.chance.passesSince = false, time.Time{}
		if s.chanceLetter(g) == chancePasses {
			h.chance.standby = standbyFails
		} else if h.chance.standby == standbyPasses {
			h.chance.standby = standbyOnTrial
		}
	}
}

func (s *Supervisor) watchActiveNode(g int) {
	c, letter, now := &s.groups[g].chance, byte(chanceNone), s.cluster.Now()
	if node, ok := s.cluster.ActivePeer(g); ok {
		letter = s.chanceAt(node, g)
	}
	if letter == chancePasses {
		if c.passesSince.IsZero() {
			c.passesSince = now
		}
		c.proven = c.proven || now.Sub(c.passesSince) >= chancePause(c.round)
		if c.standby != standbyMisleading {
			c.standby = standbyFails
		}
	} else {
		c.passesSince = time.Time{}
	}
	// A check of the virtual IP passes on any node while the active node serves, so it is run only while that one fails.
	switch {
	case letter != chanceFailed || !s.mayCheckOnStandby(g):
		s.dropStandbyCheck(g)
	case c.ask == 0 && !now.Before(c.nextAsk):
		c.ask = s.ask(c.cause)
	}
}

func (s *Supervisor) mayCheckOnStandby(g int) bool {
	c := &s.groups[g].chance
	if c.cause == noCause || !s.Monitors[c.cause].OwnCheck || c.standby == standbyMisleading {
		return false
	}
	return s.cluster.Undisturbed(g) && s.cluster.Now().Sub(c.markedAt) >= chancePause(c.round-freeStandbyChances)
}

func (s *Supervisor) dropStandbyCheck(g int) {
	if c := &s.groups[g].chance; c.ask != 0 {
		s.out.DropAsk(c.ask)
		c.ask = 0
	}
}

func (s *Supervisor) standbyAnswered(i int, answer monitor.Answer) {
	c := &s.groups[s.Monitors[i].Group].chance
	was := c.standby
	c.ask, c.nextAsk, c.standby = 0, s.cluster.Now().Add(s.Monitors[i].Interval), standbyFails
	if answer == monitor.Good || answer == monitor.Degraded {
		c.standby = standbyPasses
	}
	if c.standby == standbyPasses && was != standbyPasses {
		name, _ := s.names(i)
		s.out.Logf(model.Info, "the check of %s passes on this node again, so group %s may run here again", name, s.label(i))
	}
}
