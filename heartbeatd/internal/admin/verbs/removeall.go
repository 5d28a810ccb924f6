package verbs

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/config/sysenv"
	"example.org/classicha.git/heartbeatd/internal/admin/change"
	"example.org/classicha.git/heartbeatd/internal/admin/files"
	"example.org/classicha.git/heartbeatd/internal/admin/run"
	"example.org/classicha.git/heartbeatd/internal/standalone"
)

const endHeartbeatScript = `systemctl -q disable heartbeat
sync -f /etc
systemctl stop heartbeat
! heartbeatd -s >/dev/null 2>&1 || heartbeatd -k`

const endDRBDScript = `systemctl -q cat drbd >/dev/null 2>&1 || exit 0
systemctl -q disable --now drbd
! systemctl -q cat drbdd >/dev/null 2>&1 || systemctl -q disable --now drbdd
sync -f /etc`

// retireFilesScript gets the DRBD files as its arguments. The record of the removal is in "changes", which therefore goes last.
const retireFilesScript = `date=$(date +%Y%m%d-%H%M%S)
for file in "$@" haresources haext.cf authkeys ha.cf; do
	case $file in drbd*) file=../$file ;; esac
	[ ! -e "$file" ] || mv "$file" "$file.$date"
done
rm -f hb_init.state hb_init.answers
sync -f .
cd ` + config.StateDir + `
rm -f hb_peers hb_peer_addresses hb_fences hb_left hb_maintenance hb_no_quorum hb_quorum hb_bucket hb_promises hb_copies hb_counter hb_encrypt hostcache delhostcache
rm -rf changes
sync -f .`

func (c *call) removeAll(ctx context.Context, old *removal) error {
	for _, node := range c.Nodes {
		if err := c.Unreachable(node); err != nil && !slices.Contains(c.Without, node) {
			return fmt.Errorf("%w\nNothing was changed. Only if %s is lost for good, repeat the command with --without=%[2]s", err, node)
		}
	}
	v, down := c.status(ctx)
	switch {
	case down != nil && old.committed():
		return c.doRemoval(ctx, old, c.dissolution(old))
	case down != nil && errors.Is(sysenv.Files(c.Dir).HA.Err, fs.ErrNotExist):
		c.Printf("%s belongs to no cluster.", c.Local)
		return nil
	case old.committed() && !slices.ContainsFunc(v.Disks, func(d cluster.DiskView) bool { return d.Disk == "UpToDate" }):
		return fmt.Errorf("heartbeat was started again on %s; stop it there. %w", v.Node, old.unfinished())
	case !old.All:
		old = &removal{}
	}
	set, conf, err := c.configuration(ctx)
	if err != nil {
		return err
	}
	r := &removal{All: true, Keeper: c.keeper("", old)}
	mirrors, err := set.DRBD(c.Env(), c.Local)
	if err := cmp.Or(err, refuseMaintenance(v), c.acceptLostNodes(v, r, old)); err != nil {
		return err
	}
	if err := c.describeRemoval(ctx, r, conf, mirrors, conf.Resources.Groups); err != nil {
		return err
	}
	for _, m := range mirrors.Resources {
		if !slices.ContainsFunc(r.Groups, func(g *standalone.Group) bool { return slices.Contains(g.Resources(), m.Name) }) {
			return fmt.Errorf(`no group uses the DRBD resource %s, which would stop too; first delete it from the files, and run "hb apply"`, m.Name)
		}
		r.DRBDFiles = append(r.DRBDFiles, files.Name(c.Dir, m.Pos.File))
	}
	if q := conf.Ext.Quorum; q.HasBucket() {
		c.Printf("Note: the witness %s is not changed. Afterwards, delete its object, and %s on the nodes.", q.Witness, q.Bucket.Secrets)
	} else if host := q.Witness; host != "" {
		c.Printf("Note: the witness %s is not changed. Afterwards, delete %s there.", host, change.WitnessKeys(conf))
	}
	steps := []run.Step{c.guardStep(r, conf, mirrors)}
	for _, node := range c.leavers(r) {
		steps = append(steps, c.Script("Stop and disable heartbeat on "+node+".", node, endHeartbeatScript))
	}
	steps = append(steps, c.Script("Stop and disable heartbeat on "+r.Keeper+". This STOPS all services.", r.Keeper, endHeartbeatScript), c.verifyStep(r))
	return c.doRemoval(ctx, r, append(steps, c.dissolution(r)...))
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
	everywhere := func(text, script string) run.Step {
		return run.Step{Text: text + " on " + change.List(nodes) + ".", Run: func(ctx context.Context) error {
			return c.changeEach(ctx, nodes, func(string) string { return script })
		}}
	}
	if r.Stage < removalStarted {
		if slices.ContainsFunc(r.Groups, func(g *standalone.Group) bool { return len(g.Volumes) > 0 }) {
			steps = append(steps, everywhere("Stop and disable DRBD", endDRBDScript))
		}
		steps = append(steps, c.departure(r)...)
	}
	return append(steps, everywhere("Rename the cluster's files to FILE.DATE", run.Command("cd", c.Dir)+"set -- "+run.Command(r.DRBDFiles...)+retireFilesScript))
}
