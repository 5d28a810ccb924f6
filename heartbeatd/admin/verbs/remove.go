package verbs

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	drbd "example.org/classicha.git/drbdd/config"
	"example.org/classicha.git/heartbeatd/admin/change"
	"example.org/classicha.git/heartbeatd/admin/host"
	"example.org/classicha.git/heartbeatd/admin/run"
	"example.org/classicha.git/heartbeatd/admin/storage"
	"example.org/classicha.git/heartbeatd/admin/storage/disks"
	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/status/stopnote"
	"example.org/classicha.git/internal/getopt"
)

var removeVerb = verb{
	Name: "remove", Operands: "GROUP|--all", Summary: "run a group, or all, without the cluster",
	Details: `This verb stops a group, takes it out of the configuration, and starts it again as a plain service on the node on which it ran.
The current data stays on that node's disk. The unit standalone-GROUP.service mounts it and adds the virtual IP at each boot.
A socket, timer or path unit of the group waits for that unit. The other groups keep running.
If a service does not start, the verb fails, and the status is CRITICAL until the service runs. Fix the cause, and repeat the verb.
If the service is no longer needed, repeat it with --leave-stopped.

On the peer, the service stays disabled, and a drop-in keeps it from starting on stale data. The peer's disk keeps the data as it was
at the removal. Neither disk is part of a mirror any longer.

With --all, the cluster ends, and the node on which you run the verb keeps all groups.
heartbeat and DRBD are disabled, their files are renamed to FILE.DATE, and the packages can be purged.
If the peer is lost for good, add --without. That peer must then never be started again, because it would fence this node or serve stale data.

If the verb is killed or a node loses power, the unit hb-resume.service finishes the removal when the nodes are back.
It tries for about an hour after each boot. Until then the status is CRITICAL, and an alert goes out. With --all, no heartbeat may be left,
so the unit runs on every node, and sends the alert itself when an attempt has failed.
If the peer is lost after the group has left the files, repeat the verb on the node that keeps the group.
If a step fails before the disks leave the mirror, the cluster runs the groups again.

For a service whose "hb add" is not finished, the verb goes back to the original data.`,
	Options: getopt.Table{
		{Name: "all", Help: "remove all groups, and go back to one server"},
		{Name: "keep", Value: "NODE", Help: "the node that keeps the services"},
		{Name: "revert", Help: "give up a failed \"hb add\" even if the service\nmay have written to the mirror"},
		{Name: "leave-stopped", Help: "end a removal whose service does not start"},
		{Name: "resume", Help: "only finish a removal that was interrupted"},
	},
	Run: func(ctx context.Context, c *call) error { return c.remove(ctx) },
}

var errLeaveStopped = usageError("--leave-stopped is only for a group that has left the cluster, and whose service has not started")

// removalRecord is the name under which a removal is stored.
const removalRecord = "remove"

// removalStage says how far a removal has come. The numbers are stored.
type removalStage int

const (
	removalPlanned  removalStage = iota // The cluster can still start the groups.
	removalVerified                     // The groups are stopped, and the keeper has their current data.
	removalStarted                      // The groups run without the cluster. Only the cluster's files remain.
	removalDone
)

// removal is the last hb remove. It has all that is needed once the groups have left the configuration.
type removal struct {
	Stage     removalStage
	All       bool
	Keeper    string
	Groups    []*storage.Standalone
	DRBDFiles []string // With All, these files define the mirrors.

	WasStopped bool `json:",omitempty"` // The operator had stopped the groups, so a failed removal leaves them stopped.
	NotRunning bool `json:",omitempty"` // A service has failed to start on the keeper.

	Began time.Time `json:",omitzero"` // With All, this tells one removal from another.

	begun bool // This process may have stopped the groups.
}

// committed reports whether the removal must be finished before its resource names can be used again.
func (r *removal) committed() bool { return r.Stage > removalPlanned && r.Stage < removalDone }

func (r *removal) unfinished() error {
	operand := "--all"
	if !r.All {
		operand = r.Groups[0].Name
	}
	return run.HalfDone(fmt.Errorf(`"hb remove %s" is not finished; repeat that command`, operand))
}

// isOf reports whether the removal is that of the one group to which a word refers.
func (r *removal) isOf(word string) bool {
	if r.All || len(r.Groups) == 0 {
		return false
	}
	g := cluster.GroupView{Name: r.Groups[0].Name, Key: r.Groups[0].Key, Resources: r.Groups[0].Resources()}
	for _, p := range r.Groups[0].Parts {
		g.Resources = append(g.Resources, p.Word)
	}
	_, err := findGroup([]cluster.GroupView{g}, word)
	return err == nil
}

func (c *call) remove(ctx context.Context) error {
	adding, old, err := c.recallGroupWork(ctx)
	if err == nil && c.has("resume") {
		switch {
		case len(c.Args) > 0 || c.has("all"):
			return usageError("--resume takes neither a group nor --all")
		case len(old.Groups) == 0 && !old.All, old.Stage == removalDone, adding.Job != nil && !old.isOf(adding.service()):
			return c.endResume(ctx, "No removal is to be finished.", c.disarmResume)
		case old.All:
			c.options["all"] = []string{""}
		default:
			c.Args = []string{old.Groups[0].Name}
		}
	}
	switch keep := strings.ToLower(c.value("keep")); {
	case err != nil:
		return err
	case c.has("all") == (len(c.Args) > 0):
		return usageError("name one group, or give --all")
	case c.has("leave-stopped") && (c.has("all") || !old.NotRunning || !old.isOf(c.Args[0])):
		return errLeaveStopped
	case c.has("keep") && !slices.Contains(c.Nodes, keep):
		return usageError("--keep: unknown node %q; the nodes are %s", keep, change.List(c.Nodes))
	case adding.Job != nil && c.has("all"):
		return adding.unfinished()
	case old.committed() && (old.All != c.has("all") || !old.All && !old.isOf(c.Args[0])):
		return old.unfinished()
	case old.committed() && cmp.Or(keep, old.Keeper) != old.Keeper:
		return fmt.Errorf("%w with --keep=%s", old.unfinished(), old.Keeper)
	case c.has("all") && c.has("resume") && !c.Preview:
		return c.alertOfOutage(ctx, &old, c.removeAll(ctx, &old))
	case c.has("all"):
		return c.removeAll(ctx, &old)
	}
	if err := cmp.Or(c.requireNodesFor(&old), c.requireNoOutage(ctx, &old, c.Args[0])); err != nil {
		return err
	}
	return c.conclude(ctx, c.removeGroup(ctx, &adding, &old))
}

// requireNoOutage refuses to add or remove another service while the last removal has left one down, because there is
// only one record and one note.
func (c *call) requireNoOutage(ctx context.Context, r *removal, service string) error {
	if !r.NotRunning || r.All || r.isOf(service) {
		return nil
	}
	var note stopnote.Note
	if _, err := c.Recall(ctx, stopnote.Record, &note); err != nil || note.Finish != "hb remove "+r.Groups[0].Name {
		return err
	}
	return fmt.Errorf(`nothing was changed, because %s has not started after its removal; repeat %q, or run "%[2]s --leave-stopped"`, note.Name, note.Finish)
}

// requireNodesFor lets the keeper finish a removal without its peer. From that stage on, all nodes keep the group stopped.
func (c *call) requireNodesFor(r *removal) error {
	if !r.committed() || c.Unreachable(r.Keeper) != nil {
		return c.requireEveryNode()
	}
	c.LeaveOutFenced()
	return c.RequireAll()
}

// endResume is the end of --resume if nothing is to be removed.
func (c *call) endResume(ctx context.Context, reason string, cleanUp func(context.Context) error) error {
	c.Printf("%s", reason)
	if c.Preview {
		return run.ErrPreview
	}
	return cleanUp(ctx)
}

func (c *call) removeGroup(ctx context.Context, adding *addition, old *removal) error {
	files, conf, err := c.configuration(ctx)
	if err != nil {
		return err
	}
	i, unknown := findConfiguredGroup(conf, c.Args[0])
	switch {
	case unknown == nil && c.has("resume") && !slices.Contains(conf.Stopped, i):
		return c.endResume(ctx, "Group "+old.Groups[0].Name+" is not stopped, so it stays in the cluster.", c.forgetRemoval)
	case unknown == nil && c.has("leave-stopped"):
		return errLeaveStopped
	case unknown == nil:
	case adding.has(c.Args[0]):
		return c.abandonAddition(ctx, adding)
	case old.committed():
		return c.continueRemoval(ctx, old, append(c.dissolveSteps(old), c.startSteps(old)...))
	case c.has("leave-stopped"):
		return c.Do(ctx, []run.Step{{Text: "No longer report that " + old.Groups[0].Name + " is down. Its data stays on " + old.Keeper + ".", Run: c.endOutage}})
	case old.NotRunning && old.isOf(c.Args[0]):
		return c.doRemoval(ctx, old, c.startSteps(old))
	case old.Stage == removalDone && old.isOf(c.Args[0]):
		c.Printf("Group %s has already left the cluster, and belongs to %s.", old.Groups[0].Name, old.Keeper)
		return nil
	case c.IsRepetition(ctx): // abandonAddition was interrupted after it had removed its record.
		c.Printf("%s is no longer being added, and is not in the cluster.", quoted(c.Args[0]))
		return nil
	default:
		return unknown
	}
	if err := c.requireEveryNode(); err != nil {
		return fmt.Errorf(`%w; "hb start %s" runs the group in the cluster again`, err, quoted(c.Args[0]))
	}
	v, g, err := c.group(ctx)
	mirrors, drbdErr := files.DRBD(c.Env(), c.Local)
	if err := cmp.Or(err, drbdErr, refuseMaintenance(v), canLeaveAlone(conf, i)); err != nil {
		return err
	}
	if !old.isOf(c.Args[0]) || old.Stage == removalDone || g.State == "running" && !g.Disabled {
		old = &removal{WasStopped: g.Disabled}
	}
	r := &removal{Keeper: c.keeper(g.Owner, old), WasStopped: old.WasStopped}
	if err := c.describeRemoval(ctx, r, conf, mirrors, conf.Resources.Groups[i:i+1]); err != nil {
		return err
	}
	if adding.Job != nil && !r.isOf(adding.service()) { // There is only one note about a stopped service.
		return adding.unfinished()
	}
	next, err := withoutGroup(files, c.Env(), conf, i, r.Groups[0].Resources())
	if err != nil {
		return err
	}
	options := change.Options{KeepWarnings: true, Services: change.NoServices, Inverse: "the group now runs without the cluster"}
	if _, err := next.Config(c.Env()); err != nil {
		return fmt.Errorf("the configuration needs group %s: %w", g.Label(), err)
	}
	if _, err := next.DRBD(c.Env(), c.Local); err != nil {
		return fmt.Errorf("the DRBD configuration needs the mirror of group %s: %w", g.Label(), err)
	}
	if _, err := change.Prepare(ctx, c.Session, next, options); err != nil { // The nodes must not refuse after the stop.
		return err
	}
	change.Show(c.Session, files, next)
	shared, err := c.withoutLocalName(ctx, conf, i)
	if err != nil {
		return err
	}
	stopped, err := withStopped(files, c.Env(), shared, i, true)
	if err != nil {
		return err
	}
	return c.doRemoval(ctx, r, slices.Concat([]run.Step{
		c.guardStep(r, conf, mirrors),
		{Text: "STOP group " + g.Label() + ". Its clients have no service until the last step.", Run: func(ctx context.Context) error {
			if adding.Job != nil && r.isOf(adding.service()) {
				if err := c.Remember(ctx, additionRecord, nil); err != nil {
					return err
				}
			}
			if err := change.Apply(ctx, c.Session, stopped, change.Options{KeepWarnings: true, Prelude: true}); err != nil {
				return err
			}
			return c.awaitGroup(v.Node, g, "is stopped", func(g cluster.GroupView) bool { return g.Disabled && g.State == "stopped" }).Run(ctx)
		}},
		c.verifyStep(r),
		{Text: "Apply the files without the group.", Run: func(ctx context.Context) error { return change.Apply(ctx, c.Session, next, options) }},
	}, c.dissolveSteps(r), c.startSteps(r)))
}

// canLeaveAlone returns why the other groups could not continue without one.
func canLeaveAlone(conf *config.Config, group int) error {
	groups := conf.Resources.Groups
	if len(groups) == 1 {
		return fmt.Errorf(`%s is the only group; use "hb remove --all"`, groups[0].Label())
	}
	for _, d := range conf.Dependencies() {
		if !d.Guessed() && (d.Group == group || d.Other == group) {
			return fmt.Errorf("the groups %s and %s must run on the same node (%s); separate or join them in haresources first", groups[d.Group].Label(), groups[d.Other].Label(), d.Reason)
		}
	}
	return nil
}

// keeper returns the node that is to keep the groups. preferred may be empty.
func (c *call) keeper(preferred string, old *removal) string {
	if old.Stage < removalDone && slices.Contains(c.Reached(), old.Keeper) {
		preferred = old.Keeper
	}
	return cmp.Or(strings.ToLower(c.value("keep")), preferred, c.Local)
}

// leavers returns the nodes other than the keeper.
func (c *call) leavers(r *removal) []string {
	return slices.DeleteFunc(c.Reached(), func(node string) bool { return node == r.Keeper })
}

// describeRemoval fills in the groups, and checks that the keeper can run them.
func (c *call) describeRemoval(ctx context.Context, r *removal, conf *config.Config, mirrors *drbd.Config, groups []config.Group) error {
	for _, group := range groups {
		nodes := append([]string{r.Keeper}, c.leavers(r)...)
		g, err := storage.NewStandalone(group, mirrors, nodes)
		if err != nil {
			return err
		}
		s, err := c.setupCluster(g.Job(nodes)).Examine(ctx)
		if err != nil {
			return err
		}
		if err := g.SetUnits(s); err != nil {
			return err
		}
		triggers, _, err := loadedUnits(ctx, c.On(r.Keeper), g.SoleTriggers(s.Facts[0].Services))
		if err != nil {
			return err
		}
		g.AddTriggers(triggers)
		for _, note := range g.Notes() {
			c.Printf("Note: %s", note)
		}
		for _, a := range conf.Announcements {
			if conf.Resources.Groups[a.GroupIndex].Pos == group.Pos {
				c.Printf("Warning: %s is no longer announced; point its route or DNS name at %s yourself.", a.Address, r.Keeper)
			}
		}
		r.Groups = append(r.Groups, g)
	}
	return c.awaitCurrentCopy(ctx, r, false)
}

// mirrors returns the volumes of the groups, which have not been observed yet.
func (r *removal) mirrors() (list []disks.Mirror) {
	for _, g := range r.Groups {
		for _, v := range g.Volumes {
			var m disks.Mirror
			for _, node := range slices.Sorted(maps.Keys(v.Disks)) {
				volume := drbd.Volume{Number: v.Number, Implicit: v.Number == 0, Minor: v.Minor, Disk: v.Disks[node], MetaDisk: drbd.MetaInternal}
				m = append(m, disks.Copy{Node: node, Resource: v.Resource, Volume: volume})
			}
			list = append(list, m)
		}
	}
	return list
}

// awaitCurrentCopy gives the mirrors a moment to connect, as they must after a reboot.
func (c *call) awaitCurrentCopy(ctx context.Context, r *removal, stopped bool) error {
	return c.Await(ctx, 15*time.Second, func() (string, error) {
		for _, m := range r.mirrors() {
			if err := c.observeMirror(ctx, m); err != nil {
				return "", err
			}
			if problem := m.Current(r.Keeper, stopped); problem != nil {
				return problem.Error(), nil
			}
		}
		return "", nil
	})
}

// requireNoTakeover fails if the operator has brought a group up on the peer since an earlier run verified the keeper's
// copy. That is the obvious thing to do while the keeper is down.
func (c *call) requireNoTakeover(ctx context.Context, r *removal) error {
	for _, m := range r.mirrors() {
		m = slices.DeleteFunc(m, func(own disks.Copy) bool { return !slices.Contains(c.Reached(), own.Node) })
		if len(m) < 2 {
			continue
		}
		if err := c.observeMirror(ctx, m); err != nil {
			return err
		}
		_, peer, err := m.Split(r.Keeper)
		var disk storage.Disk
		if err == nil && peer.ReadError == "" {
			disk, err = c.On(peer.Node).Disk(ctx, peer.Volume.Disk)
		}
		switch {
		case err != nil:
			return err
		case m.Ahead(r.Keeper):
			return fmt.Errorf("%s has written to %s since the removal began; let the mirror synchronize, and repeat the command", peer.Node, peer.Name())
		case peer.MountedOn != "" || slices.ContainsFunc(disk.Users, func(user string) bool { return strings.HasPrefix(user, storage.UserMount) }):
			return fmt.Errorf("%s has mounted its copy of %s, so it may run the service and have newer data than %s; "+
				"stop the service there, copy its changes, unmount the copy, and repeat the command", peer.Node, peer.Name(), r.Keeper)
		}
	}
	return nil
}

func (c *call) advanceRemoval(ctx context.Context, r *removal, stage removalStage) error {
	r.Stage = stage
	return c.Remember(ctx, removalRecord, r)
}

// guardStep covers a cluster that was set up by hand, and so has no mount guards yet.
func (c *call) guardStep(r *removal, conf *config.Config, mirrors *drbd.Config) run.Step {
	return run.Step{Text: "Make sure that no service can start without its data.", Run: func(ctx context.Context) error {
		if err := c.guard(ctx, conf, mirrors, c.Reached()...); err != nil {
			return err
		}
		r.begun = true
		if err := c.advanceRemoval(ctx, r, removalPlanned); err != nil {
			return err
		}
		return c.beginOutage(ctx, r)
	}}
}

// beginOutage makes sure that the groups neither stay down nor go unnoticed if this process ends.
func (c *call) beginOutage(ctx context.Context, r *removal) error {
	args := []string{"remove", "--resume", "-y"}
	for _, node := range c.Without {
		args = append(args, "--without="+node)
	}
	if r.All { // No daemon will be left to read a note, so each node must notice by itself if this one stays down.
		return c.onReached(func(h host.Host) error { return h.ArmResume(ctx, args) })
	}
	if err := c.Here.ArmResume(ctx, args); err != nil {
		return err
	}
	g := r.Groups[0]
	return c.NoteStop(ctx, stopnote.Note{Name: g.Name, Resources: g.Watched(), Host: r.Keeper, Finish: "hb remove " + g.Name})
}

// onReached stops at the first failure.
func (c *call) onReached(request func(host.Host) error) error {
	for _, node := range c.Reached() {
		if err := request(c.On(node)); err != nil {
			return err
		}
	}
	return nil
}

func (c *call) disarmResume(ctx context.Context) error {
	return c.onReached(func(h host.Host) error { return h.DisarmResume(ctx) })
}

func (c *call) endOutage(ctx context.Context) error {
	if err := c.ForgetStop(ctx); err != nil {
		return err
	}
	return c.disarmResume(ctx)
}

// continueRemoval carries out the steps that an earlier run has left. That run may have been on another node.
func (c *call) continueRemoval(ctx context.Context, r *removal, steps []run.Step) error {
	if r.Stage == removalVerified {
		if err := c.requireNoTakeover(ctx, r); err != nil {
			return run.HalfDone(err)
		}
	}
	first := steps[0].Run
	steps[0].Run = func(ctx context.Context) error {
		if r.Stage == removalVerified && !r.NotRunning {
			if err := c.beginOutage(ctx, r); err != nil {
				return err
			}
		}
		return first(ctx)
	}
	return c.doRemoval(ctx, r, steps)
}

func (c *call) forgetRemoval(ctx context.Context) error {
	if err := c.endOutage(ctx); err != nil {
		return err
	}
	return c.Remember(ctx, removalRecord, nil)
}

func (c *call) verifyStep(r *removal) run.Step {
	return run.Step{Text: "Check that " + r.Keeper + " has the current data.", Run: func(ctx context.Context) error {
		if err := c.awaitCurrentCopy(ctx, r, true); err != nil {
			return err
		}
		return c.advanceRemoval(ctx, r, removalVerified)
	}}
}

func (c *call) doRemoval(ctx context.Context, r *removal, steps []run.Step) error {
	err := c.Do(ctx, steps)
	if err == nil && !r.All { // The daemons need a moment to notice that the mirror is gone. The caller prints the status.
		_ = c.AwaitOK(ctx, 15*time.Second)
	}
	if err == nil || errors.Is(err, errNotRunning) || errors.Is(err, run.ErrPreview) || !r.begun && !r.committed() {
		return err
	}
	if r.begun && !lostContact(ctx, err) {
		returned, failure := c.returnToCluster(ctx, r)
		if returned {
			return fmt.Errorf("%w\nThe removal was given up, and the cluster keeps its groups; see \"hb status\"", err)
		}
		err = errors.Join(err, failure)
	}
	if r.committed() {
		return errors.Join(err, fmt.Errorf("%s has the current data. %w", r.Keeper, r.unfinished()))
	}
	return errors.Join(err, r.unfinished())
}

// returnToCluster gives up a removal that has failed, unless the groups have left the cluster.
func (c *call) returnToCluster(ctx context.Context, r *removal) (returned bool, err error) {
	if r.All {
		if r.committed() {
			return false, nil
		}
		err = c.restartCluster(ctx, r)
	} else {
		c.Yes = true // The operator is not asked again for a change that was interrupted.
		files, conf, failure := c.configuration(ctx)
		if failure != nil {
			return false, failure
		}
		i, unknown := findConfiguredGroup(conf, c.Args[0])
		if unknown != nil {
			return false, nil
		}
		if err := c.advanceRemoval(ctx, r, removalPlanned); err != nil { // The group may write again.
			return false, err
		}
		if files, err = withStopped(files, c.Env(), conf, i, r.WasStopped); err == nil {
			err = change.Apply(ctx, c.Session, files, change.Options{KeepWarnings: true})
		}
	}
	if err == nil {
		err = c.forgetRemoval(ctx)
	}
	return err == nil, err
}
