package verbs

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	drbd "example.org/classicha.git/drbdd/config"
	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/internal/admin/change"
	"example.org/classicha.git/heartbeatd/internal/admin/provision"
	"example.org/classicha.git/heartbeatd/internal/admin/run"
	"example.org/classicha.git/heartbeatd/internal/standalone"
	"example.org/classicha.git/internal/getopt"
)

var removeVerb = verb{
	Name: "remove", Operands: "GROUP|--all", Summary: "run a group, or all, without the cluster",
	Details: `This verb stops a group, takes it out of the configuration, and starts it again as a plain service on the node on which it ran.
The current data stays on that node's disk. The unit standalone-GROUP.service mounts it and adds the virtual IP at each boot.
The other groups keep running.

On the peer, the service stays disabled, and a drop-in keeps it from starting on stale data. The peer's disk keeps the data as it was
at the removal. Neither disk is part of a mirror any longer.

With --all, the cluster ends, and the node on which you run the verb keeps all groups.
heartbeat and DRBD are disabled, their files are renamed to FILE.DATE, and the packages can be purged.
If the peer is lost for good, add --without. That peer must then never be started again, because it would fence this node or serve stale data.

For a service whose "hb add" is not finished, the verb goes back to the original data.`,
	Options: getopt.Table{
		{Name: "all", Help: "remove all groups, and go back to one server"},
		{Name: "keep", Value: "NODE", Help: "the node that keeps the services"},
		{Name: "revert", Help: "give up a failed \"hb add\" even if the service\nmay have written to the mirror"},
	},
	Run: func(ctx context.Context, c *call) error { return c.remove(ctx) },
}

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
	Groups    []*standalone.Group
	DRBDFiles []string // With All, these files define the mirrors.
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
	switch keep := strings.ToLower(c.value("keep")); {
	case c.has("all") == (len(c.Args) > 0):
		return usageError("name one group, or give --all")
	case err != nil:
		return err
	case c.has("keep") && !slices.Contains(c.Nodes, keep):
		return usageError("--keep: unknown node %q; the nodes are %s", keep, change.List(c.Nodes))
	case adding.Job != nil && c.has("all"):
		return adding.unfinished()
	case old.committed() && (old.All != c.has("all") || !old.All && !old.isOf(c.Args[0])):
		return old.unfinished()
	case old.committed() && cmp.Or(keep, old.Keeper) != old.Keeper:
		return fmt.Errorf("%w with --keep=%s", old.unfinished(), old.Keeper)
	case c.has("all"):
		return c.removeAll(ctx, &old)
	}
	if err := c.requireEveryNode(); err != nil {
		return err
	}
	return c.conclude(ctx, c.removeGroup(ctx, &adding, &old))
}

func (c *call) removeGroup(ctx context.Context, adding *addition, old *removal) error {
	files, conf, err := c.configuration(ctx)
	if err != nil {
		return err
	}
	i, unknown := findConfiguredGroup(conf, c.Args[0])
	switch {
	case unknown == nil:
	case adding.has(c.Args[0]):
		return c.abandonAddition(ctx, adding)
	case old.committed():
		return c.doRemoval(ctx, old, c.departure(old))
	case old.Stage == removalDone && old.isOf(c.Args[0]):
		c.Printf("Group %s has already left the cluster, and belongs to %s.", old.Groups[0].Name, old.Keeper)
		return nil
	default:
		return unknown
	}
	v, g, err := c.group(ctx)
	mirrors, drbdErr := files.DRBD(c.Env(), c.Local)
	if err := cmp.Or(err, drbdErr, refuseMaintenance(v), canLeaveAlone(conf, i)); err != nil {
		return err
	}
	if !old.isOf(c.Args[0]) || g.State == "running" {
		old = &removal{}
	}
	r := &removal{Keeper: c.keeper(g.Owner, old)}
	if err := c.describeRemoval(ctx, r, conf, mirrors, conf.Resources.Groups[i:i+1]); err != nil {
		return err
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
	change.Show(c.Session, files, next)
	stopped, err := withStopped(files, c.Env(), conf, i, true)
	if err != nil {
		return err
	}
	return c.doRemoval(ctx, r, append([]run.Step{
		c.guardStep(r, conf, mirrors),
		{Text: "STOP group " + g.Label() + ". Its clients have no service until the last step.", Run: func(ctx context.Context) error {
			if adding.Job != nil && r.isOf(adding.service()) {
				if err := c.Remember(ctx, additionRecord, nil); err != nil {
					return err
				}
			}
			if err := change.Apply(ctx, c.Session, stopped, change.Options{KeepWarnings: true}); err != nil {
				return err
			}
			return c.awaitGroup(v.Node, g, "is stopped", func(g cluster.GroupView) bool { return g.Disabled && g.State == "stopped" }).Run(ctx)
		}},
		c.verifyStep(r),
		{Text: "Apply the files without the group.", Run: func(ctx context.Context) error { return change.Apply(ctx, c.Session, next, options) }},
	}, c.departure(r)...))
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
		g, err := standalone.Describe(group, mirrors, append([]string{r.Keeper}, c.leavers(r)...))
		if err != nil {
			return err
		}
		s, err := c.setupCluster(g.Job([]string{r.Keeper})).Examine(ctx)
		switch {
		case err != nil:
			return err
		case !s.Facts[0].Systemd:
			return fmt.Errorf("%s does not run systemd; see LEAVING BY HAND in hb_init(8)", r.Keeper)
		case len(s.Facts[0].Unwritable) > 0:
			return fmt.Errorf("%s on %s is full or read-only", s.Facts[0].Unwritable[0].Dir, r.Keeper)
		}
		if err := g.SetUnits(s.Facts[0].Services); err != nil {
			return fmt.Errorf("%s: %w", r.Keeper, err)
		}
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

// awaitCurrentCopy gives the mirrors a moment to connect, as they must after a reboot.
func (c *call) awaitCurrentCopy(ctx context.Context, r *removal, stopped bool) error {
	return c.Await(ctx, 15*time.Second, func() (string, error) {
		for _, g := range r.Groups {
			for _, v := range g.Volumes {
				states := map[string]string{}
				for node := range v.Disks {
					out, err := c.Run(ctx, node, v.StateScript())
					if err != nil {
						return "", err
					}
					states[node] = strings.TrimSpace(out)
				}
				if problem := v.CheckCurrent(r.Keeper, states, stopped); problem != nil {
					return problem.Error(), nil
				}
			}
		}
		return "", nil
	})
}

func (c *call) advanceRemoval(ctx context.Context, r *removal, stage removalStage) error {
	r.Stage = stage
	return c.Remember(ctx, removalRecord, r)
}

// guardStep covers a cluster that was set up by hand, and so has no mount guards yet.
func (c *call) guardStep(r *removal, conf *config.Config, mirrors *drbd.Config) run.Step {
	return run.Step{Text: "Make sure that no service can start without its data.", Run: func(ctx context.Context) error {
		if err := c.advanceRemoval(ctx, r, removalPlanned); err != nil {
			return err
		}
		return c.guard(ctx, conf, mirrors, c.Reached()...)
	}}
}

func (c *call) verifyStep(r *removal) run.Step {
	return run.Step{Text: "Check that " + r.Keeper + " has the current data.", Run: func(ctx context.Context) error {
		if err := c.awaitCurrentCopy(ctx, r, true); err != nil {
			return errors.Join(err, r.unfinished())
		}
		return c.advanceRemoval(ctx, r, removalVerified)
	}}
}

// departure returns the steps for groups that the cluster no longer runs. The keeper's disks leave the mirror last, so
// that the peer's copy is never the only one that DRBD would accept.
func (c *call) departure(r *removal) (steps []run.Step) {
	for _, node := range append(c.leavers(r), r.Keeper) {
		var disks []string
		script := ""
		for _, g := range r.Groups {
			script += g.DissolveScript(node)
			for _, v := range g.Volumes {
				disks = append(disks, strings.Fields(v.Disks[node])...)
			}
		}
		if len(disks) > 0 {
			steps = append(steps, run.Step{Text: "Take " + change.List(disks) + " on " + node + " out of DRBD. The data stays.", Run: func(ctx context.Context) error {
				for _, g := range r.Groups {
					for _, resource := range g.Resources() {
						if err := provision.RemoveScrub(ctx, c.On(node), resource); err != nil {
							return err
						}
					}
				}
				_, err := c.Change(ctx, node, script)
				return err
			}})
		}
	}
	for i, g := range r.Groups {
		steps = append(steps, run.Step{Text: "On " + r.Keeper + ", now and at each boot: " + g.Summary() + ".", Run: func(ctx context.Context) error {
			switch _, err := c.Change(ctx, r.Keeper, g.StartScript()); {
			case err != nil || i < len(r.Groups)-1:
				return err
			case r.All:
				return c.advanceRemoval(ctx, r, removalStarted)
			}
			return c.advanceRemoval(ctx, r, removalDone)
		}})
	}
	return steps
}

func (c *call) doRemoval(ctx context.Context, r *removal, steps []run.Step) error {
	err := c.Do(ctx, steps)
	if err != nil && r.committed() {
		return errors.Join(err, fmt.Errorf("%s has the current data. %w", r.Keeper, r.unfinished()))
	} else if err != nil {
		return err
	}
	for _, g := range r.Groups {
		c.Printf("%s runs on %s without the cluster.", g.Name, r.Keeper)
	}
	if !r.All { // The daemons need a moment to notice that the mirror is gone. The caller prints the status.
		_ = c.AwaitOK(ctx, 15*time.Second)
	}
	return nil
}
