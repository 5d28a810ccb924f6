package verbs

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	drbd "example.org/classicha.git/drbdd/config"
	"example.org/classicha.git/heartbeatd/admin/change"
	"example.org/classicha.git/heartbeatd/admin/files"
	"example.org/classicha.git/heartbeatd/admin/host"
	"example.org/classicha.git/heartbeatd/admin/run"
	"example.org/classicha.git/heartbeatd/admin/storage"
	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/status/health"
	"example.org/classicha.git/heartbeatd/status/stopnote"
	"example.org/classicha.git/internal/redact"
)

func (c *call) removeAll(ctx context.Context, old *removal) error {
	for _, node := range c.Nodes {
		if err := c.Unreachable(node); err != nil && !slices.Contains(c.Without, node) {
			return fmt.Errorf("%w\nNothing was changed. Only if %s is lost for good, repeat the command with --without=%[2]s", err, node)
		}
	}
	v, down := c.status(ctx)
	haCf, err := c.Here.ReadText(ctx, files.Path(c.Dir, config.HACfName))
	switch {
	case err != nil:
		return err
	case down != nil && old.committed() && c.runsHeartbeat(ctx) != "":
		return fmt.Errorf("heartbeat was started again on %s; start it on %s too, and wait until the mirrors are in sync. %w", c.runsHeartbeat(ctx), c.Local, old.unfinished())
	case down != nil && old.committed():
		return c.continueRemoval(ctx, old, c.dissolution(old))
	case down != nil && haCf == "":
		c.Printf("%s belongs to no cluster.", c.Local)
		return nil
	case old.committed() && !slices.ContainsFunc(v.Disks, func(d cluster.DiskView) bool { return d.Disk == "UpToDate" }):
		return fmt.Errorf("heartbeat was started again on %s; stop it there. %w", v.Node, old.unfinished())
	case c.has("resume") && !slices.ContainsFunc(c.Reached(), func(node string) bool { return !c.answers(ctx, node) }):
		return c.endResume(ctx, "heartbeat is running, so the cluster stays.", c.forgetRemoval)
	case !old.All:
		old = &removal{WasStopped: down != nil}
	}
	set, conf, err := c.configuration(ctx)
	if err != nil {
		return err
	}
	r := &removal{All: true, Began: cmp.Or(old.Began, time.Now()), Keeper: c.keeper("", old), WasStopped: old.WasStopped && down != nil}
	mirrors, err := set.DRBD(c.Env(), c.Local)
	if err := cmp.Or(err, refuseMaintenance(v), c.acceptLostNodes(v, r, old)); err != nil {
		return err
	}
	if err := c.describeRemoval(ctx, r, conf, mirrors, conf.Resources.Groups); err != nil {
		return err
	}
	for _, m := range mirrors.Resources {
		if !slices.ContainsFunc(r.Groups, func(g *storage.Standalone) bool { return slices.Contains(g.Resources(), m.Name) }) {
			return fmt.Errorf(`no group uses the DRBD resource %s, which would stop too; first delete it from the files, and run "hb apply"`, m.Name)
		}
		r.DRBDFiles = append(r.DRBDFiles, files.Name(c.Dir, m.Pos.File))
		if secret, _ := drbd.Last(mirrors.Merged(m, drbd.SectionNet), "shared-secret"); config.IsSecretFile(secret.Pos.File) {
			r.DRBDFiles = append(r.DRBDFiles, files.Name(c.Dir, secret.Pos.File))
		}
	}
	if q := conf.Ext.Quorum; q.HasBucket() {
		c.Printf("Note: the witness %s is not changed. Afterwards, delete its object, and %s on the nodes.", q.Witness, q.Bucket.Secrets)
	} else if host := q.Witness; host != "" {
		c.Printf("Note: the witness %s is not changed. Afterwards, delete %s there.", host, c.keysOnWitness(ctx, conf))
	}
	steps := []run.Step{c.guardStep(r, conf, mirrors)}
	for _, node := range c.leavers(r) {
		steps = append(steps, run.Step{Text: "Stop and disable heartbeat on " + node + ".", Run: c.On(node).EndHeartbeat})
	}
	steps = append(steps, run.Step{Text: "Stop and disable heartbeat on " + r.Keeper + ". This STOPS all services.", Run: c.On(r.Keeper).EndHeartbeat}, c.verifyStep(r))
	return c.doRemoval(ctx, r, append(steps, c.dissolution(r)...))
}

func (c *call) answers(ctx context.Context, node string) bool {
	_, err := c.View(ctx, node)
	return err == nil
}

// runsHeartbeat returns a node on which heartbeat answers, or "".
func (c *call) runsHeartbeat(ctx context.Context) string {
	for _, node := range c.Reached() {
		if c.answers(ctx, node) {
			return node
		}
	}
	return ""
}

// alertRecord names the last removal about which an alert has been sent.
const alertRecord = "alerted"

// alertOfOutage reports, once, that hb-resume.service has failed while no daemon is left to notice that. It returns the failure.
func (c *call) alertOfOutage(ctx context.Context, r *removal, failure error) error {
	if failure == nil || ctx.Err() != nil || r.Stage >= removalStarted || c.runsHeartbeat(ctx) != "" {
		return failure
	}
	var alerted time.Time
	if found, _ := c.Recall(ctx, alertRecord, &alerted); found && alerted.Equal(r.Began) {
		return failure
	}
	err := c.Here.Alert(ctx, cluster.Alert{Event: health.EventProblem, Node: c.Local, Kind: stopnote.Kind, Severity: health.Critical,
		Reason: `services are down, because "hb remove --all" has stopped them and cannot finish (fix the cause, and repeat that command): ` + redact.Text(failure.Error())})
	if err == nil {
		err = c.Remember(ctx, alertRecord, r.Began)
	}
	return errors.Join(failure, err)
}

// restartCluster takes EndHeartbeat back.
func (c *call) restartCluster(ctx context.Context, r *removal) (err error) {
	for _, node := range append([]string{r.Keeper}, c.leavers(r)...) {
		if !r.WasStopped {
			err = errors.Join(err, c.On(node).Systemctl(ctx, host.Enable, "heartbeat.service"), c.On(node).Systemctl(ctx, host.BeginStart, "heartbeat.service"))
		}
	}
	return err
}

// acceptLostNodes allows --without only if the cluster itself has decided that the keeper has the current data.
func (c *call) acceptLostNodes(v cluster.View, r, old *removal) error {
	for _, node := range c.Without {
		switch {
		case !slices.Contains(c.Nodes, node):
			continue
		case v.Node == "" && old.Keeper == r.Keeper: // The interrupted run has checked it.
		case !slices.ContainsFunc(v.Nodes, func(n cluster.NodeView) bool { return n.Name == node && n.Status == "dead" }):
			return fmt.Errorf("heartbeat does not report %s as dead, so it cannot be left out", node)
		case slices.ContainsFunc(v.Groups, func(g cluster.GroupView) bool { return g.Owner != r.Keeper || g.State != "running" }):
			return fmt.Errorf(`%s may have newer data, unless all groups run on %s; see "hb status"`, node, r.Keeper)
		}
		c.Printf("Warning: %s is not changed. Never start it again as it is: it could fence %s or serve stale data.", node, r.Keeper)
	}
	return nil
}

// dissolution returns the steps that follow the end of heartbeat.
func (c *call) dissolution(r *removal) (steps []run.Step) {
	nodes := append(c.Reached()[1:], c.Local) // The local ha.cf is needed to find the peers again.
	everywhere := func(text string, request func(host.Host, context.Context) error) run.Step {
		return run.Step{Text: text + " on " + change.List(nodes) + ".", Run: func(ctx context.Context) error {
			for _, node := range nodes {
				if err := request(c.On(node), ctx); err != nil {
					return err
				}
			}
			return nil
		}}
	}
	if r.Stage < removalStarted {
		if slices.ContainsFunc(r.Groups, func(g *storage.Standalone) bool { return len(g.Volumes) > 0 }) {
			steps = append(steps, everywhere("Stop and disable DRBD", host.Host.EndDRBD))
		}
		steps = slices.Concat(steps, c.dissolveSteps(r), c.startSteps(r))
	}
	var paths []string
	for _, name := range r.DRBDFiles {
		paths = append(paths, files.Path(c.Dir, name))
	}
	return append(steps, everywhere("Rename the cluster's files to FILE.DATE", func(h host.Host, ctx context.Context) error { return h.RetireCluster(ctx, paths) }))
}
