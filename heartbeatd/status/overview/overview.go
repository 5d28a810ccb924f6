// Package overview turns a View into what an operator needs first: whether each group is up and where, the cause of
// each problem with its effects, and the next step. Package health decides what is a problem and how bad it is; this
// package only arranges its verdict. It is pure. Its subpackages show a Status on a terminal and as an HTML page.
package overview

import (
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/status/health"
	"example.org/classicha.git/heartbeatd/status/stopnote"
	"example.org/classicha.git/internal/wording"
)

// Status is the state of the cluster as one node sees it. Its JSON form is the output of "hb status --json".
type Status struct {
	Severity string    `json:"severity"`
	Headline string    `json:"headline"`
	Node     string    `json:"node"` // This node reports the status.
	Time     time.Time `json:"time"`
	Groups   []Group   `json:"groups"`
	Problems []Problem `json:"problems"` // The most urgent one comes first.
	Nodes    []Node    `json:"nodes"`
	Mirrors  []Mirror  `json:"mirrors"`
	Backups  []Part    `json:"backups,omitempty"` // Each has the name of its group.
	Witness  *Part     `json:"witness,omitempty"`
	Pings    []Part    `json:"ping_nodes,omitempty"`
	Notes    []string  `json:"notes,omitempty"` // These are worth knowing, but are not problems.

	FenceDrills    []cluster.FenceDrill    `json:"fence_drills,omitempty"`
	WatchdogDrills []cluster.WatchdogDrill `json:"watchdog_drills,omitempty"`
}

// Part is something with a state, such as a link or a disk.
type Part struct {
	Name     string `json:"name"`
	State    string `json:"state"`
	Severity string `json:"severity,omitempty"` // It is empty for a state that is neither good nor bad.
}

// Of returns the status that v describes.
func Of(v cluster.View) Status {
	verdict := health.Of(v)
	f := facts{v, verdict.Problems}
	if hung, ok := f.find("daemon_hung", v.Node); ok { // The rest of v is too old to be shown.
		return Unknown(v.Node, v.Now, NoAnswer(v.Node, hung.Text))
	}
	s := Status{Severity: verdict.Severity, Node: v.Node, Time: v.Now,
		Groups: f.groups(), Problems: f.causes(), Nodes: f.nodes(), Mirrors: f.mirrors(), Backups: f.backups(), Witness: f.witness(), Pings: f.pings()}
	s.Headline = s.headline()
	s.FenceDrills, s.WatchdogDrills = v.FenceDrills, v.WatchdogDrills
	if len(s.Nodes) == 1 {
		s.Notes = append(s.Notes, "There is no standby yet. To add one, run: hb node add NODE")
	} else if s.Severity == health.OK && len(s.Nodes) > 2 && v.Quorum == nil {
		s.Notes = append(s.Notes, "The nodes do not use their majority, so a network failure can run a group twice. See: hb tune")
	} else if s.Severity == health.OK && len(s.Nodes) == 2 && len(s.Mirrors) > 0 && !v.Fencing && v.Quorum == nil {
		s.Notes = append(s.Notes, "Without a fence device or a witness, a network failure can cause a split brain. See: hb help witness")
	}
	return s
}

// Unknown returns the status of a node that has no View, for the given cause.
func Unknown(node string, now time.Time, cause Problem) Status {
	s := Status{Severity: cause.Severity, Headline: "the state of the groups is unknown", Node: node, Time: now,
		Groups: []Group{}, Problems: []Problem{cause}, Nodes: []Node{}, Mirrors: []Mirror{}}
	if cause.Kind == kindNoCluster {
		s.Headline = "there is no cluster yet"
	}
	return s
}

// FromPeer returns the status that a peer's View describes, for a node whose own daemon does not answer. The cause
// replaces the peer's belief that the node is dead, and with it any advice to declare that running node off.
func FromPeer(v cluster.View, cause Problem) Status {
	s := Of(v)
	cause.Severity = health.Warning
	if i := slices.IndexFunc(s.Problems, func(p Problem) bool { return p.Kind == model.KindNodeDead && p.Subject == cause.Subject }); i >= 0 {
		cause.Severity, cause.Effects = s.Problems[i].Severity, s.Problems[i].Effects
		s.Problems = slices.Delete(s.Problems, i, i+1)
	}
	if cause.Kind == kindBootWait { // The peer is alive, so nobody may force the local copy.
		cause.Next = []Step{{v.Node + " is running, so check the replication link and run on both nodes", "drbdadm status", v.Node}}
	}
	s.Problems = slices.Insert(s.Problems, 0, cause)
	sortProblems(s.Problems)
	s.Severity = s.Problems[0].Severity
	if len(s.Groups) > 0 {
		s.Headline = s.headline()
	}
	return s
}

// headline names the groups that are in the most alarming state.
func (s Status) headline() string {
	if i := slices.IndexFunc(s.Problems, func(p Problem) bool { return p.Kind == stopnote.Kind }); i >= 0 { // No group's state shows this.
		return s.Problems[i].Subject + " is unavailable after an interrupted command"
	}
	for _, state := range states {
		var names []string
		for _, g := range s.Groups {
			if g.State == state {
				names = append(names, g.Name)
			}
		}
		if state == stateUnknown {
			state = "in an unknown state"
		} else if state == stateUp && health.Rank(s.Severity) > health.Rank(health.Busy) {
			state += ", but at risk"
		}
		switch list := strings.Join(names, " and "); {
		case len(names) == 0:
		case len(names) > 2 || len(list) > 40:
			return wording.Count(len(names), "group is ", "groups are ") + state
		case len(names) == 2:
			return list + " are " + state
		default:
			return list + " is " + state
		}
	}
	return "no group is configured"
}

// facts is a View with the problems of its verdict.
type facts struct {
	cluster.View
	problems []cluster.Problem
}

func (f *facts) find(kind, subject string) (cluster.Problem, bool) {
	p := first(f.problems, func(p cluster.Problem) bool { return p.Kind == kind && p.Subject == subject })
	return p, p.Kind != ""
}

func (f *facts) has(kind, subject string) bool {
	_, ok := f.find(kind, subject)
	return ok
}

func (f *facts) node(name string) cluster.NodeView {
	return first(f.Nodes, func(n cluster.NodeView) bool { return n.Name == name })
}

// group takes the key of a group, or the mount point of one of its file systems.
func (f *facts) group(key string) cluster.GroupView {
	return first(f.Groups, func(g cluster.GroupView) bool { return Names(key, g) })
}

// Names reports whether the subject of a problem is a group or one of its file systems.
func Names(subject string, g cluster.GroupView) bool { return g.Key == subject || mounts(g, subject) }

func (f *facts) mirror(name string) model.MirrorView {
	return first(f.Mirrors, func(m model.MirrorView) bool { return m.Name == name })
}

// peers returns the names of the other members.
func (f *facts) peers() (names []string) {
	for _, n := range f.Nodes {
		if n.Type != "ping" && n.Name != f.Node {
			names = append(names, n.Name)
		}
	}
	return names
}

// awaitedNodes returns the peers for which a daemon that has just started is waiting.
func (f *facts) awaitedNodes() []string {
	if !oneOf(f.Status, "init", "up") {
		return nil
	}
	return slices.DeleteFunc(f.peers(), func(name string) bool { return f.node(name).LastMS >= 0 })
}

// partner returns the other node of a pair, or else "".
func (f *facts) partner() string {
	if peers := f.peers(); len(peers) == 1 {
		return peers[0]
	}
	return ""
}

// first returns the first element that matches, or the zero value.
func first[T any](list []T, match func(T) bool) (found T) {
	if i := slices.IndexFunc(list, match); i >= 0 {
		return list[i]
	}
	return found
}

func oneOf(word string, words ...string) bool { return slices.Contains(words, word) }

func worse(a, b string) string {
	if health.Rank(b) > health.Rank(a) {
		return b
	}
	return a
}
