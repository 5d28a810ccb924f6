package hosttest

import (
	"cmp"
	"context"
	"path"
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/admin/host"
	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/problem"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/status/health"
	"example.org/classicha.git/heartbeatd/status/overview"
	"example.org/classicha.git/heartbeatd/status/proof"
	"example.org/classicha.git/heartbeatd/status/stopnote"
)

// This file gathers the facts of the status. The daemon's own code reads the notes of the verbs, and gives the verdict.

func (h *twin) View(ctx context.Context) (cluster.View, error) {
	var v cluster.View
	err := h.withDaemon(ctx, "View", func(*Daemon) error {
		h.readNotes()
		v = h.view(h.Node)
		h.showWatchdogResets(&v)
		h.showNotes(&v)
		v.Health = new(health.Judge(v, health.History{}))
		return nil
	})
	if err != nil {
		return cluster.View{}, err
	}
	return v, nil
}

func (w *World) view(n *Node) cluster.View {
	conf := n.Daemon.conf
	v := cluster.View{Node: n.Name, Program: n.Installed.Version, Now: time.Now(), Started: time.Now().Add(-time.Hour), Status: "active", CommUp: true, Stable: true,
		Maintenance: n.Maintenance, Failover: w.failover(n), DeadtimeMS: conf.HA.Deadtime.Milliseconds(), KeepaliveMS: conf.HA.Keepalive.Milliseconds()}
	for _, name := range conf.HA.Nodes {
		node := cluster.NodeView{Name: name, Type: "normal", Status: "active", Ours: true, Stable: true}
		if other := w.Nodes[name]; other == nil || other.Daemon == nil {
			node.Status, node.Reset, node.Fenced = "dead", true, other != nil && other.Fenced
		} else {
			node.Ours = other.Installed.Program == host.Heartbeatd
			if other.Maintenance {
				node.Maintenance = &model.Maintenance{Since: v.Started}
			}
		}
		v.Nodes = append(v.Nodes, node)
	}
	if conf.Ext.Encrypt.On() {
		v.Encryption = &cluster.EncryptionView{Active: true}
	}
	v.Checks = n.Checks
	w.showWitness(&v, conf)
	for _, g := range conf.Resources.Groups {
		w.showGroup(&v, n, g)
	}
	w.showBackups(&v, n)
	w.showDrift(&v, n)
	w.showDrills(&v, n)
	for _, name := range sortedKeys(n.Mirrors) {
		m := w.mirrorView(n, n.Mirrors[name])
		v.Disks = append(v.Disks, cluster.DiskView{Resource: name, Disk: m.Disk, PeerDisk: m.PeerDisk, Connection: m.Connection})
	}
	return v
}

func (w *World) showGroup(v *cluster.View, n *Node, g config.Group) {
	id := idOf(g)
	view := cluster.GroupView{Key: g.Key, Home: g.Home, Name: g.Name, State: "stopped", Disabled: disabled(w.members(), id)}
	for _, r := range g.Resources {
		view.Resources = append(view.Resources, r.Raw)
		if m := n.Mirrors[r.Spec().Mirror]; m != nil {
			mirror := w.mirrorView(n, m)
			mirror.Group = g.Key
			v.Mirrors = append(v.Mirrors, mirror)
		}
	}
	for _, member := range w.members() {
		if _, started := member.Daemon.started[id]; started {
			view.Owner, view.State, view.Check = member.Name, "running", model.CheckPassed
			view.Proofs = member.Proofs
			local := func(r config.Resource) bool { return slices.Contains(member.OnlyLocalhost, r.Raw) }
			if member.Daemon.conf.Ext.Proofs && slices.ContainsFunc(g.Resources, local) {
				v.Troubles = append(v.Troubles, problem.Trouble{Node: member.Name, Kind: proof.KindNotListening, Subject: g.Key, Text: "it listens only on localhost"})
			}
		}
		if reason := member.Daemon.failures[id]; reason != "" && !slices.Contains(member.FailsAtReload, id) {
			v.Failures = append(v.Failures, model.FailureView{Node: member.Name, Group: g.Key, Op: "start", Reason: reason})
		}
	}
	v.Groups = append(v.Groups, view)
}

func (w *World) mirrorView(n *Node, m *Mirror) model.MirrorView {
	view := model.MirrorView{Name: m.Name, Connection: "WFConnection", Disk: n.diskState(m), PeerDisk: "DUnknown", Primary: m.Primary}
	if peer, o := w.peerOf(n, m); peer != nil {
		view.Connection, view.PeerDisk = cmp.Or(resyncState(m, o), "Connected"), peer.diskState(o)
	} else if m.StandAlone {
		view.Connection = "StandAlone"
	}
	for _, peer := range w.sorted() {
		if o := peer.Mirrors[m.Name]; peer != n && o != nil && peer.diskState(o) == "Outdated" {
			view.PeerDisk = "Outdated"
		}
	}
	return view
}

// showNotes adds what each node reports about the verbs.
func (w *World) showNotes(v *cluster.View) {
	for _, n := range w.members() {
		for _, t := range slices.Concat(n.Daemon.noted, n.Troubles) {
			t.Node = n.Name
			v.Troubles, v.Warnings = append(v.Troubles, t), append(v.Warnings, t.Text)
		}
	}
}

// readNotes is a round of the daemons' watch.
func (w *World) readNotes() {
	for _, n := range w.members() {
		note, v := stopnote.Parse([]byte(n.Files[path.Join(config.StateDir, stopnote.File)])), cluster.View{}
		if note != nil {
			v = w.view(n)
		}
		n.Daemon.noted, _ = n.Daemon.watch.Next(note, &v, n)
	}
}

// VerbRuns implements stopnote.Machine.
func (n *Node) VerbRuns(verb string) bool {
	return n.lockHolder != "" && strings.Contains(n.lockHolder, verb)
}

// Runs implements stopnote.Machine.
func (n *Node) Runs(word string) bool {
	u := n.Units[unitOf(config.ParseResource(word, n.Env()))]
	return u == nil || u.Running
}

func (h *twin) Active(ctx context.Context, group string) (overview.Activity, error) {
	v, err := h.View(ctx)
	return overview.ActiveHere(v, group), err
}
