package hosttest

import (
	"context"
	"fmt"
	"net/netip"
	"slices"

	"example.org/classicha.git/heartbeatd/admin/files"
	"example.org/classicha.git/heartbeatd/cluster/plan"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/daemon/reload"
)

// This file gives the daemon's planner the state of the twin, and carries out its steps.

func (h *twin) PlanReload(ctx context.Context, set files.Set) (plan.Preview, error) {
	var preview plan.Preview
	err := h.withDaemon(ctx, "PlanReload", func(*Daemon) error {
		preview = h.preview(set)
		return nil
	})
	return preview, err
}

func (h *twin) Reload(ctx context.Context) error {
	return h.withDaemon(ctx, "Reload", func(*Daemon) error {
		set := files.Set{}
		for _, f := range h.readConfig() {
			set[f.Name] = string(f.Data)
		}
		if _, err := h.plan(set); err != nil {
			return fmt.Errorf("%s: the reload is refused: %w", h.Name, err)
		}
		h.FailsAtReload = nil
		return h.Load()
	})
}

func (h *twin) preview(set files.Set) plan.Preview {
	if why := h.refusal(set); why != "" {
		return plan.Preview{Refusal: why}
	}
	if next, err := set.Config(h.filesEnv()); err == nil && next.Ext.Quorum.Witness != "" && next.Ext.Quorum.Witness == h.Daemon.conf.Ext.Quorum.Witness &&
		h.witnessAnswers(h.Daemon.conf) && !h.witnessAnswers(next) {
		return plan.Preview{Refusal: "the witness does not answer with the new files"}
	}
	steps, err := h.plan(set)
	if err != nil {
		return plan.Preview{Refusal: err.Error()}
	}
	return plan.Preview{Steps: steps}
}

func (h *twin) plan(set files.Set) (steps []string, err error) {
	conf, err := set.Config(h.filesEnv())
	if err != nil {
		return nil, err
	}
	old, next := reload.Model(h.Daemon.conf, nil), reload.Model(conf, nil)
	p, err := plan.Change(old, next, h.editState(old))
	return p.Describe(next.Lines), err
}

func (h *twin) editState(old plan.Model) plan.State {
	s := plan.State{Hosts: map[netip.Addr]string{}}
	for i, id := range h.Daemon.ids {
		s.Lines = append(s.Lines, plan.LineState{Runs: h.Daemon.started[id] != nil})
		if slices.ContainsFunc(h.members(), func(n *Node) bool { return n.Daemon.started[id] != nil }) {
			s.Served = append(s.Served, i)
		}
	}
	for _, n := range h.members() {
		keys := n.Daemon.conf.Keys
		peer := plan.Peer{Name: n.Name, SigningKey: keys.Current, Keys: plan.Fingerprints(keys)}
		for _, l := range old.Links {
			if from := n.addressBeside(h.Links[l.Name]); from.IsValid() && !slices.Contains(h.Filtered, l.Name) {
				s.Hosts[from], peer.Paths = n.Name, append(peer.Paths, plan.Path{Link: l.Name, From: from})
			}
		}
		if n != h.Node && slices.Contains(old.Nodes, n.Name) {
			s.Peers = append(s.Peers, peer)
		}
	}
	return s
}

// addressBeside returns the first address of the node in the network of another node's interface.
func (n *Node) addressBeside(other []netip.Prefix) netip.Addr {
	for _, link := range sortedKeys(n.Links) {
		if own := n.Links[link]; len(own) > 0 && len(other) > 0 && other[0].Contains(own[0].Addr()) {
			return own[0].Addr()
		}
	}
	return netip.Addr{}
}

// editGroup stops and starts the resources that the planner names for a running group.
func (w *World) editGroup(n *Node, old, next config.Group) {
	lines := func(g config.Group) []plan.Line {
		return reload.Lines(&config.Config{Resources: &config.Haresources{Groups: []config.Group{g}}})
	}
	p := plan.Steps(lines(old), lines(next), plan.State{Lines: []plan.LineState{{Runs: true}}})
	n.stopResources(slices.DeleteFunc(slices.Clone(old.Resources), func(r config.Resource) bool {
		return !slices.ContainsFunc(p.Stops, func(stop plan.Resource) bool { return stop.Word == r.Raw })
	}))
	var starts []config.Resource
	for _, a := range p.Lines[0].Absent {
		starts = append(starts, next.Resources[a.Resource])
	}
	w.startResources(n, next, starts)
}
