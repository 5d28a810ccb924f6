package daemon

import (
	"fmt"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/catalog"
	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/arbiter"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/monitor"
	"example.org/classicha.git/heartbeatd/cluster/problem"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/daemon/internal/tiebreaker"
	"example.org/classicha.git/heartbeatd/daemon/reload"
	"example.org/classicha.git/heartbeatd/node/resource"
	"example.org/classicha.git/internal/emergency"
)

// coreConfig is what the core must know of the configuration. Identity (uuid,
// generation) is added by the start.
func coreConfig(c *config.Config, o options, pid int) model.Config {
	ha := c.HA
	cc := model.Config{
		Node: ha.Node, Nodes: ha.Nodes,
		Keepalive: ha.Keepalive, Deadtime: ha.Deadtime, Warntime: ha.Warntime,
		Initdead: ha.Initdead, Deadping: ha.Deadping,
		MaxRexmitDelay: ha.MaxRexmitDelay, HopFudge: ha.HopFudge,
		NoResources: o.noManage,
		Keys:        c.Keys, Netstring: ha.Netstring, LogBadPack: ha.LogBadpack,
		Settings: extOf(c).Shared(), Fencing: len(ha.Stonith) > 0, FenceDelay: extOf(c).StonithDelay, Pid: pid,
		Alerts: len(extOf(c).Alerts) > 0, Secrets: c.Secrets(),
	}
	cc.Quorum = tiebreaker.Rules(&c.Ext.Quorum)
	switch ha.AutoFailback {
	case config.FailbackOn:
		cc.AutoFailback = model.FailbackOn
	case config.FailbackOff:
		cc.AutoFailback = model.FailbackOff
	}
	if ha.TraditionalCompression {
		cc.CompressAbove = ha.CompressionThreshold << 10
	}
	for _, m := range ha.Media {
		if strings.HasPrefix(m.Kind, "ucast") && m.Addr.IsValid() {
			cc.PeerAddrs = append(cc.PeerAddrs, m.Addr.WithZone(""))
		}
		switch {
		case strings.HasPrefix(m.Kind, "ping"):
			cc.Ping = append(cc.Ping, model.PingNode{Name: m.Link, Kind: m.Kind})
		case !slices.Contains(cc.Links, m.Link):
			cc.Links = append(cc.Links, m.Link)
		}
	}
	cc.Groups, cc.GroupsAtOnce = coreGroups(c), concurrentJobs(c)
	for _, p := range c.Prefer {
		cc.Groups[p.Group].Prefer, cc.Groups[p.Group].Only = p.Nodes, p.Only
	}
	if c.Ext != nil {
		cc.FenceInSteps, cc.PauseWithoutQuorum = c.Ext.FenceInSteps, c.Ext.PauseWithoutQuorum
		arbitrated := cc.Fencing || cc.Quorum.Witness != ""
		cc.ManualFailover, cc.QuorumImplied = c.Gap() == config.NoFailover, !c.Ext.Has("no_quorum")
		cc.TrackCopies = c.Ext.TrackCopies && (arbitrated || cc.ManualFailover)
		declined := c.Ext.Has("track_copies") && !c.Ext.TrackCopies
		cc.FollowUses = len(ha.Nodes) == 2 && !declined && (!cc.TrackCopies || !arbitrated)
		if cc.Quorum.Witness == "" {
			cc.FailoverLease = c.Ext.FailoverLease
		} else if cc.Fencing && !slices.ContainsFunc(ha.Stonith, func(s config.StonithSpec) bool { return arbiter.MayFenceGuest(strings.TrimPrefix(s.Type, "rhcs/")) }) {
			cc.FallbackLease = config.AdvisedLease(ha, c.Ext)
		}
		cc.PerGroup, cc.Encrypt = c.Ext.PerGroup, c.Ext.Encrypt
		cc.FailbackDelay, cc.WaitForPeer = c.Ext.FailbackDelay, min(c.Ext.WaitForPeer, model.WaitForever)
	}
	for _, m := range c.Monitors {
		cc.Monitors = append(cc.Monitors, model.Monitor{Group: m.Group, Resource: m.Resource, Rule: m.Rule, OwnCheck: m.Check.Kind != monitor.Status})
	}
	// The original's ipfail ends at once in these two cases (heartbeat-behaviour 7).
	cc.Ipfail = builtin(ha, "ipfail") && cc.AutoFailback != model.FailbackLegacy && !cc.NoResources
	return cc
}

func coreGroups(c *config.Config) (groups []model.Group) {
	for i, l := range reload.Lines(c) {
		g := model.Group{Home: l.Home, Key: l.Key(), Name: c.Resources.Groups[i].Name, Disabled: l.Disabled, ForeignFiles: c.ForeignFiles(i)}
		for _, r := range l.Resources {
			g.Resources, g.IDs = append(g.Resources, r.Word), append(g.IDs, r.ID)
		}
		g.MirrorFirst = len(l.Resources) > 0 && c.Resources.Groups[i].Resources[0].Spec().Kind == catalog.Mirror
		groups = append(groups, g)
	}
	for _, a := range c.Announcements {
		groups[a.GroupIndex].Announced = append(groups[a.GroupIndex].Announced, a.Subject())
	}
	return groups
}

// concurrentJobs returns how many groups are started or stopped side by side while each is placed on its own.
// Groups that need each other keep the order of haresources.
func concurrentJobs(c *config.Config) int {
	const perGroupDefault = 64
	ext := extOf(c)
	if ext.Has("groups_at_once") || !ext.PerGroup || len(c.Dependencies()) > 0 {
		return ext.GroupsAtOnce
	}
	return perGroupDefault
}

// reportDependencies warns about groups that need each other although they fail over on their own.
func (d *Daemon) reportDependencies() {
	if list := slices.DeleteFunc(d.conf.Dependencies(), config.Dependency.Guessed); len(list) > 0 && extOf(d.conf).PerGroup {
		first, second := d.conf.Resources.Groups[list[0].Group], d.conf.Resources.Groups[list[0].Other]
		d.loop.Post(cluster.HostTroubles{Source: "dependencies", List: []problem.Trouble{{Kind: "groups_dependent", Subject: first.Key,
			Text: fmt.Sprintf("group %s and group %s fail over separately, but %s (merge their lines in haresources)", first.Label(), second.Label(), list[0].Reason)}}})
	}
}

// CoreConfig is the same for somebody who plays the rules through without a daemon.
func CoreConfig(c *config.Config) model.Config { return coreConfig(c, options{}, 0) }

func groupNames(c *config.Config) model.GroupNames {
	core := CoreConfig(c)
	return core.GroupNames()
}

// ways tells the core how each link works, for its advice.
func ways(ha *config.HA) (out []model.Way) {
	for _, m := range ha.Media {
		if !strings.HasPrefix(m.Kind, "ping") {
			out = append(out, model.Way{Link: m.Link, Kind: m.Kind, Port: m.Port})
		}
	}
	return out
}

// builtin: ha.cf asks for a helper that we have inside.
func builtin(ha *config.HA, name string) bool {
	return slices.ContainsFunc(ha.Respawn, func(r config.RespawnSpec) bool { return r.Builtin == name })
}

// scriptGroups are the groups for the scripts, with the same indices as in the core.
func scriptGroups(c *config.Config) []resource.Group {
	if c.Resources == nil {
		return nil
	}
	out := make([]resource.Group, len(c.Resources.Groups))
	for i, g := range c.Resources.Groups {
		out[i] = resource.FromConfig(g)
	}
	return out
}

// failedStay: no group moves because of a service. A daemon that ends since a resource does not stop
// looks like a dead node: its groups would run twice.
func (d *Daemon) failedStay() bool { return d.emergency.Policy == emergency.Exit }
