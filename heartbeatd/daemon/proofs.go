package daemon

import (
	"context"
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/daemon/internal/evidence"
	"example.org/classicha.git/heartbeatd/internal/catalog"
	"example.org/classicha.git/heartbeatd/internal/status/proof"
	"example.org/classicha.git/heartbeatd/monitor"
	"example.org/classicha.git/heartbeatd/probe"
	"example.org/classicha.git/heartbeatd/resource"
)

// This file connects package proof with its probes and with the core.

// proofs belongs to the loop, except for host.
type proofs struct {
	host     *evidence.Host // It is nil if the daemon manages no resources.
	tracker  proof.Tracker
	running  map[*proof.Probe]context.CancelFunc
	troubles []cluster.Trouble
}

func (d *Daemon) startProofs() {
	ext := extOf(d.conf)
	plan := proof.Plan{Enabled: ext.Proofs, Exclude: ext.ProofsExclude}
	for g, group := range d.groups {
		var specs []catalog.Spec
		for _, r := range group.Resources {
			specs = append(specs, r.Spec())
		}
		plan.AddGroup(specs, func(r int) bool {
			return slices.ContainsFunc(d.watched, func(w *watched) bool { return w.Group == g && w.Resource == r })
		})
	}
	d.proofs = proofs{host: evidence.New(plan, d.groups, d.runner, d.starter.Start), tracker: proof.Tracker{Plan: plan}, running: map[*proof.Probe]context.CancelFunc{}}
	if node := d.conf.HA.Node; plan.Enabled {
		d.spawn(func() { d.watchBonds(node, plan.Exclude) })
	}
}

// viewProofs starts the probes that are due, and puts the proofs into a View.
func (d *Daemon) viewProofs(v *cluster.View) {
	s, now := &d.proofs, time.Now()
	start, drop := s.tracker.Step(now, v, d.node)
	for _, p := range drop {
		if cancel := s.running[p]; cancel != nil {
			cancel()
		}
	}
	for _, p := range start {
		ctx, cancel := context.WithCancel(d.ctx)
		s.running[p] = cancel
		d.spawn(func() {
			defer cancel()
			result := s.host.Probe(ctx, p.Target)
			d.call(func() {
				delete(s.running, p)
				if s.tracker.Done(time.Now(), p, result) {
					d.dirty = true
				}
				d.reportFindings()
			})
		})
	}
	s.tracker.Show(now, v)
}

// reportProofs gives the core what the peers have to know.
func (d *Daemon) reportProofs(now time.Time) {
	if d.proofs.host == nil {
		return
	}
	d.reportFindings()
	if report, due := d.proofs.tracker.Report(now, d.conf.HA.Keepalive); due && d.ending == nil {
		d.step(report)
	}
}

func (d *Daemon) reportFindings() {
	s := &d.proofs
	list := s.tracker.Troubles()
	if slices.Equal(list, s.troubles) || d.ending != nil {
		return
	}
	for _, t := range list {
		if !slices.ContainsFunc(s.troubles, func(old cluster.Trouble) bool { return old.Kind == t.Kind && old.Subject == t.Subject }) {
			d.log.Warnf("%s", t.Text)
		}
	}
	s.troubles = list
	d.step(cluster.HostTroubles{Source: "proofs", List: list})
}

// storageExcuse returns the fault of the group's storage that explains the failed check of a service, or "".
func (d *Daemon) storageExcuse(ctx context.Context, group int, r resource.Resource, a monitor.Answer) string {
	failed := a == monitor.Bad || a == monitor.Late || a == monitor.Crashed || a == monitor.StalePID
	if !failed || d.proofs.host == nil || r.Spec().Kind != catalog.Service {
		return ""
	}
	return d.proofs.host.Excuse(ctx, group)
}

// obstacle says why this standby could not start a resource, or returns "".
func (d *Daemon) obstacle(ctx context.Context, at cluster.ResourceAt) string {
	why := d.runner.Obstacle(ctx, d.groups[at.Group], at.Resource)
	if why != "" || d.proofs.host == nil {
		return why
	}
	return d.proofs.host.Lacks(ctx, d.groups[at.Group].Resources[at.Resource])
}

// obstacles returns what the next probe of this standby will report about each group.
func (d *Daemon) obstacles(ctx context.Context) map[string]string {
	found, v := map[string]string{}, d.view.Load()
	for _, w := range d.watched {
		if v == nil || v.Groups[w.Group].Owner == "" || v.Groups[w.Group].Owner == v.Node {
			continue
		}
		if why := d.obstacle(ctx, cluster.ResourceAt{Group: w.Group, Resource: w.Resource}); why != "" {
			found[v.Groups[w.Group].Key] = why
		}
	}
	return found
}

// answeredByAnother describes a unit that does not run although its check has passed, or returns "". A monitor line
// with a check replaces "monitor all", so nothing else may be asking for the status of that unit.
func (d *Daemon) answeredByAnother(ctx context.Context, w *watched, q probe.Question, a monitor.Answer) string {
	asksStatus := func(o *watched) bool {
		return o.Group == w.Group && o.Resource == w.Resource && o.check.Kind == monitor.Status
	}
	if a != monitor.Good || d.proofs.host == nil || !extOf(d.conf).Proofs || slices.ContainsFunc(d.watched, asksStatus) {
		return ""
	}
	if v := d.view.Load(); v == nil || v.Groups[w.Group].Owner != v.Node { // A standby may run the check too.
		return ""
	}
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	return d.proofs.host.Stopped(ctx, q.Resource)
}
