// Package classic is Heartbeat's policy for two nodes with auto_failback on or off.
//
// A node holds classes, not groups: local is all groups that prefer it, and foreign is the rest. A class moves by a
// handshake (standby.go) or a failover (peer.go). The peer may be Heartbeat 3.0.6, so the messages and their order must not
// change.
package classic

import (
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/arbiter"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/carrier"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/eventlog"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/supervise"
	"example.org/classicha.git/heartbeatd/cluster/internal/policy"
	"example.org/classicha.git/heartbeatd/cluster/internal/policy/fitness"
	"example.org/classicha.git/heartbeatd/cluster/internal/safety/failover"
	"example.org/classicha.git/heartbeatd/cluster/internal/safety/gate"
	"example.org/classicha.git/heartbeatd/cluster/internal/settings"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/groups"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/lifecycle"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/reports"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/roster"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/storage"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/votes"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/wire/message"
)

// Outlet is what this package can request of the node.
type Outlet interface {
	AnnounceGroups(groups []int)
	Released(stuck []int)
	Send(m *message.Message)
}

// Policy is the resource protocol of two nodes with auto_failback on or off
// (heartbeat-wire 13.2 to 13.6). Ownership is kept in two bits, local and foreign.
type Policy struct {
	policy.Defaults

	cfg      *settings.Config
	clock    *model.Clock
	log      *eventlog.Log
	life     *lifecycle.State
	roster   *roster.Roster
	groups   *groups.Table
	reports  *reports.Exchange
	votes    *votes.Tally
	storage  *storage.State
	failover *failover.Controller
	gate     *gate.Gate
	fitness  *fitness.Judge
	carriers *carrier.Tracker
	services *supervise.Supervisor
	out      Outlet

	other *roster.Peer // nil in a cluster of one

	state policy.Phase
	classes
	deadlines
	standby  standby
	takeover *takeover // the latest failover

	before      model.Class    // what the peer had reported to hold when it was declared dead
	beforeKnown bool           // before is valid
	contested   bool           // both nodes may hold the same class
	sentClients [2]arbiter.Use // what clients returned at the last report

	offers map[int]uint64 // for each group that failed here, the generation of the peer that it was offered to
}

type Deps struct {
	Conf     *settings.Config
	Clock    *model.Clock
	Log      *eventlog.Log
	Life     *lifecycle.State
	Roster   *roster.Roster
	Groups   *groups.Table
	Reports  *reports.Exchange
	Votes    *votes.Tally
	Storage  *storage.State
	Failover *failover.Controller
	Gate     *gate.Gate
	Fitness  *fitness.Judge
	Carriers *carrier.Tracker
	Services *supervise.Supervisor
	Out      Outlet
}

// New returns the initial state.
func New(d Deps) *Policy {
	return &Policy{cfg: d.Conf, clock: d.Clock, log: d.Log, life: d.Life, roster: d.Roster, groups: d.Groups, reports: d.Reports,
		votes: d.Votes, storage: d.Storage, failover: d.Failover, gate: d.Gate, fitness: d.Fitness, carriers: d.Carriers, services: d.Services,
		out:   d.Out,
		other: d.Roster.Other(), offers: map[int]uint64{}}
}

// classes is what this node holds of the local and the foreign class.
type classes struct {
	held    model.Class // reported
	took    model.Class // taken over from the peer, so given up first in a conflict
	adopted model.Class // found running at the start
}

// deadlines are the timers of the policy. A zero time is not set.
type deadlines struct {
	decideAt        time.Time // startup stops waiting for a stable peer
	againAt         time.Time // an unanswered "starting" is repeated
	failbackAt      time.Time
	yieldsUntil     time.Time // until then, the peer's standby request has priority
	askAt           time.Time // a report is requested from the peer
	orphanAt        time.Time // a class without an owner is checked again
	checkAt         time.Time // a Heartbeat 3.0.6 peer should have restarted after a partition
	foreignOrphanAt time.Time // this node takes the class that a Heartbeat 3.0.6 peer has left unowned
	giveUpAt        time.Time // groups that failed here are offered to the peer
}

const (
	rcvdTimeout   = 10 * time.Second // Heartbeat 3.0.6 waits this long for a stable peer
	startingAgain = 15 * time.Second
	askUnstable   = 10 * time.Second // the report that ends a transition may be lost for good
	offerAgain    = 30 * time.Second
	giveUpDelay   = 2 * time.Second // Heartbeat 3.0.6 waits 30 s
	partitionWait = 6 * time.Second // Heartbeat 3.0.6 releases its resources 2 s after a partition ends
)

// becomeOurs adds cl to the held classes. taken is the part that was taken over from the peer.
func (o *classes) becomeOurs(cl, taken model.Class) { o.held, o.took = o.held|cl, o.took|taken }

// becomeFree gives classes up.
func (o *classes) becomeFree(cl model.Class) { o.held, o.took = o.held&^cl, o.took&^cl }

// Restore continues with what the previous incarnation held.
func (c *Policy) Restore(saved model.Saved) {
	c.held, c.took = saved.Held, saved.Took
	if saved.Found {
		// A killed daemon has left these groups running. This node holds them, but a peer that has taken them over since has the
		// better claim.
		c.HoldRunning()
	}
}

// becomeStarting asks the other node what it holds.
func (c *Policy) becomeStarting() {
	c.state, c.againAt = policy.Starting, c.clock.Now.Add(startingAgain)
	c.out.Send(message.New("t", "starting", model.FieldHeartbeatd, "1"))
}

// becomeReceived follows the first report, and waits up to rcvdTimeout for a stable peer.
func (c *Policy) becomeReceived() {
	c.state, c.decideAt = policy.Received, c.clock.Now.Add(rcvdTimeout)
}

func (c *Policy) becomeStable() {
	c.state, c.decideAt, c.againAt = policy.Stable, time.Time{}, time.Time{}
}

// becomeSole takes both classes, because the peer holds nothing any more. It returns those that were not held before.
func (c *Policy) becomeSole() (taken model.Class) {
	taken = model.HoldAll &^ c.held
	c.becomeOurs(taken, taken&model.HoldForeign)
	c.becomeStable()
	return taken
}

// becomeShutdown cancels the switchover and all deadlines except askAt.
func (c *Policy) becomeShutdown() {
	c.cancelStandby()
	c.state, c.deadlines = policy.Shutdown, deadlines{askAt: c.askAt}
}

// releaseUnheld stops groups that are no longer in a held class: haresources has changed.
func (c *Policy) releaseUnheld() {
	var alien []int
	for _, g := range c.groups.KeptOverRestart() {
		if c.held&c.classOf(g) == 0 {
			alien = append(alien, g)
		}
	}
	if len(alien) > 0 {
		c.groups.Enqueue(model.Release, alien, false, func([]int) { c.report("") })
	}
}

// reconcile brings what runs here in line with what we hold, when communication is up.
func (c *Policy) reconcile() {
	c.releaseUnheld()
	if c.adopted != model.HoldNone {
		c.log.Warnf("an earlier heartbeat process left resources running here: this node now holds the %s resources", c.adopted)
		return // completeAdopted starts what is missing
	}
	for _, g := range c.groupsOf(c.held) {
		if !c.groups.Here[g].State.Runs() && !c.groups.IsNew(g) && !c.groups.Here[g].Parked && !c.groups.Disabled(g) && c.groups.Here[g].Reason != groups.StoppedOnRequest {
			// The group has failed before, or haresources has changed and the peer may still run it under the old file. Only the
			// operator can decide where it belongs.
			c.log.Warnf("group %s is not running after the restart: make sure that it is stopped on all other nodes, then start it with \"/usr/share/heartbeat/ResourceManager takegroup %s\"",
				c.cfg.Groups[g].Label(), c.cfg.Groups[g].Label())
		}
	}
}

// groupsOf lists the groups of a class in file order.
func (c *Policy) groupsOf(cl model.Class) (g []int) {
	for i := range c.cfg.Groups {
		if cl&c.roster.ClassAt(c.roster.Self, i) != 0 {
			g = append(g, i)
		}
	}
	return g
}

func (c *Policy) Joined() {
	c.becomeStarting()
	if c.life.InMaintenance() { // This node keeps what it held.
		c.becomeStable()
		c.initialDone("maintenance")
		c.report("")
		return
	}
	c.reconcile()
	if c.other == nil {
		c.startDone("T_RESOURCES(us)")
	}
}

// startDone ends the startup, and takes the local class unless the peer holds it.
func (c *Policy) startDone(reason string) {
	c.becomeStable()
	c.acquireOwn(reason)
	c.report("")
}

// otherHas reports whether the peer holds a class in cl. Groups that it has left running without heartbeat count, even if no
// report has arrived.
func (c *Policy) otherHas(cl model.Class) bool {
	if c.other == nil || c.other.Claims.Holds.Swap()&cl != 0 {
		return c.other != nil
	}
	return c.roster.MayHaveReturned(c.other) || c.other.Unmanaged() && slices.ContainsFunc(c.groupsOf(cl), func(g int) bool {
		s := c.roster.ReportedState(c.other, g)
		return s != model.GroupStopped && s != model.GroupFailed
	})
}

func (c *Policy) initialDone(reason string) {
	if first := c.life.CompleteInitialStart(); first {
		c.log.Infof("Initial resource acquisition complete (%s)", reason)
	}
}

func (c *Policy) acquireOwn(reason string) {
	if c.held&model.HoldLocal != 0 || c.otherHas(model.HoldLocal) || c.gate.Refuses() {
		c.log.Infof("Local Resource acquisition completed. (none)")
		c.initialDone(reason)
		return
	}
	c.becomeOurs(model.HoldLocal, model.HoldNone)
	c.gate.Start(c.groupsOf(model.HoldLocal), false, func(failed []int) {
		c.log.Infof("Local Resource acquisition completed.")
		c.initialDone(reason)
		c.acquired(failed)
		if c.state == policy.Stable {
			c.report("req_our_resources()")
		}
	})
}

// acquired logs the groups that failed to start, and schedules their offer to the peer.
func (c *Policy) acquired(failed []int) {
	if len(failed) == 0 {
		return
	}
	for _, g := range failed {
		c.log.Errorf("group %s could not be started on %s", c.cfg.Groups[g].Label(), c.cfg.Node)
	}
	if c.giveUpAt.IsZero() {
		c.giveUpAt = c.clock.Now.Add(giveUpDelay)
	}
}

// offerFailed offers the classes with failed groups to the peer, once for each incarnation of the peer.
func (c *Policy) offerFailed() {
	c.giveUpAt = time.Time{}
	if c.other == nil || c.state == policy.Shutdown {
		return
	}
	var cl model.Class
	for _, g := range c.groups.InState(model.GroupFailed) {
		if c.offers[g] == c.other.Generation() {
			continue
		}
		if !c.other.Active() || c.other.InMaintenance() {
			continue // PeerActive sets the timer again.
		}
		if !c.mayGive() {
			c.giveUpAt = c.clock.Now.Add(giveUpDelay)
			return
		}
		c.offers[g] = c.other.Generation()
		cl |= c.classOf(g)
	}
	if cl &= c.held; cl != model.HoldNone {
		c.out.Send(message.New("t", "ask_resources", "rsc_hold", cl.String(), "info", "me"))
	}
}

// settled reports whether this node has completed its start and takes part in no switchover.
func (c *Policy) settled() bool { return c.state == policy.Stable && c.standby.state == standbyNot }

// atRest reports whether this node is settled, runs no scripts, and is not in maintenance mode.
func (c *Policy) atRest() bool { return c.settled() && c.groups.Jobs.Idle() && !c.life.InMaintenance() }

// quiet reports whether this node is at rest and the peer is stable.
func (c *Policy) quiet() bool { return c.atRest() && c.other != nil && c.other.Ready() }

func (c *Policy) Stop() {
	c.becomeShutdown()
	c.report("shutdown")
	c.groups.Enqueue(model.Release, c.groupsOf(model.HoldAll), false, func(stuck []int) {
		c.becomeFree(model.HoldAll)
		c.out.Released(stuck)
	})
}

func (c *Policy) Idle() bool {
	return c.standby.state == standbyNot && (c.state == policy.Stable || c.state == policy.Received)
}

func (c *Policy) Saved() model.Saved {
	// Leftovers that are still unresolved remain leftovers for the next incarnation.
	s := model.Saved{Held: c.held, Took: c.took, Found: c.adopted != model.HoldNone}
	s.Groups = c.cfg.KeysOf(c.groups.KeptOverRestart())
	return s
}

// awaitsReport reports whether the start of this node must go on waiting for the peer.
func (c *Policy) awaitsReport() bool {
	if c.other == nil || c.other.ShutDown() {
		return false
	}
	return c.other.Claims.MayHold || c.unaccounted()&model.HoldLocal != 0
}

func (c *Policy) Timers() {
	if c.clock.Due(c.decideAt) {
		if c.awaitsReport() {
			// The peer holds or is releasing something, is dead but not yet fenced, or does not answer.
			c.log.Rarely("waiting for the other node", "wait", model.Warn, "this node's groups are not started yet: %s has not reported which groups it holds", c.other.Name)
			c.decideAt = c.clock.Now.Add(rcvdTimeout)
		} else {
			c.startDone("T_RESOURCES(us)")
			c.log.Infof("local resource transition completed.")
		}
	}
	if c.clock.Due(c.againAt) {
		c.againAt = c.clock.Now.Add(startingAgain)
		if c.other != nil && c.other.Active() {
			c.out.Send(message.New("t", "starting", model.FieldHeartbeatd, "1"))
		}
	}
	if c.clock.Due(c.failbackAt) {
		c.considerFailback()
	}
	if c.clock.Due(c.giveUpAt) {
		c.offerFailed()
	}
	if c.clock.Due(c.askAt) {
		c.askAt = time.Time{}
		r := &c.other.Claims
		if c.other.Active() && c.state.Negotiates() && c.other.OwesReport() {
			c.report("partition")
			c.askAt = c.clock.Now.Add(policy.AskEvery)
			if r.Known {
				c.askAt = c.clock.Now.Add(askUnstable)
			}
		}
	}
	if c.other != nil && c.clock.Due(c.other.Unclean.Until) {
		c.checkUncleanRestart(true)
	}
	c.standbyTimers()
	c.orphanTimers()
}

func (c *Policy) Next() time.Time {
	var t model.Earliest
	for _, at := range []time.Time{c.decideAt, c.againAt, c.failbackAt, c.askAt, c.giveUpAt, c.standby.deadline, c.orphanAt, c.foreignOrphanAt, c.checkAt} {
		t.Add(at)
	}
	if c.other != nil {
		t.Add(c.other.Unclean.Until)
	}
	return t.At
}

// takeover is a failover from a dead peer. SurvivedFence can cancel it.
type takeover struct {
	job       *groups.Job
	took      model.Class
	cancelled bool
}
