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

	"example.org/classicha.git/heartbeatd/admin/change"
	"example.org/classicha.git/heartbeatd/admin/files"
	"example.org/classicha.git/heartbeatd/admin/run"
	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/problem"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/status/overview"
)

// groupTime limits the wait for a group. A database may need long for its recovery.
const groupTime = 30 * time.Minute

var stopVerb = verb{
	Name: "stop", Operands: "GROUP", Summary: "stop a group and keep it stopped", SkipsFenced: true,
	Details: `This verb adds the line "stopped GROUP" to haext.cf on all nodes. The group then stays stopped across reloads, failovers and reboots,
and raises no alert. Its file systems are unmounted. The other groups keep running and are still monitored.
It also stops a group that keeps failing. It refuses while a node runs Heartbeat 3.0.6, which would take the group over.`,
	Run: func(ctx context.Context, c *call) error { return c.conclude(ctx, c.setStopped(ctx, true)) },
}

var startVerb = verb{
	Name: "start", Operands: "GROUP", Summary: "start a group that is stopped or has failed", SkipsFenced: true,
	Details: `This verb removes the group's "stopped" line from haext.cf, or clears the failures that keep the group from starting.
It restarts a group whose health check fails.
It waits until the group runs and its health checks pass.`,
	Run: func(ctx context.Context, c *call) error { return c.conclude(ctx, c.setStopped(ctx, false)) },
}

var restartVerb = verb{
	Name: "restart", Operands: "GROUP", Summary: "stop and start a group on its node",
	Details: `This verb stops all resources of the group and starts them again on the same node. That does not count as a failure.
It waits until the health checks pass, and prints how long that took.`,
	Run: func(ctx context.Context, c *call) error { return c.conclude(ctx, c.restart(ctx)) },
}

// findGroup returns the index of the group that an operand means.
func findGroup(groups []cluster.GroupView, word string) (int, error) {
	return groupOperand(overview.FindGroup(groups, word))
}

// findConfiguredGroup is findGroup for haresources.
func findConfiguredGroup(conf *config.Config, word string) (int, error) {
	return groupOperand(conf.FindGroup(word))
}

func groupOperand(group int, err error) (int, error) {
	if err != nil {
		return 0, usageError("%v", err)
	}
	return group, nil
}

// group returns the status and the group that the first operand names.
func (c *call) group(ctx context.Context) (v cluster.View, g cluster.GroupView, err error) {
	if v, err = c.status(ctx); err != nil {
		return v, g, err
	}
	i, err := findGroup(v.Groups, c.Args[0])
	if err != nil {
		return v, g, err
	}
	return v, v.Groups[i], nil
}

func refuseMaintenance(v cluster.View) error {
	for _, n := range v.Nodes {
		if n.Maintenance != nil && (n.Status != "dead" || n.Maintenance.Left) {
			return fmt.Errorf(`%s is in maintenance mode, and neither starts nor stops anything; run "hb maint off" there first`, n.Name)
		}
	}
	return nil
}

// withStopped returns the files with or without the line of haext.cf that keeps a group stopped.
func withStopped(set files.Set, env files.Env, conf *config.Config, group int, stopped bool) (files.Set, error) {
	e, g := set.Edit(env), conf.Resources.Groups[group]
	means := func(word string) bool {
		i, err := conf.Resources.GroupCalled(word)
		return err == nil && i == group
	}
	switch {
	case slices.Contains(conf.Stopped, group) == stopped:
	case !stopped:
		for _, w := range conf.Ext.Stopped {
			if means(w.Text) {
				e.Remove(config.ExtName, "stopped", w.Text)
			}
		}
	case means(g.Label()):
		e.Add(config.ExtName, "stopped "+g.Label())
	case means(g.Home + "/" + g.Key):
		e.Add(config.ExtName, "stopped "+g.Home+"/"+g.Key)
	default:
		return nil, fmt.Errorf("%s: another group has the same node and first resource; start each line with a different resource", g.Pos)
	}
	return e.Done()
}

// refuseHeartbeat fails if a live node would ignore a stopped line, and take the group over.
func (c *call) refuseHeartbeat(ctx context.Context) error {
	v, _ := c.status(ctx)
	for _, n := range v.Nodes {
		if n.Type != "ping" && n.Status == "active" && !n.Ours {
			return fmt.Errorf(`%s runs Heartbeat 3.0.6, which cannot keep a group stopped, so nothing was changed; upgrade that node, or stop heartbeat there and add --without=%[1]s`, n.Name)
		}
	}
	return nil
}

func (c *call) setStopped(ctx context.Context, stopped bool) error {
	if stopped {
		if err := c.refuseHeartbeat(ctx); err != nil {
			return err
		}
	}
	files, err := change.CurrentUnless(ctx, c.Session, func(old, next files.Set) bool { return !stopped && c.onlyStops(old, next) })
	if err != nil {
		return err
	}
	conf, err := files.Config(c.Env())
	if err != nil {
		return err
	}
	i, err := findConfiguredGroup(conf, c.Args[0])
	if err != nil {
		return err
	}
	v, g, down := c.group(ctx)
	if err := refuseMaintenance(v); err != nil {
		return err
	} else if down != nil && !stopped {
		return down
	}
	if stopped {
		if conf, err = c.withoutLocalName(ctx, conf, i); err != nil {
			return err
		}
	}
	files, err = withStopped(files, c.Env(), conf, i, stopped)
	if err != nil {
		return err
	}
	edited, err := change.Prepare(ctx, c.Session, files, change.Options{KeepWarnings: true})
	if err != nil {
		return err
	}
	edited.Show()
	if !stopped {
		c.expected.answerFor(v, g)
	}
	steps := edited.Steps()
	switch {
	case down != nil:
	case len(steps) == 0 && (stopped && g.State == "stopped" || !stopped && isHealthy(g) && !c.IsRepetition(ctx)):
		c.Printf("Group %s is already %s.", g.Label(), g.State)
	case stopped:
		steps = append(steps, c.awaitGroup(v.Node, g, "is stopped", func(g cluster.GroupView) bool { return g.Disabled && g.State == "stopped" }))
	default:
		steps = slices.Concat(c.revive(v, g), steps, []run.Step{c.awaitGroup(v.Node, g, "is healthy", isHealthy)})
	}
	if stopped && len(conf.HA.Nodes) > 1 && slices.ContainsFunc(v.Mirrors, func(m model.MirrorView) bool { return m.Group == g.Key }) {
		c.Printf("Note: If the nodes are shut down while group %s is stopped, it can be started again only when both are back, because neither knows whether its copy is the newer one.", g.Label())
	}
	return c.Do(ctx, steps)
}

// onlyStops reports whether a change does nothing but stop the group of the first operand.
func (c *call) onlyStops(old, next files.Set) bool {
	conf, err := next.Config(c.Env())
	if err != nil {
		return false
	}
	i, err := findConfiguredGroup(conf, c.Args[0])
	if err != nil || !slices.Contains(conf.Stopped, i) {
		return false
	}
	started, err := withStopped(next, c.Env(), conf, i, false)
	return err == nil && maps.Equal(started, old)
}

// withoutLocalName removes the name of a group unless all nodes have it, so that a new line of haext.cf has the group's key.
func (c *call) withoutLocalName(ctx context.Context, conf *config.Config, group int) (*config.Config, error) {
	next, resources := *conf, *conf.Resources
	next.Resources, resources.Groups = &resources, slices.Clone(resources.Groups)
	g := &resources.Groups[group]
	for _, peer := range c.Reached()[1:] {
		text, err := c.On(peer).ReadText(ctx, files.Path(c.Dir, config.ExtName))
		if err != nil {
			return nil, err
		}
		if !slices.ContainsFunc(files.Find(config.ExtName, text, "group", g.Name), func(line []string) bool { return strings.HasSuffix(line[2], g.Key) }) {
			g.Name = ""
		}
	}
	return &next, nil
}

// revive returns the steps that remove other reasons for which a group does not run.
func (c *call) revive(v cluster.View, g cluster.GroupView) (steps []run.Step) {
	failed := slices.ContainsFunc(v.Failures, func(f model.FailureView) bool { return f.Group == g.Key })
	byHand := slices.ContainsFunc(v.Troubles, func(t problem.Trouble) bool { return t.Kind == "stopped_by_operator" && t.Subject == g.Key })
	switch {
	case g.Disabled || g.Owner == "":
	case g.State == "running" && (g.Check == model.CheckFailed || g.Check == model.CheckRetrying): // The monitor would wait for its next turn.
		steps = append(steps, c.restartStep(v, g))
	case g.State == "stopped" && !failed && (g.NotStarted == nil || g.NotStarted.Reason == problem.ReasonStopped || byHand):
		steps = append(steps, run.Step{Text: "Start group " + g.Label() + " on " + g.Owner + ".", Run: func(ctx context.Context) error { return c.startGroup(ctx, v, g, false) }})
	}
	if failed || len(g.Absent) > 0 {
		steps = append(steps, run.Step{Text: "Clear the failures of group " + g.Label() + ".", Run: func(ctx context.Context) error { return c.On(v.Node).ClearFailures(ctx, g.Label()) }})
	}
	return steps
}

// restartStep stops and starts in one request, so that the group does not stay down if hb is killed.
func (c *call) restartStep(v cluster.View, g cluster.GroupView) run.Step {
	return run.Step{Text: "Stop and start group " + g.Label() + " on " + g.Owner + ".", Run: func(ctx context.Context) error {
		err := c.startGroup(ctx, v, g, true)
		if err == nil {
			return nil
		}
		now, _ := c.View(ctx, g.Owner)
		for _, f := range now.Failures {
			if f.Group == g.Key && f.Node == g.Owner {
				err = fmt.Errorf("group %s has failed on %s: %s", g.Label(), f.Node, f.Reason)
			}
		}
		return fmt.Errorf("%w\nSee \"hb status\". When the cause is fixed, for example with \"hb undo\", run \"hb start %s\"", err, g.Label())
	}}
}

// startGroup names a group by a resource that only it has, because the request acts on all groups with that resource.
func (c *call) startGroup(ctx context.Context, v cluster.View, g cluster.GroupView, restart bool) error {
	word := ownResource(v, g)
	if word == "" {
		return errors.New(`other groups have the same resources; use "hb stop" and "hb start"`)
	}
	return c.On(g.Owner).StartGroup(ctx, word, restart)
}

// ownResource returns a resource that no other group has, or "".
func ownResource(v cluster.View, g cluster.GroupView) string {
	for _, word := range g.Resources {
		if len(slices.DeleteFunc(slices.Clone(v.Groups), func(o cluster.GroupView) bool { return !slices.Contains(o.Resources, word) })) == 1 {
			return word
		}
	}
	return ""
}

// groupIn returns a group as another view shows it. That node may have other resources for it, so these count only if
// several groups have the same preferred node and key.
func groupIn(v cluster.View, g cluster.GroupView) (same cluster.GroupView, found bool) {
	for _, o := range v.Groups {
		if o.Home == g.Home && o.Key == g.Key && (!found || slices.Equal(o.Resources, g.Resources)) {
			same, found = o, true
		}
	}
	return same, found
}

func isHealthy(g cluster.GroupView) bool {
	return g.State == "running" && len(g.Absent) == 0 && slices.Contains([]model.CheckResult{"", model.CheckNone, model.CheckPassed}, g.Check)
}

// slowStop is the time after which a stop gets slowStopAdvice.
const slowStop = 20 * time.Second

// slowStopAdvice explains a planned stop that takes long. No kill= applies to it, because a checkpoint looks like a hang.
func slowStopAdvice(g cluster.GroupView) string {
	return fmt.Sprintf(`, where systemd gives each service its TimeoutStopSec, as for a long checkpoint. `+
		`On %s, "systemctl list-units --state=deactivating" names the service; if it hangs, end it with "systemctl kill -s KILL UNIT"`, cmp.Or(g.Owner, "its node"))
}

// awaitGroup waits as long as something happens to the group.
func (c *call) awaitGroup(node string, group cluster.GroupView, goal string, reached func(cluster.GroupView) bool) run.Step {
	const idleTime = 30 * time.Second
	return run.Step{Text: "Wait until group " + group.Label() + " " + goal + ".", Run: func(ctx context.Context) error {
		active, began := time.Now(), time.Now()
		return c.AwaitView(ctx, node, groupTime, func(v cluster.View) (string, error) {
			g, found := groupIn(v, group)
			if !found {
				return "", fmt.Errorf("%s no longer has the group %s", node, group.Label())
			}
			state := fmt.Sprintf("group %s is %s on %s", g.Label(), g.State, cmp.Or(g.Owner, "all nodes"))
			if g.Check == model.CheckPending {
				state += ", but has not passed its check yet"
			}
			if g.State == "stopping" && time.Since(began) > slowStop {
				state += slowStopAdvice(g)
			}
			switch {
			case reached(g):
				return "", nil
			case g.State == "starting" || g.State == "stopping" || g.Check == model.CheckPending:
				active = time.Now()
			case time.Since(active) > idleTime:
				return "", fmt.Errorf("%s: %s; see \"hb status\"", state, cmp.Or(g.Reason, v.Health.Summary))
			}
			return state, nil
		})
	}}
}

// timed carries out steps that interrupt a group, and prints how long they took.
func (c *call) timed(ctx context.Context, steps ...run.Step) error {
	var start time.Time
	first := steps[0].Run
	steps[0].Run = func(ctx context.Context) error {
		start = time.Now()
		return first(ctx)
	}
	if err := c.Do(ctx, steps); err != nil {
		return err
	}
	c.Printf("It took %.1f s until the group was healthy again.", time.Since(start).Seconds())
	return nil
}

func (c *call) restart(ctx context.Context) error {
	v, g, err := c.group(ctx)
	switch {
	case err != nil:
		return err
	case g.Disabled || g.Owner == "":
		return fmt.Errorf(`group %s is not running; use "hb start %[1]s"`, g.Label())
	}
	if err := cmp.Or(refuseMaintenance(v), c.Unreachable(g.Owner)); err != nil {
		return err
	}
	if v, err = c.View(ctx, g.Owner); err != nil { // The peer's view may be a heartbeat behind.
		return err
	}
	if now, _ := groupIn(v, g); now.State != "running" {
		return fmt.Errorf(`group %s is not running; use "hb start %[1]s"`, g.Label())
	}
	c.expected.answerFor(v, g)
	return c.timed(ctx, c.restartStep(v, g), c.awaitGroup(g.Owner, g, "is healthy", isHealthy))
}
