package cluster

import (
	"cmp"
	"slices"

	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/failedops"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/lostaddr"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/mirror"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/silence"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/supervise"
	"example.org/classicha.git/heartbeatd/cluster/internal/model"
	"example.org/classicha.git/heartbeatd/cluster/internal/policy"
	"example.org/classicha.git/heartbeatd/cluster/internal/settings"
)

// This file converts between the types of this package and their counterparts under internal/.

func importTrouble(x Trouble) model.Trouble               { return model.Trouble(x) }
func exportTrouble(x model.Trouble) Trouble               { return Trouble(x) }
func importMonitor(x Monitor) model.Monitor               { return model.Monitor(x) }
func exportForgotten(x model.Forgotten) Forgotten         { return Forgotten(x) }
func importMirror(x MirrorView) mirror.MirrorView         { return mirror.MirrorView(x) }
func exportMirror(x mirror.MirrorView) MirrorView         { return MirrorView(x) }
func exportCheck(x supervise.CheckView) CheckView         { return CheckView(x) }
func importService(x SavedService) supervise.SavedService { return supervise.SavedService(x) }
func exportService(x supervise.SavedService) SavedService { return SavedService(x) }
func importFailure(x FailureView) failedops.FailureView   { return failedops.FailureView(x) }
func exportFailure(x failedops.FailureView) FailureView   { return FailureView(x) }
func importStuck(x SavedStuck) failedops.SavedStuck       { return failedops.SavedStuck(x) }
func exportStuck(x failedops.SavedStuck) SavedStuck       { return SavedStuck(x) }
func importWay(x Way) silence.Way                         { return silence.Way(x) }

func importStop(x SavedFailedStop) failedops.SavedFailedStop {
	return failedops.SavedFailedStop{Node: x.Node, SavedStuck: importStuck(x.SavedStuck)}
}

func exportStop(x failedops.SavedFailedStop) SavedFailedStop {
	return SavedFailedStop{Node: x.Node, SavedStuck: exportStuck(x.SavedStuck)}
}

func (l Level) String() string      { return model.Level(l).String() }
func (p Place) String() string      { return lostaddr.Place(p).String() }
func (m MirrorView) String() string { return mirror.MirrorView(m).String() }

// Whole reports whether both nodes have all data. A running verify does not change that.
func (m MirrorView) Whole() bool { return mirror.MirrorView(m).Whole() }

// Failing reports whether the resource does not work, whatever is being done about that.
func (c CheckView) Failing() bool { return supervise.CheckView(c).Failing() }

func importGroup(x Group) model.Group { return model.Group(x) }
func importPing(x PingNode) settings.PingNode {
	return settings.PingNode{Name: x.Name, Kind: cmp.Or(x.Kind, "ping")}
}

func importQuorum(q Quorum) settings.Quorum {
	return settings.Quorum{Policy: q.Policy, Time: q.Time, Poll: q.Poll, Witness: q.Witness, Mind: q.Mind}
}

func importConfig(c *Config) *settings.Config {
	s := settings.Config{
		Node: c.Node, UUID: c.UUID, Generation: c.Generation, Host: c.Host,
		Pid: c.Pid, InPlace: c.InPlace, Nodes: c.Nodes, Links: c.Links,
		Ping: model.Map(c.Ping, importPing), Ways: model.Map(c.Ways, importWay), Groups: model.Map(c.Groups, importGroup), Monitors: model.Map(c.Monitors, importMonitor),
		Settings: c.Settings, Secrets: c.Secrets, Keepalive: c.Keepalive, Deadtime: c.Deadtime,
		Warntime: c.Warntime, Initdead: c.Initdead, Deadping: c.Deadping, HopFudge: c.HopFudge,
		CompressAbove: c.CompressAbove, Netstring: c.Netstring, LogBadPack: c.LogBadPack, Encrypt: c.Encrypt,
		AutoFailback: model.Failback(c.AutoFailback), FailbackDelay: c.FailbackDelay, WaitForPeer: c.WaitForPeer, GroupsAtOnce: c.GroupsAtOnce,
		PerGroup: c.PerGroup, FindStrays: c.FindStrays, FailedStay: c.FailedStay, NoResources: c.NoResources,
		Alerts: c.Alerts, Fencing: c.Fencing, FenceInSteps: c.FenceInSteps, PauseWithoutQuorum: c.PauseWithoutQuorum,
		ManualFailover: c.ManualFailover, FollowUses: c.FollowUses, QuorumImplied: c.QuorumImplied,
		TrackCopies: c.TrackCopies, FenceDelay: c.FenceDelay, FixedWatchdog: c.FixedWatchdog, FailoverLease: c.FailoverLease,
		FallbackLease: c.FallbackLease, Copies: c.Copies, Keys: c.Keys, Quorum: importQuorum(c.Quorum),
		PeerAddrs: c.PeerAddrs, Ipfail: c.Ipfail, ReadsAnnouncements: c.ReadsAnnouncements,
		LabelOf: func(key string) string { return c.GroupNames().Label(key) },
	}
	if c.NextQuorum != nil {
		s.NextQuorum = new(importQuorum(*c.NextQuorum))
	}
	s.Layout = model.NewLayout(c.Nodes, slices.Index(c.Nodes, c.Node), s.Groups, s.Monitors)
	return &s
}

func importSaved(s Saved) policy.Saved {
	return policy.Saved{Held: model.Class(s.Held), Took: model.Class(s.Took), Found: s.Found, PerGroup: s.PerGroup,
		Groups: s.Groups, Idle: s.Idle, Away: s.Away, Pinned: s.Pinned, Lines: s.Lines}
}

func exportSaved(s policy.Saved) Saved {
	return Saved{Held: Class(s.Held), Took: Class(s.Took), Found: s.Found, PerGroup: s.PerGroup, Groups: s.Groups, Idle: s.Idle, Away: s.Away, Pinned: s.Pinned}
}
