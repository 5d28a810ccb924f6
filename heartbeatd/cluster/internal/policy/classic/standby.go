package classic

import (
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/transport"
	"example.org/classicha.git/heartbeatd/cluster/internal/policy"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/roster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/wire/message"
)

// standby is a switchover in three phases (heartbeat-wire 13.6). The releasing node sends "me", and the taker answers "other".
// The releasing node stops the groups and sends "done". The taker starts them and sends "done".
type standby struct {
	state    standbyState
	ours     bool        // this node releases; otherwise it takes
	class    model.Class // seen from the releasing node, as on the wire
	working  bool        // this node's scripts are running or have run
	asked    bool        // this node has sent "done", and waits for the taker's
	crossed  bool        // both nodes sent a request at once, and each has ignored the other's
	returns  model.Class // what auto_failback gives back later, seen from the taker
	since    uint64      // sequence number of the peer's opening message; an older "done" is for an earlier switchover
	deadline time.Time
}

type standbyState uint8

const (
	standbyNot standbyState = iota
	standbyMe
	standbyOther
	standbyDone
)

const (
	StandbyReply = 10 * time.Second
	standbyRun   = time.Hour
)

func (s standbyState) String() string { return [...]string{"", "me", "other", "done"}[s] }

// requested reports whether this node has asked the peer to take a class, and waits for the answer.
func (s *standby) requested() bool { return s.state == standbyMe && !s.working }

// promised reports whether this node has agreed to take a class, and waits for the peer to release it.
func (s *standby) promised() bool { return s.state == standbyOther && !s.working }

// released reports whether this node has given up the class.
func (s *standby) released() bool { return s.state == standbyDone && s.ours }

// taking reports whether this node is starting the class that the peer has released.
func (s *standby) taking() bool { return s.state == standbyDone && !s.ours }

// becomeLeaving records this node's request that the peer take a class.
func (c *Policy) becomeLeaving(class model.Class) {
	c.standby = standby{state: standbyMe, ours: true, class: class, deadline: c.clock.Now.Add(StandbyReply)}
}

// becomeTaker records that this node has agreed to take a class. since is the sequence number of the request.
func (c *Policy) becomeTaker(class model.Class, since uint64) {
	c.standby = standby{state: standbyOther, class: class, returns: c.displaced(class.Swap()), since: since, deadline: c.clock.Now.Add(2 * StandbyReply)}
}

// becomeWorking records that the scripts of the switchover are running.
func (s *standby) becomeWorking(state standbyState, now time.Time) {
	s.state, s.working, s.deadline = state, true, now.Add(standbyRun)
}

// becomeReleased records that the class has stopped here, so that the taker can start it.
func (s *standby) becomeReleased() { s.state, s.asked = standbyDone, true }

func (c *Policy) endStandby() {
	c.standby = standby{}
	c.report("")
}

func (c *Policy) AskResources(p *roster.Peer, m *message.Message) {
	class, ok := model.ParseClass(m.Get("rsc_hold"))
	info := m.Get("info")
	if c.state == policy.Shutdown {
		return // This is the taker's confirmation of what this node has released.
	}
	if !ok || c.state == policy.Init {
		c.ignored(info, p)
		return
	}
	s := &c.standby
	own := p == c.roster.Self
	seq, _ := transport.HexField(m, "seq")
	if !own && info == "done" && s.state != standbyNot && seq <= s.since {
		return
	}
	switch {
	case info == "me":
		if !own && !c.roster.AcceptReport(p, m) {
			return // This is a retransmission, and the peer has sent a newer report.
		}
		c.handleStandbyRequest(p, own, class, seq)
		if s.promised() && s.since == seq && m.Get(fieldStale) != "" && c.cfg.AutoFailback == model.FailbackOn {
			s.returns = class.Swap() & model.HoldForeign
		}
	case info == "other" && own:
	case info == "other" && s.requested() && class == s.class:
		c.roster.AcceptReport(p, m)
		s.since = seq
		c.release()
	case info == "done" && own && s.state == standbyMe:
		s.becomeReleased()
		c.log.Infof("Local standby process completed [%s].", s.class)
	case info == "done" && own && s.taking():
		c.becomeOurs(s.class.Swap(), s.returns&s.class.Swap())
		c.endStandby()
	case info == "done" && !own && s.promised():
		s.class = class // What the peer has released counts, not what it requested.
		c.take(p)
	case info == "done" && !own && s.released():
		c.log.Infof("Other node completed standby takeover of %s resources.", s.class)
		p.Claims.Acquired(s.class.Swap())
		c.endStandby()
	case info == "done" && own && s.state == standbyNot:
		// The end of an acquisition after the other's graceful stop.
	case info == "done" && p.ShutDown():
	case info == "other" && s.requested():
		// This answers an earlier request. The current one is still open.
	default:
		c.ignored(info, p)
		if !own && s.state == standbyNot {
			c.report("") // The peer learns that no switchover is in progress here.
		}
	}
}

// MayAsk reports whether this node would accept its own standby request now. Otherwise the request is not sent, so that the peer
// never answers one that this node has dropped.
func (c *Policy) MayAsk() bool {
	return !c.refused(c.roster.Self, true)
}

// refused reports whether a standby request of p must be refused now, and logs why.
func (c *Policy) refused(p *roster.Peer, own bool) bool {
	s := &c.standby
	switch {
	case c.life.InMaintenance():
		c.log.Warnf("%s: it neither releases nor takes over groups; run \"hb maint off\" to end maintenance mode", c.roster.MaintenanceText(c.roster.Self))
	case own && c.other != nil && c.other.InMaintenance():
		c.log.Warnf("%s: it does not take over groups; run \"hb maint off\" on that node to end maintenance mode", c.roster.MaintenanceText(c.other))
	case own && (c.other == nil || !c.other.Active()):
		c.log.Warnf("No other node is active.  Standby request cancelled.")
	case own && c.failover.RefusesTarget(c.other), !own && c.failover.RefusesTarget(c.roster.Self):
	case s.state != standbyNot:
		c.log.Warnf("Standby in progress- new request from %s ignored [%d seconds left]", p.Name, int(s.deadline.Sub(c.clock.Now).Seconds()))
	case c.state != policy.Stable || !c.groups.Jobs.Idle():
		c.log.Warnf("standby message [me] from %s ignored.  Local resources are in flux.", p.Name)
	case own && !c.other.Claims.Stable:
		c.log.Warnf("standby message [me] from %s ignored.  Other side is in flux.", p.Name)
	default:
		return false
	}
	return true
}

func (c *Policy) ignored(info string, p *roster.Peer) {
	l := model.Error
	if info == "done" && c.standby.state == standbyNot {
		l = model.Debug // This ends an acquisition that was not part of a switchover.
	}
	c.log.Logf(l, "Ignored standby message '%.20s' from %s in state %d", info, p.Name, c.standby.state)
}

func (c *Policy) handleStandbyRequest(p *roster.Peer, own bool, class model.Class, seq uint64) {
	if s := &c.standby; !own && s.requested() {
		s.crossed = true
	}
	if class == model.HoldNone || c.refused(p, own) || !own && (c.refusesBlindFailback(p, class) || c.refusesStale(p, class)) {
		return
	}
	c.log.Infof("%s wants to go standby [%s]", p.Name, class)
	if own {
		c.becomeLeaving(class)
		return
	}
	c.becomeTaker(class, seq)
	c.out.Send(message.New("t", "ask_resources", "rsc_hold", class.String(), "info", "other"))
}

// release handles the peer's "other": it stops the class, and then sends "done".
func (c *Policy) release() {
	s := &c.standby
	c.log.Infof("standby: %s can take our %s resources", c.other.Name, s.class)
	before, beforeTook := c.held&s.class, c.took&s.class
	c.becomeFree(s.class)
	s.becomeWorking(standbyMe, c.clock.Now)
	c.report("standby")
	c.log.Infof("give up %s HA resources (standby).", s.class)
	class := s.class
	c.groups.Enqueue(model.Release, c.groupsOf(class), false, func(stuck []int) {
		if len(stuck) > 0 {
			c.takeBack(before, beforeTook, stuck)
			return
		}
		c.log.Infof("%s HA resource release completed (standby).", class)
		if c.standby.state != standbyMe || !c.standby.ours {
			if c.state == policy.Stable {
				c.report("") // cancelled in the meantime
			}
			return
		}
		c.out.Send(message.New("t", "ask_resources", "rsc_hold", class.String(), "info", "done"))
	})
}

// takeBack cancels a switchover after a failed stop. This node holds the classes again, along with any taken over since, and
// restarts the groups that did stop. A class that the peer holds too is not started. If it has stopped completely here, it stays
// with the peer, which would otherwise give way to a class that does not run.
func (c *Policy) takeBack(held, took model.Class, stuck []int) {
	c.log.Critf("standby cancelled: not all resources could be stopped here")
	var there model.Class
	if c.other.Alive() {
		there = c.other.Claims.Holds.Swap()
	}
	held &^= there &^ c.stuck()
	c.becomeOurs(held, took&held)
	again := slices.DeleteFunc(c.groupsOf(held&^there), func(g int) bool { return slices.Contains(stuck, g) })
	c.gate.Start(again, false, func(failed []int) { c.acquired(failed) })
	c.endStandby()
}

// take handles the peer's "done": it starts the class, and then sends "done".
func (c *Policy) take(p *roster.Peer) {
	s := &c.standby
	c.log.Infof("standby: acquire [%s] resources from %s", s.class, p.Name)
	s.becomeWorking(standbyDone, c.clock.Now)
	p.Claims.Released(s.class)
	p.Unclean.Explained(s.class) // The peer has stopped every group of the class.
	class := s.class
	j := c.gate.Start(c.groupsOf(class.Swap()), false, func(failed []int) {
		c.log.Infof("Standby resource acquisition done [%s].", class)
		if c.standby.state != standbyDone || c.standby.ours {
			// The peer has died or restarted meanwhile. This node holds what it has started, unless it is releasing that.
			c.becomeOurs(class.Swap()&^c.classOf(c.groups.Jobs.Releases()...), model.HoldNone)
			c.report("")
		} else {
			c.out.Send(message.New("t", "ask_resources", "rsc_hold", class.String(), "info", "done"))
		}
		c.acquired(failed)
	})
	j.ForSwitchover()
}

// cancelStandby abandons the switchover in progress, if any.
func (c *Policy) cancelStandby() {
	s := &c.standby
	if s.state == standbyNot {
		return
	}
	c.log.Infof("Cancelling pending standby operation")
	if s.taking() {
		c.becomeOurs(s.class.Swap(), model.HoldNone) // it was released to us, and is being started here
	}
	if s.ours && len(c.failedKeys()) > 0 {
		c.offerAgain()
	}
	*s = standby{}
}

// offerAgain schedules a new offer of the failed groups after their switchover was cancelled.
func (c *Policy) offerAgain() {
	c.offers = map[int]uint64{}
	c.giveUpAt = c.clock.Now.Add(offerAgain)
}

func (c *Policy) standbyTimers() {
	s := &c.standby
	if s.state == standbyNot || !c.clock.Due(s.deadline) {
		return
	}
	if s.requested() {
		c.log.Warnf("No reply to standby request.  Standby request cancelled.")
		if s.crossed && c.cfg.Node > c.other.Name { // Otherwise the retries would collide forever.
			c.yieldsUntil = c.clock.Now.Add(2 * StandbyReply)
		}
	} else if s.released() && c.other.Claims.Holds.Swap()&s.class == s.class {
		c.log.Infof("Other node completed standby takeover of %s resources.", s.class)
	} else {
		c.log.Errorf("standby of %s resources timed out", s.class)
	}
	c.cancelStandby()
	if !c.giveUpAt.IsZero() && c.clock.Now.Before(c.yieldsUntil) { // The peer's offer of a failed group comes first.
		c.giveUpAt = c.giveUpAt.Add(2 * StandbyReply)
	}
	c.report("")
	c.failbackAt = c.clock.Now.Add(time.Second)
}

// considerFailback gives back the class that this node took over, once the peer is stable (auto_failback on).
func (c *Policy) considerFailback() {
	c.failbackAt = time.Time{}
	if c.cfg.AutoFailback != model.FailbackOn || c.held&c.took&model.HoldForeign == 0 || !c.otherAlive() || c.state != policy.Stable || c.life.InMaintenance() || c.other.InMaintenance() {
		return
	}
	// After a partition both nodes hold everything. contest resolves that, not a switchover.
	if !c.mayGive() || c.contested || c.other.Claims.Holds&model.HoldLocal != 0 {
		c.log.Logf(model.Debug, "Auto failback delayed.")
		c.failbackAt = c.clock.Now.Add(time.Second)
		return
	}
	if c.clock.Now.Before(c.yieldsUntil) {
		c.failbackAt = c.yieldsUntil
		return
	}
	if !c.fitness.MayFailBack(c.other, c.groupsOf(model.HoldForeign)) {
		c.failbackAt = model.Later(c.fitness.FailbackTime(c.other), c.clock.Now.Add(time.Second)) // The mirrors may take longer to sync.
		return
	}
	c.out.Send(message.New("t", "ask_resources", "rsc_hold", "foreign", "info", "me"))
}

// retry handles hb_takeover on this node: it starts the held groups again whose start has failed.
func (c *Policy) retry(class model.Class) {
	var again []int
	for _, g := range c.groupsOf(class & c.held) {
		if c.groups.Here[g].State == model.GroupFailed {
			again = append(again, g)
		}
	}
	if len(again) == 0 || !c.quiet() {
		return
	}
	c.log.Infof("hb takeover: retrying the groups that failed to start on this node")
	c.offers = map[int]uint64{}
	c.gate.Start(again, false, func(failed []int) {
		c.acquired(failed)
		c.report("")
	})
}

// TakeoverRequest turns hb_takeover on the peer into a standby request of this node. As in Heartbeat 3.0.6, "failback" means all
// classes.
func (c *Policy) TakeoverRequest(p *roster.Peer, m *message.Message) {
	word := m.Get("rsc_hold")
	class, ok := model.ParseClass(word)
	if !ok || class == model.HoldNone {
		return
	}
	if p == c.roster.Self {
		c.retry(class)
		return
	}
	class = class.Swap()
	if word == "failback" {
		class = model.HoldAll
	}
	if c.held&class == 0 {
		c.log.Infof("hb takeover from %s: none of the requested groups run on this node", p.Name)
		return
	}
	if !c.MayAsk() {
		return
	}
	c.out.Send(message.New("t", "ask_resources", "rsc_hold", class.String(), "info", "me"))
}
