// Package legacy is the policy of two nodes with "auto_failback legacy". Each node requests the groups that prefer it, and
// starts one after the peer has answered that it is stopped there, or when the peer is down and runs nothing.
package legacy

import (
	"time"

	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/eventlog"
	"example.org/classicha.git/heartbeatd/cluster/internal/policy"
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
	SendStatus()
}

// Policy is the resource protocol of auto_failback legacy (heartbeat-wire 13.7): each
// node asks for its own groups and whoever holds one stops it and answers.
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
	out      Outlet

	other  *roster.Peer
	stops  bool
	asking map[int]time.Time // when to repeat each unanswered request for a group
	behind map[int]bool      // requested groups whose mirrors are not in sync
	giving map[int]bool      // groups being stopped for the peer
	parted bool              // the peer returned from a partition while this node was in maintenance mode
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
	Out      Outlet
}

// New returns the initial state.
func New(d Deps) *Policy {
	return &Policy{cfg: d.Conf, clock: d.Clock, log: d.Log, life: d.Life, roster: d.Roster, groups: d.Groups, reports: d.Reports,
		votes: d.Votes, storage: d.Storage, failover: d.Failover, gate: d.Gate, out: d.Out,
		other: d.Roster.Other(), asking: map[int]time.Time{}, behind: map[int]bool{}, giving: map[int]bool{}}
}

const (
	legacyAskAgain = 10 * time.Second
	// afterResync is the time for the peer to notice the end of a resync, before which it refuses a request.
	afterResync = 500 * time.Millisecond
)

// alone reports whether there is no peer, or the peer is known to run nothing.
func (l *Policy) alone() bool {
	return l.other == nil || l.other.RunsNothing()
}

func (l *Policy) Joined() {
	if l.other != nil && l.other.Status == model.StatusDead {
		return // The failover takes all groups.
	}
	for _, g := range l.cfg.GroupsOf(l.cfg.Node) {
		l.askFor(g)
	}
}

// PeerActive requests this node's groups. The peer may have been dead at Joined, and have returned before it was fenced.
func (l *Policy) PeerActive(p *roster.Peer) {
	if !l.operating() {
		return
	}
	if p.Heartbeatd { // This protocol has no reports, so the peer learns only from a status which groups run here.
		l.reports.RepeatSoon()
		l.out.SendStatus()
	}
	for _, g := range l.cfg.GroupsOf(l.cfg.Node) {
		if _, asked := l.asking[g]; !asked {
			l.askFor(g)
		}
	}
}

func (l *Policy) askFor(g int) {
	if l.life.InMaintenance() {
		return
	}
	// A group that already runs here is requested too, because the peer may have started it while this daemon restarted.
	if l.alone() {
		l.start(g)
		return
	}
	l.asking[g] = l.clock.Now.Add(legacyAskAgain)
	if why, _ := l.storage.StaleCopy(g); why != "" && !l.groups.Here[g].State.Runs() {
		return // Heartbeat 3.0.6 would stop a group that cannot start here.
	}
	if l.other.Status == model.StatusDead {
		return // not fenced yet
	}
	l.out.Send(message.New("t", "ip-request", "ipaddr", l.cfg.Groups[g].Key))
}

func (l *Policy) start(g int) {
	delete(l.asking, g)
	l.gate.Start([]int{g}, false, func(failed []int) {
		for _, g := range failed {
			l.log.Errorf("group %s could not be started on %s", l.cfg.Groups[g].Label(), l.cfg.Node)
		}
	})
}

func (l *Policy) find(key string) int {
	for i, g := range l.cfg.Groups {
		if g.Key == key {
			return i
		}
	}
	return -1
}

func (l *Policy) Message(p *roster.Peer, t string, m *message.Message) bool {
	switch t {
	case policy.TypeOverheard:
		// A Heartbeat 3.0.6 peer that became active before it had contact starts its groups without a request.
		if g := l.find(m.Get("ipaddr")); g >= 0 && l.groups.Here[g].State != model.GroupStopped {
			l.log.Warnf("%s is starting group %s without requesting it: stopping the group on this node", p.Name, l.cfg.LabelOf(m.Get("ipaddr")))
			l.requested(p, m.Get("ipaddr"))
		}
		return true
	case "ip-request":
		if p != l.roster.Self {
			l.requested(p, m.Get("ipaddr"))
		}
		return true
	case "ip-request-resp":
		if run, ok := m.Lookup("hbd_for"); ok && run != model.Hex(l.cfg.Generation) {
			return true
		}
		if g := l.find(m.Get("ipaddr")); g >= 0 && m.Get("ok") == "OK" && l.cfg.Groups[g].Home == l.cfg.Node {
			if _, waiting := l.asking[g]; waiting || p == l.roster.Self {
				l.start(g)
			}
		}
		return true
	}
	return false
}

// requested answers the peer's request for a group that prefers the peer. If the group runs here, it is stopped first.
func (l *Policy) requested(p *roster.Peer, key string) {
	g := l.find(key)
	if g < 0 || l.cfg.Groups[g].Home != p.Name {
		return
	}
	gen := p.Generation() // An answer to one incarnation must not start anything in the next.
	answer := func(own string) {
		l.out.Send(message.New("t", "ip-request-resp", "dest", p.Name, "ipaddr", key, "weown", own, "ok", "OK", "hbd_for", model.Hex(gen)))
	}
	if l.groups.Here[g].State == model.GroupStopped && l.groups.Jobs.Idle() {
		answer("no")
		return
	}
	if l.giving[g] {
		return
	}
	if l.life.InMaintenance() {
		l.log.Rarely("asked in maintenance", "asked "+key, model.Warn, "%s requested group %s, which is not released: %s", p.Name, l.cfg.LabelOf(key), l.roster.MaintenanceText(l.roster.Self))
		return
	}
	if l.groups.Here[g].State == model.GroupRunning && (l.storage.BarsPeer(g) || l.failover.RefusesTarget(p)) {
		return // The peer repeats its request.
	}
	l.giving[g] = true
	own := "no"
	j := l.groups.Enqueue(model.Release, []int{g}, false, func(stuck []int) {
		l.giving[g] = false
		if len(stuck) > 0 {
			l.log.Critf("group %s could not be stopped, so it is not released to %s", l.cfg.LabelOf(key), p.Name)
			return
		}
		answer(own)
	})
	// The job may only have waited for other scripts. If a needless stop failed, this node would keep a group that the peer runs.
	j.OnlyIf(func() bool {
		if l.groups.Here[g].State != model.GroupStopped {
			own = "yes"
		}
		return own == "yes"
	})
}

func (l *Policy) MayHold(p *roster.Peer) bool { return !p.ShutDown() }

func (l *Policy) takeAll() {
	if l.gate.Refuses() {
		return
	}
	l.asking = map[int]time.Time{}
	groups := l.groups.InState(model.GroupStopped, model.GroupStarting, model.GroupStopping, model.GroupFailed, model.GroupStuck)
	j := l.gate.Start(groups, true, func(failed []int) {
		for _, g := range failed {
			l.log.Errorf("group %s could not be started on %s", l.cfg.Groups[g].Label(), l.cfg.Node)
		}
		l.log.Infof("mach_down takeover complete.")
	})
	j.OnlyIf(l.alone)
}

func (l *Policy) TakeOver(*roster.Peer) { l.takeAll() }

func (l *Policy) PeerLeft(p *roster.Peer) {
	l.log.Infof("Resources being acquired from %s.", p.Name)
	l.takeAll()
}

func (l *Policy) PeerRestarted(p *roster.Peer) { p.Claims.Forget() }

// PeerReturned ends a partition, after which both nodes may run every group. This node stops those that it loses to p.
func (l *Policy) PeerReturned(p *roster.Peer) {
	p.Claims.Forget()
	if l.life.InMaintenance() {
		l.parted = true
		return
	}
	l.giveWay(p, l.groupsLostTo(p))
}

func (l *Policy) giveWay(p *roster.Peer, groups []int) {
	l.log.Critf("both nodes may run the same resources: %s stops those whose preferred node is %s", l.cfg.Node, p.Name)
	l.storage.GiveWay(groups...)
	l.groups.Enqueue(model.Release, groups, false, func([]int) {
		l.out.AnnounceGroups(l.groups.Running())
		for _, g := range groups {
			if l.operating() && l.cfg.Groups[g].Home == l.cfg.Node { // The failback follows when the local copy is usable.
				l.askFor(g)
			}
		}
	})
}

func (l *Policy) AskResources(p *roster.Peer, m *message.Message) {
	if m.Get("info") == "me" {
		l.log.Errorf("Standby mode only implemented when nice_failback on")
	}
}

func (l *Policy) Stop() {
	l.stops = true
	l.asking = map[int]time.Time{}
	l.groups.Enqueue(model.Release, l.groups.All(), false, l.out.Released)
}

func (l *Policy) Saved() model.Saved {
	return model.Saved{Groups: l.cfg.KeysOf(l.groups.KeptOverRestart())}
}

func (l *Policy) Timers() {
	l.settleForks()
	for g := range l.cfg.Groups { // Map order must not decide anything.
		at, ok := l.asking[g]
		wasBehind := l.behind[g]
		l.behind[g] = ok && !l.storage.Mirrors.Of(l.cfg.Layout, func(i int) bool { return i == g }).InSync()
		switch {
		case ok && l.clock.Due(at):
			l.askFor(g)
		case ok && wasBehind && !l.behind[g]:
			l.asking[g] = l.clock.Now.Add(afterResync)
		}
	}
}

func (l *Policy) Next() time.Time {
	var t model.Earliest
	for _, at := range l.asking {
		t.Add(at)
	}
	return t.At
}

// operating reports whether this node has joined the cluster and is not stopping.
func (l *Policy) operating() bool { return l.life.Joined && !l.stops }
