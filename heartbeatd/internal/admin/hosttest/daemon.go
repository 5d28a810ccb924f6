package hosttest

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path"
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/internal/admin/host"
	"example.org/classicha.git/heartbeatd/internal/catalog"
	"example.org/classicha.git/heartbeatd/internal/status/proof"
	"example.org/classicha.git/heartbeatd/resource/systemd"
)

// This file models heartbeat. It uses the real parser. Groups move alone, never fail back, and start and stop at once.

// Daemon is a running heartbeat.
type Daemon struct {
	Loaded   map[string]string // These are the files in use, by name.
	conf     *config.Config
	ids      []string                 // These are HOME/KEY of the groups of conf.
	started  map[string]*config.Group // by HOME/KEY
	failures map[string]string        // This is why a group did not start, by HOME/KEY.
}

func idOf(g config.Group) string { return g.Home + "/" + g.Key }

// Load starts heartbeat, or reloads it.
func (n *Node) Load() error {
	loaded := map[string]string{}
	file := func(name string) config.File {
		f := config.File{Name: path.Join(Dir, name), Mode: 0o600, Err: fs.ErrNotExist}
		if text, exists := n.Files[f.Name]; exists {
			f.Data, f.Err, loaded[name] = []byte(text), nil, text
		}
		return f
	}
	set := config.Files{HA: file(config.HACfName), Authkeys: file(config.AuthkeysName), Haresources: file(config.HaresourcesName), Ext: file(config.ExtName)}
	conf, err := parseOnce(n, "heartbeat", loaded, func() (*config.Config, error) {
		conf, found := config.Load(set, n.Env())
		if i := slices.IndexFunc(found, func(f config.Finding) bool { return f.Refuse }); i >= 0 {
			return nil, errors.New(found[i].Sentence())
		}
		return conf, nil
	})
	if err != nil {
		return err
	}
	n.Daemon = cmp.Or(n.Daemon, &Daemon{started: map[string]*config.Group{}, failures: map[string]string{}})
	n.Daemon.Loaded, n.Daemon.conf, n.Daemon.ids = loaded, conf, nil
	for _, g := range conf.Resources.Groups {
		n.Daemon.ids = append(n.Daemon.ids, idOf(g))
	}
	return nil
}

// StopDaemon stops heartbeat and its groups.
func (n *Node) StopDaemon() {
	for n.Daemon != nil && len(n.Daemon.started) > 0 {
		n.stopGroup(sortedKeys(n.Daemon.started)[0])
	}
	n.Daemon = nil
}

// members returns the nodes on which heartbeat runs. The caller must not change the list.
func (w *World) members() []*Node {
	nodes, stopped := w.sorted(), func(n *Node) bool { return n.Daemon == nil }
	if slices.ContainsFunc(nodes, stopped) {
		return slices.DeleteFunc(slices.Clone(nodes), stopped)
	}
	return nodes
}

func (d *Daemon) group(id string) int { return slices.Index(d.ids, id) }

// disabled reports whether any member has a stopped line for a group.
func disabled(members []*Node, id string) bool {
	return slices.ContainsFunc(members, func(n *Node) bool { return slices.Contains(n.Daemon.conf.Stopped, n.Daemon.group(id)) })
}

// ownerOf returns the node that is to run a group, or nil.
func (w *World) ownerOf(members []*Node, id, homeName string) *Node {
	if disabled(members, id) {
		return nil
	}
	owner, home := w.owners[id], w.Nodes[homeName]
	if owner == "" && home != nil && home.Daemon != nil && home.Daemon.group(id) < 0 {
		return nil // A new group waits until its preferred node has loaded it.
	}
	for _, n := range append(append(make([]*Node, 0, 8), w.Nodes[owner], home), members...) {
		if n != nil && n.Daemon != nil && n.Daemon.group(id) >= 0 && n.Daemon.failures[id] == "" {
			return n
		}
	}
	return nil
}

func (w *World) manageGroups() {
	members := w.members()
	maps.DeleteFunc(w.owners, func(id, _ string) bool { // A daemon keeps nothing about a group that has left its files.
		return len(members) > 0 && !slices.ContainsFunc(members, func(n *Node) bool { return n.Daemon.group(id) >= 0 })
	})
	for range len(w.Nodes) { // A group that fails to start moves on.
		changed := false
		for _, n := range members {
			for id, g := range n.Daemon.started {
				if i := n.Daemon.group(id); i < 0 || w.ownerOf(members, id, g.Home) != n || !sameResources(g, &n.Daemon.conf.Resources.Groups[i]) {
					n.stopGroup(id)
					changed = true
				}
			}
		}
		for _, n := range members {
			for i, id := range n.Daemon.ids {
				if g := &n.Daemon.conf.Resources.Groups[i]; n.Daemon.started[id] == nil && w.ownerOf(members, id, g.Home) == n {
					w.startGroup(n, *g)
					changed = true
				}
			}
		}
		if !changed {
			return
		}
	}
}

// sameResources ignores a replaced virtual IP, for which no service is restarted.
func sameResources(a, b *config.Group) bool {
	return slices.EqualFunc(a.Resources, b.Resources, func(a, b config.Resource) bool {
		return a.Raw == b.Raw || a.Spec().Kind == catalog.VirtualIP && b.Spec().Kind == catalog.VirtualIP
	})
}

func unitOf(r config.Resource) string { return systemd.UnitName(r.Script, r.Args) }

func (w *World) startGroup(n *Node, g config.Group) {
	id := idOf(g)
	n.Daemon.started[id], w.owners[id] = &g, n.Name
	for _, r := range g.Resources {
		var err error
		switch spec := r.Spec(); {
		case spec.Kind == catalog.Mirror:
			err = w.promote(n, spec.Mirror)
		case spec.Kind == catalog.Mount:
			_ = n.mount(spec.FS.Device, spec.FS.Dir) // The twin knows only DRBD devices and disks.
			n.Mounts[spec.FS.Dir] = spec.FS.Device
		case spec.RunsProgram():
			err = n.startUnit(unitOf(r))
		}
		if err != nil {
			n.stopGroup(id)
			n.Daemon.failures[id] = err.Error()
			return
		}
	}
}

func (n *Node) stopGroup(id string) {
	for _, r := range cmp.Or(n.Daemon.started[id], &config.Group{}).Resources {
		switch spec := r.Spec(); {
		case spec.Kind == catalog.Mirror && n.Mirrors[spec.Mirror] != nil:
			n.Mirrors[spec.Mirror].Primary = false
		case spec.Kind == catalog.Mount:
			delete(n.Mounts, spec.FS.Dir)
		case n.Units[unitOf(r)] != nil:
			n.Units[unitOf(r)].Running = false
		}
	}
	delete(n.Daemon.started, id)
}

// withDaemon is do for a request that needs heartbeat.
func (h *twin) withDaemon(ctx context.Context, method string, effect func(*Daemon) error) error {
	return h.do(ctx, method, func() error {
		if h.Installed.Program != host.Heartbeatd {
			return h.Installed.Lacks(h.Name)
		}
		if h.Daemon == nil {
			return fmt.Errorf("%s: heartbeat is not running", h.Name)
		}
		return effect(h.Daemon)
	})
}

func (h *twin) View(ctx context.Context) (cluster.View, error) {
	var v cluster.View
	err := h.withDaemon(ctx, "View", func(*Daemon) error {
		v = h.view(h.Node)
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
		Maintenance: n.Maintenance, Failover: cluster.FailoverPerGroup, DeadtimeMS: conf.HA.Deadtime.Milliseconds(), KeepaliveMS: conf.HA.Keepalive.Milliseconds()}
	for _, name := range conf.HA.Nodes {
		node := cluster.NodeView{Name: name, Type: "normal", Status: "active", Ours: true, Stable: true}
		if other := w.Nodes[name]; other == nil || other.Daemon == nil {
			node.Status, node.Reset, node.Fenced = "dead", true, other != nil && other.Fenced
		} else {
			node.Ours = other.Installed.Program == host.Heartbeatd
			if other.Maintenance {
				node.Maintenance = &cluster.Maintenance{Since: v.Started}
			}
		}
		v.Nodes = append(v.Nodes, node)
	}
	w.showWitness(&v, conf)
	for _, g := range conf.Resources.Groups {
		w.showGroup(&v, n, g)
	}
	w.showBackups(&v, n)
	w.showDrift(&v, n)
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
			view.Owner, view.State, view.Check = member.Name, "running", cluster.CheckPassed
			view.Proofs = member.Proofs
			local := func(r config.Resource) bool { return slices.Contains(member.OnlyLocalhost, r.Raw) }
			if member.Daemon.conf.Ext.Proofs && slices.ContainsFunc(g.Resources, local) {
				v.Troubles = append(v.Troubles, cluster.Trouble{Node: member.Name, Kind: proof.KindNotListening, Subject: g.Key, Text: "it listens only on localhost"})
			}
		}
		if reason := member.Daemon.failures[id]; reason != "" && !slices.Contains(member.FailsAtReload, id) {
			v.Failures = append(v.Failures, cluster.FailureView{Node: member.Name, Group: g.Key, Op: "start", Reason: reason})
		}
	}
	v.Groups = append(v.Groups, view)
}

func (w *World) mirrorView(n *Node, m *Mirror) cluster.MirrorView {
	view := cluster.MirrorView{Name: m.Name, Connection: "WFConnection", Disk: n.diskState(m), PeerDisk: "DUnknown", Primary: m.Primary}
	if peer, o := w.peerOf(n, m); peer != nil {
		view.Connection, view.PeerDisk = "Connected", peer.diskState(o)
	} else if m.StandAlone {
		view.Connection = "StandAlone"
	}
	return view
}

func (h *twin) Switchover(ctx context.Context, s host.Switchover) error {
	return h.withDaemon(ctx, "Switchover", func(d *Daemon) error {
		i := slices.IndexFunc(h.members(), func(n *Node) bool { return (n != h.Node) == s.Away })
		if i < 0 || d.group(s.Groups) < 0 {
			return fmt.Errorf("%s: %s cannot be switched over", h.Name, s.Groups)
		}
		if unfit := h.view(h.Node).Groups[d.group(s.Groups)].Unfit; len(unfit) > 0 && !s.Force {
			return fmt.Errorf("%s: %s; use --force to switch over anyway", h.Name, unfit[0].Reason)
		}
		h.owners[s.Groups] = h.members()[i].Name
		return nil
	})
}

func (h *twin) StartGroup(ctx context.Context, resource string, restart bool) error {
	return h.withDaemon(ctx, "StartGroup", func(d *Daemon) error {
		for _, i := range d.conf.Resources.GroupsWith(resource) {
			g := d.conf.Resources.Groups[i]
			if restart {
				h.stopGroup(idOf(g))
			}
			h.startGroup(h.Node, g)
			if reason := d.failures[idOf(g)]; reason != "" {
				return errors.New(reason)
			}
		}
		return nil
	})
}

func (h *twin) ClearFailures(ctx context.Context, group string) error {
	return h.withDaemon(ctx, "ClearFailures", func(d *Daemon) error {
		i, err := d.conf.Resources.GroupCalled(group)
		if err != nil {
			return err
		}
		for _, n := range h.members() {
			delete(n.Daemon.failures, idOf(d.conf.Resources.Groups[i]))
		}
		return nil
	})
}
