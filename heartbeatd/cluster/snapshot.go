package cluster

import (
	"fmt"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/cluster/arbiter"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/filecompare"
	"example.org/classicha.git/heartbeatd/cluster/internal/settings"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/roster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/problem"
)

// This file builds the View, including the differences between the nodes' files (package filecompare).

// View returns a copy of what the node knows, for every status output.
func (n *Node) View() View {
	v := View{
		Node: n.cfg.Node, Generation: n.cfg.Generation, Started: n.clock.Now.Add(n.clock.Started.Sub(n.clock.Now)), Now: n.clock.Now, // by the clock as it is set now
		Status: n.roster.Self.Status.String(), CommUp: n.life.Joined, Shutdown: n.life.Stopping(),
		AutoFailback: n.cfg.AutoFailback.String(), Fencing: n.cfg.Fencing,
		DeadtimeMS: n.cfg.Deadtime.Milliseconds(), KeepaliveMS: n.cfg.Keepalive.Milliseconds(),
		Counters: make(map[string]int64, len(n.log.Counters)),
	}
	for k, c := range n.log.Counters {
		v.Counters[k] = c
	}
	for _, p := range n.roster.Nodes {
		v.Nodes = append(v.Nodes, n.nodeView(p))
	}
	for _, p := range n.roster.Pings {
		v.Nodes = append(v.Nodes, n.nodeView(p))
	}
	for i, g := range n.cfg.Groups {
		gv := GroupView{Key: g.Key, Name: g.Name, Home: g.Home, Resources: g.Resources, State: n.groups.Here[i].State.String(), Reason: n.groups.Here[i].Reason, Disabled: n.groups.Disabled(i)}
		if n.groups.Here[i].State.Runs() {
			gv.Owner = n.cfg.Node
		}
		v.Groups = append(v.Groups, gv)
	}
	n.viewDataLoss(&v)
	n.viewOverrides(&v)
	n.viewPolicy(&v)
	n.viewMaintenance(&v)
	n.warn(&v)
	n.viewPicture(&v)
	n.viewSilence(&v)
	if e := n.encryption; n.cfg.Encrypt.On() {
		v.Encryption = &EncryptionView{Mode: string(n.cfg.Encrypt), Active: e.BothWays(), Unconfirmed: e.Unconfirmed()}
	}
	n.viewFencing(&v)
	v.Drift, v.Disks = n.drift(), []DiskView{}
	n.viewFiles(&v)
	v.Failures = n.failures(&v)
	n.viewFailedStops(&v)
	n.viewPeerWait(&v)
	n.viewFailback(&v)
	n.viewFailover(&v)
	v.Failures = n.failedOps.AddStarts(v.Failures)
	if n.selfstop.Pause.Stage != arbiter.NotPaused {
		v.addTrouble(problem.Trouble{Node: v.Node, Kind: "groups_paused", Subject: v.Node, Critical: true, Text: n.selfstop.Pause.Reason})
	}
	n.viewQuorum(&v)
	n.viewNotStarted(&v)
	return v
}

// MarkFenced sets NodeView.Fenced and NodeView.Generation in a View of this node.
func (n *Node) MarkFenced(v *View) {
	for i, node := range v.Nodes {
		p := n.roster.ByName[node.Name]
		v.Nodes[i].Fenced = p != nil && p.DeclaredDead() && (p.FencedHere() || p.RunsNothing() && !p.ShutDown() && (v.Fencing || v.Quorum != nil))
		if p != nil && p != n.roster.Self && !p.Ping {
			v.Nodes[i].Generation = p.Generation()
		}
	}
}

func (n *Node) nodeView(p *roster.Peer) NodeView {
	nv := NodeView{Name: p.Name, Type: "normal", Status: p.Status.String(), Ours: p.Heartbeatd, Weight: 100,
		Holds: "unknown", LastMS: -1, Stable: p.Claims.Stable, Left: p.ShutDown(), Reset: n.roster.JustFenced(p), Alerts: p.Report.SendsAlerts}
	if p.Ping {
		nv.Type = "ping"
		nv.Holds = ""
	}
	if p.HasUUID {
		nv.UUID = fmt.Sprintf("%x", p.UUID)
	}
	if !p.LastStatus.IsZero() {
		nv.LastMS = n.clock.Now.Sub(p.LastStatus).Milliseconds()
	}
	if p == n.roster.Self {
		nv.LastMS = 0
	} else if !p.Ping {
		nv.Without, nv.LongestSilenceMS = n.votes.RightWithout(p), p.LongestSilence.Milliseconds()
	}
	for i := range p.Links {
		nv.Links = append(nv.Links, viewOfLink(&p.Links[i]))
	}
	return nv
}

func (n *Node) warn(v *View) {
	add := func(kind, subject, format string, args ...any) { v.Warn(kind, subject, fmt.Sprintf(format, args...)) }
	for _, p := range n.roster.Others {
		if p.Status == model.StatusDead && p.Unmanaged() { // viewMaintenance tells it
			continue
		}
		if p.Status == model.StatusDead {
			add(model.KindNodeDead, p.Name, "node %s is dead", p.Name)
		} else if p.IgnoresChallenges() {
			add("node_unverified", p.Name, "node %s sends packets but does not answer challenges: its messages are ignored", p.Name)
		} else if p.WasHeard() {
			var down []string
			for i := range p.Links {
				if !p.Links[i].Up {
					down = append(down, p.Links[i].Name)
				}
			}
			if len(down) > 0 {
				add(model.KindLinkDead, p.Name, "no heartbeats are received from node %s on %s", p.Name, strings.Join(down, ", "))
			}
		}
		for i := range p.Links {
			if l := &p.Links[i]; l.Health.Faulty() {
				text := fmt.Sprintf("link %s to node %s is FAULTY: it went down %d times", l.Name, p.Name, l.Health.Stats().Downs)
				v.warn(problem.Trouble{Kind: model.KindLinkFaulty, Subject: p.Name + " " + l.Name, Text: text}.Advise(problem.AfterSemicolon, `after the repair, run "hb link reset"`))
			} else if l.Up && p.Alive() && l.Health.Lossy() {
				add("link_lossy", p.Name+" "+l.Name, "link %s loses packets from %s to %s (see hb link)", l.Name, p.Name, n.cfg.Node)
			}
		}
		if p.FencePending() {
			v.warn(problem.Trouble{Kind: "fence_pending", Subject: p.Name, Text: p.Fence().Describe(p.Name)}.Advise(problem.AfterSemicolon, v.advice(p)))
		}
	}
	for _, p := range n.roster.Pings {
		if p.Status == model.StatusDead {
			add(model.KindPingDead, p.Name, "ping node %s does not answer", p.Name)
		}
	}
	for i := range n.groups.Here {
		switch n.groups.Here[i].State {
		case model.GroupFailed:
			add(model.KindGroupFailed, n.cfg.Groups[i].Key, "group %s could not be started on %s", n.cfg.Groups[i].Label(), n.cfg.Node)
		case model.GroupStuck:
			add(model.KindStopFailed, n.cfg.Groups[i].Key, "group %s could not be stopped on %s", n.cfg.Groups[i].Label(), n.cfg.Node)
		}
	}
}

func (n *Node) viewPolicy(v *View) {
	s := n.policy.Describe()
	v.ResState, v.Holds, v.Stable, v.Standby = s.Phase, s.Holds[v.Node].String(), s.Stable, s.Standby
	if s.InDoubt {
		v.Warn("peer_restarted", n.roster.Other().Name, "node "+n.roster.Other().Name+" restarted without a clean shutdown: its earlier resources may still run there")
	}
	if s.Contested {
		v.addTrouble(problem.Trouble{Node: v.Node, Kind: "ownership_contested", Subject: n.roster.Other().Name, Critical: true, Text: "both nodes may run the same resources"})
	}
	for i := range v.Nodes {
		if class, known := s.Holds[v.Nodes[i].Name]; known {
			if v.Nodes[i].Holds = class.String(); i == n.roster.Self.Index {
				v.Nodes[i].Stable = s.Stable
			}
		}
	}
	for i, owner := range s.Owners {
		if g := &v.Groups[i]; g.Owner == "" {
			if g.Owner = owner; g.State == model.GroupStopped.String() || n.policy.PerGroup() {
				g.State = model.GroupRunning.String()
			}
		}
	}
}

// DriftView is a file that is not the same here and on another node.
type DriftView struct {
	File string `json:"file"`
	Node string `json:"node"`
}

// drift lists the files that differ from those of nodes that are alive.
func (n *Node) drift() []DriftView {
	list := []DriftView{}
	for _, p := range n.roster.Others {
		if !p.Alive() {
			continue
		}
		for _, d := range p.Report.Differences {
			v := DriftView{File: "ha.cf", Node: p.Name}
			switch d.Name {
			case settings.SameResources:
				v.File = "haresources"
			case settings.SameSettings:
				v.File = "haext.cf"
			}
			if !slices.Contains(list, v) {
				list = append(list, v)
			}
		}
	}
	return list
}

// maxFileFindings bounds the files of each peer in the JSON status and the metrics.
const maxFileFindings = 100

// Files reports this node's manifest. NewFiles makes the event.
type Files struct{ manifests filecompare.Manifests }

func (Files) event() {}

// NewFiles makes the event from an encoded manifest for each key of authkeys. A peer may sign with any of these keys, and
// this node signs with current. The work is done here so that it does not delay the caller of Step.
// Without a manifest, it reports that the first scan has begun.
func NewFiles(current int, encoded map[int]string) Files {
	return Files{filecompare.Decode(current, encoded)}
}

func (n *Node) viewFiles(v *View) {
	for _, p := range n.roster.Others {
		if !p.Alive() {
			continue
		}
		v.Nodes[p.Index].FilesPending = n.files.Pending(p.Index)
		for _, t := range n.files.Troubles(p.Index) {
			if !slices.Contains(v.Troubles, t) {
				v.addTrouble(t)
			}
		}
		for _, name := range n.files.Differing(p.Index, maxFileFindings) {
			if d := (DriftView{File: name, Node: p.Name}); !slices.Contains(v.Drift, d) {
				v.Drift = append(v.Drift, d)
			}
		}
	}
}
