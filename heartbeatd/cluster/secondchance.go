package cluster

import (
	"time"

	"example.org/classicha.git/heartbeatd/monitor"
)

// This file lets a marked node get a group back when the group fails on the active node and no unmarked node can take
// it. The marked node offers itself only on evidence that the service is not broken everywhere:
//
//   - the group has passed its checks on another node since the mark, or
//   - the check that failed here passes here now, while the group fails on the active node.
//
// Each mark doubles the time that this evidence needs, so a service that keeps crashing on all nodes comes to rest.

// The letters in the second half of fieldHealth, which the previous release does not read.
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

// mark bars this node from group g, because the monitor cause has failed or the group did not start.
func (n *Node) mark(g, cause int) {
	h := &n.here[g]
	n.dropStandbyCheck(g)
	if !h.marked {
		h.chance = chance{}
	}
	c := chance{marks: h.chance.marks + 1, markedAt: n.now, cause: cause}
	if h.chance.standby != standbyFails {
		c.standby = standbyMisleading
	}
	c.round = c.marks
	for _, p := range n.others {
		if n.markedAt(p, g) {
			c.round++
		}
	}
	h.marked, h.chance = true, c
}

// offers reports that the marked node p takes group g if no other node can.
func (n *Node) offers(p *peer, g int) bool {
	if p != n.self {
		return n.chanceAt(p, g) == chanceOffered
	}
	h := &n.here[g]
	return h.marked && h.state == GroupStopped && (h.chance.proven || h.chance.standby == standbyPasses)
}

func (n *Node) chanceAt(p *peer, g int) byte {
	if at := len(n.cfg.Groups) + g; p.alive() && at < len(p.picture.health) {
		return p.picture.health[at]
	}
	return chanceNone
}

// chanceLetter is this node's letter for group g.
func (n *Node) chanceLetter(g int) byte {
	if n.offers(n.self, g) {
		return chanceOffered
	}
	if n.here[g].state != GroupRunning {
		return chanceNone
	}
	passed, pending := false, false
	for _, i := range n.monitorsOf(g) {
		switch m := &n.services.list[i]; {
		case m.State == monitor.Unable:
		case m.ill:
			return chanceFailed
		case m.State == monitor.Well, m.State == monitor.Doubt:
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

// chanceTimers gathers the evidence. It needs no timer of its own, because each heartbeat runs it.
func (n *Node) chanceTimers() {
	for g := range n.here {
		switch h := &n.here[g]; {
		case !h.marked:
			n.dropStandbyCheck(g)
		case h.state == GroupStopped:
			n.watchActiveNode(g)
		default:
			n.dropStandbyCheck(g)
			h.chance.proven, h.chance.passesSince = false, time.Time{}
			if n.chanceLetter(g) == chancePasses {
				h.chance.standby = standbyFails
			} else if h.chance.standby == standbyPasses {
				h.chance.standby = standbyOnTrial
			}
		}
	}
}

func (n *Node) watchActiveNode(g int) {
	c, letter := &n.here[g].chance, byte(chanceNone)
	if p := n.runnerOf(g); p != nil {
		letter = n.chanceAt(p, g)
	}
	if letter == chancePasses {
		if c.passesSince.IsZero() {
			c.passesSince = n.now
		}
		c.proven = c.proven || n.now.Sub(c.passesSince) >= chancePause(c.round)
		if c.standby != standbyMisleading {
			c.standby = standbyFails
		}
	} else {
		c.passesSince = time.Time{}
	}
	// A check of the virtual IP passes on any node while the active node serves, so it is run only while that one fails.
	switch {
	case letter != chanceFailed || !n.mayCheckOnStandby(g):
		n.dropStandbyCheck(g)
	case c.ask == 0 && !n.now.Before(c.nextAsk):
		n.services.askID++
		c.ask = n.services.askID
		n.do(Ask{Monitor: c.cause, ID: c.ask})
	}
}

func (n *Node) mayCheckOnStandby(g int) bool {
	c := &n.here[g].chance
	if c.cause == noCause || !n.cfg.Monitors[c.cause].OwnCheck || c.standby == standbyMisleading {
		return false
	}
	idle := n.shutdown.phase == running && !n.handsOff() && !n.jobs.about(g)
	return idle && n.now.Sub(c.markedAt) >= chancePause(c.round-freeStandbyChances)
}

func (n *Node) dropStandbyCheck(g int) {
	if c := &n.here[g].chance; c.ask != 0 {
		n.do(DropAsk{ID: c.ask})
		c.ask = 0
	}
}

// standbyAnswered takes the answer to a standby check, and reports whether ev is one.
func (n *Node) standbyAnswered(ev Answered) bool {
	m := n.cfg.Monitors[ev.Monitor]
	c := &n.here[m.Group].chance
	if ev.ID == 0 || ev.ID != c.ask {
		return false
	}
	was := c.standby
	c.ask, c.nextAsk, c.standby = 0, n.now.Add(m.Interval), standbyFails
	if ev.Answer == monitor.Good || ev.Answer == monitor.Degraded {
		c.standby = standbyPasses
	}
	if c.standby == standbyPasses && was != standbyPasses {
		name, key := n.serviceName(ev.Monitor)
		n.log(Info, "the check of %s passes on this node again, so group %s may run here again", name, key)
	}
	return true
}
