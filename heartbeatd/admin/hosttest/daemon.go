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

	"example.org/classicha.git/heartbeatd/admin/host"
	"example.org/classicha.git/heartbeatd/catalog"
	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/problem"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/node/resource/systemd"
	"example.org/classicha.git/heartbeatd/status/stopnote"
)

// This file models heartbeat. It uses the real parser and planner. Groups never fail back, and start and stop at once.

// Daemon is a running heartbeat.
type Daemon struct {
	Loaded   map[string]string // These are the files in use, by name.
	conf     *config.Config
	ids      []string                 // These are HOME/KEY of the groups of conf.
	started  map[string]*config.Group // by HOME/KEY
	failures map[string]string        // This is why a group did not start, by HOME/KEY.
	watch    stopnote.Watch
	noted    []problem.Trouble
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
	if n := w.Nodes[w.owners[id]]; n != nil && n.Maintenance && n.Daemon != nil && n.Daemon.started[id] != nil {
		return n
	}
	if disabled(members, id) {
		return nil
	}
	owner, home := w.owners[id], w.Nodes[homeName]
	if owner == "" && home != nil && home.Daemon != nil && home.Daemon.group(id) < 0 {
		return nil // A new group waits until its preferred node has loaded it.
	}
	for _, n := range append(append(make([]*Node, 0, 8), w.Nodes[owner], home), members...) {
		if n != nil && n.Daemon != nil && !n.Maintenance && n.Daemon.group(id) >= 0 && n.Daemon.failures[id] == "" {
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
				switch i := n.Daemon.group(id); {
				case n.Maintenance:
				case i < 0 || w.ownerOf(members, id, g.Home) != n:
					n.stopGroup(id)
					changed = true
				case !sameResources(g, &n.Daemon.conf.Resources.Groups[i]):
					w.editGroup(n, *g, n.Daemon.conf.Resources.Groups[i])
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

func sameResources(a, b *config.Group) bool {
	return slices.EqualFunc(a.Resources, b.Resources, func(a, b config.Resource) bool { return a.Raw == b.Raw })
}

func unitOf(r config.Resource) string { return systemd.UnitName(r.Script, r.Args) }

func (w *World) startGroup(n *Node, g config.Group) { w.startResources(n, g, g.Resources) }

func (w *World) startResources(n *Node, g config.Group, list []config.Resource) {
	id := idOf(g)
	n.Daemon.started[id], w.owners[id] = &g, n.Name
	for _, r := range list {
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
	n.stopResources(cmp.Or(n.Daemon.started[id], &config.Group{}).Resources)
	delete(n.Daemon.started, id)
}

func (n *Node) stopResources(list []config.Resource) {
	for _, r := range list {
		switch spec := r.Spec(); {
		case spec.Kind == catalog.Mirror && n.Mirrors[spec.Mirror] != nil:
			n.Mirrors[spec.Mirror].Primary = false
		case spec.Kind == catalog.Mount:
			delete(n.Mounts, spec.FS.Dir)
		case n.Units[unitOf(r)] != nil:
			n.Units[unitOf(r)].Running = false
		}
	}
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

func (h *twin) Switchover(ctx context.Context, s host.Switchover) error {
	return h.withDaemon(ctx, "Switchover", func(d *Daemon) error {
		i := slices.IndexFunc(h.members(), func(n *Node) bool { return (n != h.Node) == s.Away })
		groups := h.selected(s.Groups)
		if i < 0 || len(groups) == 0 || slices.ContainsFunc(h.members(), func(n *Node) bool { return n.Maintenance }) {
			return fmt.Errorf("%s: %s cannot be switched over", h.Name, s.Groups)
		}
		for _, g := range groups {
			if unfit := h.view(h.Node).Groups[g].Unfit; len(unfit) > 0 && !s.Force {
				return fmt.Errorf("%s: %s; use --force to switch over anyway", h.Name, unfit[0].Reason)
			}
		}
		for _, g := range groups {
			h.owners[d.ids[g]] = h.members()[i].Name
		}
		return nil
	})
}

// selected returns the groups that a word of hb_takeover means.
func (h *twin) selected(word string) (list []int) {
	for i, g := range h.Daemon.conf.Resources.Groups {
		if word == "local" && g.Home == h.Name || word == "foreign" && g.Home != h.Name || word == idOf(g) && h.failover(h.Node) == cluster.FailoverPerGroup {
			list = append(list, i)
		}
	}
	return list
}

// failover returns the policy of a node. Two nodes place each group on its own only if both can and want to.
func (w *World) failover(n *Node) string {
	objects := func(m *Node) bool { return m.Installed.Program != host.Heartbeatd || !m.Daemon.conf.Ext.PerGroup }
	if len(n.Daemon.conf.HA.Nodes) <= 2 && slices.ContainsFunc(w.members(), objects) {
		return cluster.FailoverPerNode
	}
	return cluster.FailoverPerGroup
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

func (h *twin) Obstacles(ctx context.Context) (map[string]string, error) {
	return get(ctx, h, "Obstacles", func() (map[string]string, error) { return h.CannotStart, nil })
}
