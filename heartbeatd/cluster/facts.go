package cluster

import (
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/clone"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/roster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/problem"
	"example.org/classicha.git/heartbeatd/cluster/quorum"
)

// facts is everything that the packages under internal/ can find out about the cluster. Each of them declares the few
// methods that it needs, and documents them there. No method changes who owns a group. Nodes are named by their index.
type facts struct{ n *Node }

func (f facts) Now() time.Time          { return f.n.clock.Now }
func (f facts) Uptime() time.Duration   { return f.n.clock.Now.Sub(f.n.clock.Started) }
func (f facts) Nonce() string           { return f.n.transport.Nonce() }
func (f facts) Joined() bool            { return f.n.life.Joined }
func (f facts) Stopping() bool          { return f.n.life.Stopping() }
func (f facts) Maintenance() bool       { return f.n.life.InMaintenance() }
func (f facts) JobsIdle() bool          { return f.n.groups.JobsAllow() }
func (f facts) Busy() bool              { return !f.n.groups.Jobs.Idle() }
func (f facts) PolicyIdle() bool        { return f.n.policy.Idle() }
func (f facts) FailoverForbidden() bool { return f.n.cfg.FailedStay }
func (f facts) IpfailRuns() bool        { return f.n.cfg.Ipfail && f.n.life.Joined }
func (f facts) PingNodesUp() int        { return f.n.roster.PingNodesUp() }

func (f facts) Role() clone.Role {
	switch {
	case f.n.life.Withdrawn != "":
		return clone.Withdrawn
	case f.n.life.Joined || f.n.groups.RunsSomething():
		return clone.Member
	}
	return clone.Joining
}

func (f facts) Restarting(g int) (monitor int, ok bool) {
	if j := f.n.groups.Jobs.Of(g); j != nil && j.Kind == model.Restart {
		return j.Monitor, true
	}
	return 0, false
}

func (f facts) MirrorConnected() bool               { return f.n.storage.MirrorConnected() }
func (f facts) Running(g int) bool                  { return f.n.groups.Here[g].State == model.GroupRunning }
func (f facts) Stopped(g int) bool                  { return f.n.groups.Here[g].State == model.GroupStopped }
func (f facts) MayRun(g int) bool                   { return f.n.groups.MayRun(g) }
func (f facts) Together(g int) []int                { return f.n.policy.Together(g) }
func (f facts) Barred(g int) bool                   { return f.n.services.Barred(g) }
func (f facts) Unreachable(r model.ResourceAt) bool { return f.n.carriers.Unreachable(r) }
func (f facts) Absent(r model.ResourceAt) bool      { return f.n.groups.Here[r.Group].Lacks(r.Resource) }

func (f facts) FailedEverywhere(g int) bool {
	return f.n.groups.Here[g].State == model.GroupFailed && f.n.reports.ActivePeer(g) == nil
}

func (f facts) Keeps(g int) bool              { return f.n.recovery.Keeps(g) }
func (f facts) Undisturbed(g int) bool        { return f.n.recovery.Undisturbed(g) }
func (f facts) Watched(g int) bool            { return f.n.recovery.Watched(g) }
func (f facts) MayRestart(g int) bool         { return f.n.recovery.MayRestart(g) }
func (f facts) MayRestore(g int) bool         { return f.n.recovery.MayRestore(g) }
func (f facts) PeerHasData(g int) bool        { return f.n.recovery.PeerHasData(g) }
func (f facts) FailoverObstacle(g int) string { return f.n.recovery.FailoverObstacle(g) }
func (f facts) Owns(g int) bool               { return f.n.recovery.Owns(g) }
func (f facts) PeerCanReplace() bool          { return f.n.recovery.PeerCanReplace() }
func (f facts) ActivePeer(g int) (node int, ok bool) {
	return roster.IndexOf(f.n.reports.ActivePeer(g))
}
func (f facts) OwnedElsewhere(g int) bool { return f.n.recovery.OwnedElsewhere(g) }
func (f facts) CanSwitch() bool           { return f.n.policy.SendsReports() }
func (f facts) SwitchTarget(g int, acceptable func(node int) bool) (node int, ok bool) {
	return f.n.recovery.SwitchTarget(g, acceptable)
}
func (f facts) Alive(node int) bool        { return f.n.roster.Nodes[node].Alive() }
func (f facts) Active(node int) bool       { return f.n.roster.Nodes[node].Active() }
func (f facts) Proved(node int) bool       { return f.n.roster.Nodes[node].Proved() }
func (f facts) Generation(node int) uint64 { return f.n.roster.Nodes[node].Generation() }
func (f facts) SendsAlerts(node int) bool  { return f.n.roster.Nodes[node].Report.SendsAlerts }

func (f facts) Reported(node int) []problem.Trouble {
	return slices.Clone(f.n.roster.Nodes[node].Report.Troubles)
}

func (f facts) Allowed(node, g int) bool { return f.n.roster.Allowed(f.n.roster.Nodes[node], g) }
func (f facts) Marked(node, g int) bool  { return f.n.fitness.HasFailureMark(f.n.roster.Nodes[node], g) }

func (f facts) InMaintenance(node int) bool {
	if node == f.n.roster.Self.Index {
		return f.n.life.Maintenance.On()
	}
	return f.n.roster.Nodes[node].InMaintenance()
}

func (f facts) Manages(node, g int) bool {
	return !f.InMaintenance(node) && f.n.reports.StateOn(f.n.roster.Nodes[node], g) == model.GroupRunning
}

func (f facts) LastStatus(node int) (at time.Time, complete bool) {
	p := f.n.roster.Nodes[node]
	return p.LastStatus, p.Missing() == 0
}

func (f facts) Incarnation(node int) clone.Peer {
	p := f.n.roster.Nodes[node]
	return clone.Peer{HasGeneration: p.HasGeneration(), Proved: p.Proved(), Alive: p.Alive(), ShutDown: p.ShutDown(), HeardAt: p.HeardAt}
}

// AnswersProbes recognizes an older release by the missing host in its messages.
func (f facts) AnswersProbes(node int) bool {
	p := f.n.roster.Nodes[node]
	return p.Stays() && !p.Unmanaged() && f.n.clones.Host(node) != ""
}

func (f facts) MachineUp(node int) bool {
	p := f.n.roster.Nodes[node]
	return p.Alive() || p.Unmanaged() || p.ShutDown()
}

func (f facts) Dead(node int) bool         { return f.n.roster.Nodes[node].Status == model.StatusDead }
func (f facts) DeclaredDead(node int) bool { return f.n.roster.Nodes[node].DeclaredDead() }

func (f facts) SilentSince(node int) (at time.Time, deadtimeApplies bool) {
	p := f.n.roster.Nodes[node]
	return p.LastStatus, f.n.roster.DeadtimeApplies(p)
}

func (f facts) AwaitsPowerOff(node int) bool { return f.n.failover.AwaitsPowerOff(node) }

func (f facts) RightWithout(node int) (right quorum.Right, gone bool) {
	p := f.n.roster.Nodes[node]
	if !p.DeclaredDead() && !p.ShutDown() {
		return quorum.Unasked, false
	}
	return f.n.votes.RightWithout(p), true
}
