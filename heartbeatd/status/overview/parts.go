package overview

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/status/health"
)

// Node is a member of the cluster.
type Node struct {
	Part
	Links []Part `json:"links,omitempty"` // These heartbeat links connect it to the reporting node.
	// Witness is the severity of its connection to the witness. It is empty if that is unknown.
	Witness string `json:"-"`
	// LongestSilenceMS is that of cluster.NodeView.
	LongestSilenceMS int64 `json:"longest_silence_ms,omitempty"`
}

// Mirror is a DRBD volume.
type Mirror struct {
	Part
	Group   string  `json:"group"`
	Disks   []Part  `json:"disks"` // Each has the name of its node. That of the reporting node comes first.
	Percent float64 `json:"percent,omitempty"`
	Target  string  `json:"target,omitempty"` // A resync writes to the disk of this node.
	Scrub   string  `json:"scrub,omitempty"`
}

// UnnamedPeer stands for the other node of a mirror in a cluster of three or more, where a View does not name it.
const UnnamedPeer = "DRBD peer"

// Progress returns the state, with the progress of a resync.
func (m Mirror) Progress() string {
	if m.Target == "" {
		return m.State
	}
	return fmt.Sprintf("%s %.1f%%", m.State, m.Percent)
}

func (f *facts) nodes() []Node {
	list := []Node{}
	for _, n := range f.Nodes {
		if n.Type == "ping" {
			continue
		}
		state, severity := f.nodeState(n)
		list = append(list, Node{Part{n.Name, state, severity}, f.links(n), f.witnessLink(n), n.LongestSilenceMS})
	}
	return list
}

func (f *facts) nodeState(n cluster.NodeView) (state, severity string) {
	switch {
	case n.Left, n.Maintenance != nil && n.Maintenance.Left:
		return "stopped", health.Warning
	case n.Status == "dead" && n.Reset:
		return "fenced", health.Critical
	case n.Status == "dead":
		return "dead", health.Critical
	case f.has("heartbeat_late", n.Name), n.Name != f.Node && n.LastMS < 0:
		return "silent", health.Warning
	case n.Status != "active":
		return "starting", health.Busy
	case n.Name == f.Node && f.Shutdown:
		return "stopping", health.Busy
	case n.Maintenance != nil:
		return "in maintenance", health.Warning
	}
	return "online", health.OK
}

func (f *facts) links(n cluster.NodeView) (list []Part) {
	if n.Name == f.Node {
		return nil
	}
	for _, l := range n.Links {
		deafPeer := func(p cluster.Problem) bool {
			return p.Kind == model.KindLinkDead && p.Node == n.Name && p.Subject == f.Node && slices.Contains(strings.Split(p.Output, ", "), l.Name)
		}
		either := func(kind string) bool { return f.has(kind, n.Name+" "+l.Name) || f.has(kind, f.Node+" "+l.Name) }
		link := Part{l.Name, "up", health.Warning}
		switch {
		case l.Status != "up":
			link.State, link.Severity = "down", health.Critical
		case slices.ContainsFunc(f.problems, deafPeer):
			link.State = "one-way"
		case l.Faulty, either(model.KindLinkFaulty):
			link.State = "faulty"
		case either("link_lossy"):
			link.State = "lossy"
		default:
			link.Severity = health.OK
		}
		list = append(list, link)
	}
	return list
}

func (f *facts) backups() (list []Part) {
	for _, g := range f.Groups {
		b, ok := f.BackupOf(g)
		if !ok {
			continue
		}
		p := Part{Name: g.Label(), State: b.Describe(f.Now)}
		if b.Suspect || f.has(cluster.KindBackupFailed, g.Key) || f.has(cluster.KindBackupOverdue, g.Key) {
			p.Severity = health.Warning
		} else if !b.LastGood.IsZero() {
			p.Severity = health.OK
		}
		list = append(list, p)
	}
	return list
}

func (f *facts) pings() (list []Part) {
	for _, n := range f.Nodes {
		if n.Type == "ping" && n.Status == "dead" {
			list = append(list, Part{n.Name, "unreachable", health.Warning})
		} else if n.Type == "ping" {
			list = append(list, Part{n.Name, "reachable", health.OK})
		}
	}
	return list
}

func (f *facts) witness() *Part {
	if f.Quorum == nil || f.Quorum.Witness == nil {
		return nil
	}
	w := f.Quorum.Witness
	switch {
	case w.Status != "up":
		return &Part{w.Host, "unreachable", health.Warning}
	case f.has("witness_cannot_vote", w.Host):
		return &Part{w.Host, "cannot vote", health.Warning}
	case !oneOf(w.Baton, "", "free"):
		return &Part{w.Host, "votes for " + w.Baton, health.OK}
	}
	return &Part{w.Host, "reachable", health.OK}
}

func (f *facts) witnessLink(n cluster.NodeView) string {
	if f.witness() == nil {
		return ""
	}
	switch up := f.Quorum.Witness.Status == "up"; {
	case n.Name == f.Node && !up, f.has("witness_unreachable", n.Name), f.has("witness_differs", n.Name):
		return health.Critical
	case n.Name == f.Node, up && n.Status == "active" && !n.Left:
		return health.OK
	}
	return ""
}

// A mirror in these states has a progress and a target.
const (
	resyncRunning = "resync"
	resyncPaused  = "resync paused"
)

func (f *facts) mirrors() []Mirror {
	list, names := make([]Mirror, len(f.Mirrors)), f.GroupNames()
	for i, m := range f.Mirrors {
		state, severity := f.mirrorState(m)
		list[i] = Mirror{Part: Part{m.Name, state, severity}, Group: names.Label(m.Group), Disks: f.disks(m), Scrub: m.Scrub.Summary(f.Now)}
		if disks := list[i].Disks; state == resyncRunning || state == resyncPaused {
			list[i].Percent, list[i].Target = m.Percent, disks[0].Name
			if m.Connection == "SyncSource" || strings.HasSuffix(m.Connection, "S") {
				list[i].Target = disks[len(disks)-1].Name
			}
		}
	}
	return list
}

func (f *facts) disks(m model.MirrorView) []Part {
	disk := func(node, state string) Part {
		switch state {
		case "UpToDate":
			return Part{node, state, health.OK}
		case "", "DUnknown":
			return Part{node, "unknown", ""}
		case "Diskless", "Failed":
			return Part{node, state, health.Critical}
		}
		return Part{node, state, health.Warning}
	}
	if len(f.peers()) == 0 && !m.Connected() {
		return []Part{disk(f.Node, m.Disk)}
	}
	return []Part{disk(f.Node, m.Disk), disk(cmp.Or(f.partner(), UnnamedPeer), m.PeerDisk)}
}

// failedDisks returns the nodes whose disk of the mirror has failed.
func (f *facts) failedDisks(m model.MirrorView) (nodes []string) {
	for _, d := range f.disks(m) {
		if d.Severity == health.Critical {
			nodes = append(nodes, d.Name)
		}
	}
	return nodes
}

func (f *facts) mirrorState(m model.MirrorView) (state, severity string) {
	switch {
	case m.SplitBrain, f.has(model.KindMirrorSplitBrain, m.Name):
		return "split brain", health.Critical
	case f.has(model.KindMirrorSuspended, m.Name):
		return "suspended", health.Critical
	case m.Problem != "":
		return "unknown", health.Warning
	case len(f.failedDisks(m)) > 0:
		return "disk failed", health.Warning
	case len(f.disks(m)) == 1:
		return "one copy", ""
	case !m.Connected():
		return "disconnected", health.Warning
	case strings.HasPrefix(m.Connection, "PausedSync"):
		return resyncPaused, health.Warning
	case strings.Contains(m.Connection, "Sync"), strings.HasPrefix(m.Connection, "WFBitMap"):
		return resyncRunning, health.Busy
	case !m.Whole(), m.Undecided > 0, m.OutOfSync > 0, f.has(model.KindMirrorDifferences, m.Name):
		return "out of sync", health.Warning
	case f.has(model.KindUnreadableBlocks, m.Name), f.has(model.KindScrubChanged, m.Name):
		return "damaged", health.Warning
	}
	return "in sync", health.OK
}
