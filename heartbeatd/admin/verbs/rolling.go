package verbs

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/admin/change"
	"example.org/classicha.git/heartbeatd/admin/host"
	"example.org/classicha.git/heartbeatd/admin/run"
	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/problem"
	"example.org/classicha.git/heartbeatd/service/drillstate"
	"example.org/classicha.git/heartbeatd/status/health"
	"example.org/classicha.git/heartbeatd/status/proof"
	"example.org/classicha.git/internal/getopt"
)

var rollingVerb = verb{
	Name: "rolling", Operands: "[COMMAND]", Summary: "patch or reboot one node after the other",
	Details: `For each node, the standby first, this verb switches the groups away, runs COMMAND with sh as root and without input,
restarts heartbeatd and drbdd if their programs have been replaced, waits until the status is OK, and runs the automatic standby drills there. It stops at the first failure.
After each switchover, it waits for the proofs that the service works, is reachable and can store data. It watches the services for 30 s before it changes the next node.
If a service or a proof that had passed before fails, the verb leaves that node alone, exits with 1, and prints the way back. It does not move the group back, because a new version may have converted the data; only a group whose start fails returns by itself.
It does not begin while a group is down or unreachable.
If you repeat the same command within a day, it skips what is done. The groups are not moved back.
Files that COMMAND changes differ between the nodes until the last one is done, and that does not hold the groups back.
Another major version or sort order of a database does; see "hb help move".

    hb rolling --reboot 'apt-get update && apt-get -y upgrade'

With --reboot, the node on which you run the verb comes last, so run it on the active node to get only one switchover.
The verb cannot see that node return, and exits with 3; the node runs its drills by itself. Confirm the result with "hb status --wait" on another node.`,
	Options: getopt.Table{{Name: "reboot", Help: "also reboot each node"}},
	Run: func(ctx context.Context, c *call) error {
		err := c.conclude(ctx, c.rolling(ctx))
		if err == nil && !c.Preview { // Until the result has been printed, a repetition must not begin again.
			c.forgetRolling(ctx)
		}
		return err
	},
}

const (
	bootTime     = 20 * time.Minute
	recoveryTime = 5 * time.Minute
	// watchTime is how long the services must work on the changed nodes before the next node is changed.
	watchTime = 30 * time.Second
)

// rollingProgress is what a repeated command needs to know.
type rollingProgress struct {
	Task  string // This is a digest of the command and the options.
	Began time.Time
	Boots map[string]string // This is each node's boot ID before its reboot.
	Done  []string

	// The records of 0.6.0 lack these.
	Expected expectations `json:",omitempty"`
	Earlier  []string     `json:",omitempty"` // These nodes were changed by unfinished runs of other commands.
}

// changed returns the nodes on which a service may no longer work.
func (p rollingProgress) changed() []string {
	return slices.Compact(slices.Sorted(slices.Values(slices.Concat(p.Earlier, p.Done))))
}

// rollout is one run of hb rolling.
type rollout struct {
	*call
	progress     rollingProgress
	commandEnded time.Time
}

func (c *call) rolling(ctx context.Context) error {
	if len(c.Nodes) == 1 {
		return errors.New(`the cluster has only one node, so the services cannot be moved away; use "hb maint on" while you patch it`)
	}
	r, task := &rollout{call: c}, fmt.Sprintf("%.8x", sha256.Sum256(fmt.Append(nil, c.Args, c.has("reboot"))))
	unfinished, err := c.Recall(ctx, "rolling", &r.progress)
	if err != nil {
		return err
	}
	unfinished = unfinished && time.Since(r.progress.Began) < 24*time.Hour
	if r.progress.Task == task && unfinished {
		for _, node := range c.Nodes { // Only a node that is rebooting is waited for.
			if err := c.Unreachable(node); err != nil && (r.progress.Boots[node] == "" || slices.Contains(r.progress.Done, node) || len(c.Without) > 0) {
				return fmt.Errorf("%w\nNothing was changed, because this verb needs all nodes", err)
			}
		}
		c.Printf("This continues the run of %s.", r.progress.Began.Local().Format(time.DateTime))
	} else {
		if !unfinished { // Otherwise a proof that the last run has broken must not count as one that never passed.
			r.progress = rollingProgress{}
		}
		r.progress = rollingProgress{Task: task, Began: time.Now(), Boots: map[string]string{}, Expected: r.progress.Expected, Earlier: r.progress.changed()}
		if err := c.requireAllActive(ctx); err != nil {
			return err
		}
		if err := c.requireMirroredData(ctx); err != nil {
			return err
		}
		expected := []string{cluster.KindDrillFailed} // The command may be the repair.
		if unfinished {                               // The operator may have corrected the command.
			expected = append(expected, change.FixedByApply...)
		}
		if err := c.AwaitOK(ctx, 15*time.Second, expected...); err != nil {
			return fmt.Errorf("nothing was changed, because %w", err)
		}
	}
	v, err := c.status(ctx)
	if err != nil {
		return err
	}
	if r.progress.Expected == nil {
		r.progress.Expected = expectationsOf(v, proof.Service, proof.Reachable, proof.Storage)
		for _, g := range v.Groups {
			r.progress.Expected.answerFor(v, g)
		}
		if err := c.awaitExpected(ctx, r.progress.Expected); err != nil {
			return fmt.Errorf("nothing was changed, because %w", err)
		}
	}
	var steps []run.Step
	changed := r.progress.changed()
	for _, node := range r.order(v) {
		steps, changed = append(steps, r.stepsFor(node, changed)...), append(changed, node)
	}
	return c.Do(ctx, steps)
}

// requireMirroredData refuses before the first node is touched. Each switchover would refuse later.
func (c *call) requireMirroredData(ctx context.Context) error {
	v, err := c.status(ctx)
	for _, g := range v.Groups {
		if why := proof.Unmirrored(&v, g); why != "" {
			return fmt.Errorf(`nothing was changed, because %s; see "hb status"`, why)
		}
	}
	return err
}

func (c *call) forgetRolling(ctx context.Context) {
	if err := c.Remember(ctx, "rolling", nil); err != nil && ctx.Err() == nil {
		c.Printf("The record of this run could not be removed, so the next run of the same command may skip all nodes: %v", err)
	}
}

// order returns the nodes that are left to do.
func (r *rollout) order(v cluster.View) []string {
	rank := func(node string) int {
		switch {
		case r.progress.Boots[node] != "":
			return -1
		case node == r.Local && r.has("reboot"):
			return len(v.Groups) + 1
		case len(r.progress.Earlier) > 0 && !slices.Contains(r.progress.Earlier, node) && change.GroupsOn(&v, node) > 0:
			return len(v.Groups) // Its groups must not move to a node that the command has yet to repair.
		}
		return change.GroupsOn(&v, node)
	}
	nodes := slices.DeleteFunc(slices.Clone(r.Nodes), func(node string) bool { return slices.Contains(r.progress.Done, node) })
	slices.SortStableFunc(nodes, func(a, b string) int { return rank(a) - rank(b) })
	return nodes
}

func (r *rollout) stepsFor(node string, changed []string) (steps []run.Step) {
	add := func(text string, do func(context.Context, string) error) {
		steps = append(steps, run.Step{Text: fmt.Sprintf(text, node), Run: func(ctx context.Context) error { return do(ctx, node) }})
	}
	begun := r.progress.Boots[node] != ""
	if !begun {
		add("Switch the groups of %s over, if it runs any.", r.evacuate)
	}
	if !begun && slices.ContainsFunc(changed, func(other string) bool { return other != node }) {
		add(fmt.Sprintf("Watch the services for %.0f s before changing %%s.", watchTime.Seconds()), r.watch)
	}
	if !begun && len(r.Args) > 0 {
		add("Run the command on %s.", r.runCommand)
	}
	switch {
	case !r.has("reboot"):
		add("Restart the daemons on %s if they were upgraded.", r.restartDaemons)
	case node == r.Local && !begun:
		add("Reboot %s, which ends this command.", r.reboot)
		return steps
	default:
		add("Reboot %s.", r.reboot)
	}
	add("Wait until %s has joined and the status is OK.", r.finish)
	return steps
}

func (r *rollout) save(ctx context.Context) error { return r.Remember(ctx, "rolling", r.progress) }

func (r *rollout) evacuate(ctx context.Context, node string) error {
	if err := r.save(ctx); err != nil {
		return err
	}
	v, err := r.status(ctx)
	if err == nil {
		err = requireMajorityWithout(&v, node)
	}
	if err == nil { // An earlier run may have stopped after its switchover.
		err = r.requireProofs(ctx, node)
	}
	if err != nil || change.GroupsOn(&v, node) == 0 && v.Health.Severity != health.Busy {
		return err // The command may be what repairs this node, so it need not be healthy.
	}
	if err := r.awaitRecovery(ctx); err != nil {
		return err
	}
	if v, err = r.View(ctx, node); err != nil {
		return err
	}
	for _, g := range v.Groups {
		if g.Owner != node || g.Disabled {
			continue
		}
		target := bestTarget(v, g)
		if err := r.requireFitTarget(ctx, node, target); err != nil {
			return err
		}
		if err := r.switchOver(ctx, v, g, target); err != nil {
			return err
		}
	}
	if err := r.awaitRecovery(ctx); err != nil {
		return err
	}
	if v, err = r.View(ctx, node); err != nil {
		return err
	}
	return requireEmpty(v, node)
}

// watch finds a service that passes its proofs on a changed node, and fails soon afterwards.
func (r *rollout) watch(ctx context.Context, node string) error {
	began := time.Now()
	err := r.Await(ctx, recoveryTime, func() (string, error) {
		for _, changed := range r.progress.changed() {
			v, err := r.View(ctx, changed)
			if err != nil {
				return err.Error(), nil
			}
			for _, g := range v.Groups {
				if fault := recentFault(v, g, time.Since(began)); fault != "" {
					return "", errors.New(fault + wayBack(v, g, r.progress.Expected[groupID(v, g)].Node))
				}
			}
		}
		if left := watchTime - time.Since(began); left > 0 {
			return fmt.Sprintf("%.0f s are left", left.Seconds()), nil
		}
		return "", nil
	})
	if err != nil {
		return leftAlone(err, node)
	}
	v, err := r.status(ctx)
	if err == nil {
		err = requireEmpty(v, node)
	}
	if err == nil {
		err = r.requireProofs(ctx, node)
	}
	if err != nil {
		return err
	}
	for _, g := range v.Groups {
		r.progress.Expected.worksOn(v, g, g.Owner)
	}
	return r.save(ctx)
}

// recentFault describes a fault of a group on the node of a View. It reads the time of the last failure, because a
// restart can be over between two looks at the status. A restart by systemd shows only as a warning.
func recentFault(v cluster.View, g cluster.GroupView, within time.Duration) string {
	for _, c := range v.Checks {
		if c.Node == v.Node && c.Group == g.Key && v.Now.Sub(c.Failed) < within {
			return fmt.Sprintf("%s has failed on %s: %s", c.Resource, c.Node, c.Reason)
		}
	}
	for _, p := range v.Health.Problems {
		if p.Kind == model.KindDegraded && p.Subject == g.Key && g.Owner == v.Node {
			return p.Text
		}
	}
	return ""
}

// requireEmpty finds a group that has failed over to its old node while the verb was waiting.
func requireEmpty(v cluster.View, node string) error {
	for _, g := range v.Groups {
		if g.Owner == node && g.State != "stopped" {
			return leftAlone(fmt.Errorf(`group %s has returned to %s; see "hb timeline"`, g.Label(), node), node)
		}
	}
	return nil
}

// switchOver never moves a group back, because a service that has started may have converted its data. The cluster itself
// returns a group whose start has failed.
func (r *rollout) switchOver(ctx context.Context, v cluster.View, g cluster.GroupView, target string) error {
	for _, step := range r.switchover(v, g, target, func(v cluster.View, g cluster.GroupView) bool { return onlyFilesDiffer(v, g, target) }) {
		r.Printf("    - %s", step.Text)
		if err := step.Run(ctx); err != nil {
			after, _ := r.status(ctx)
			now, found := groupIn(after, g)
			switch {
			case !found || errors.Is(err, host.ErrCut):
				return err
			case now.Owner == g.Owner:
				return leftAlone(fmt.Errorf("%w\nGroup %s is on %s, as before", err, g.Label(), g.Owner), g.Owner)
			}
			return leftAlone(fmt.Errorf("%w%s", err, wayBack(after, now, g.Owner)), g.Owner)
		}
	}
	if err := r.requireProofs(ctx, g.Owner); err != nil || slices.Contains(r.progress.changed(), target) {
		return err // On a changed node, the group has yet to be watched.
	}
	r.progress.Expected.worksOn(v, g, target)
	return r.save(ctx)
}

// requireProofs keeps the verb from a node that may be the only one on which a service works.
func (r *rollout) requireProofs(ctx context.Context, node string) error {
	err := r.awaitExpected(ctx, r.progress.Expected)
	if errors.Is(err, errNotWorking) {
		return leftAlone(err, node)
	}
	return err
}

func leftAlone(cause error, node string) error {
	return fmt.Errorf("%w\nThe verb stops here, and leaves %s as it is. When the cause is fixed, repeat the command", cause, node)
}

// requireMajorityWithout refuses to stop a node without which the others would have to stop their groups.
func requireMajorityWithout(v *cluster.View, node string) error {
	q := v.Quorum
	if q == nil || q.Witness != nil || slices.ContainsFunc(v.Nodes, func(n cluster.NodeView) bool { return n.Name == node && n.Status == "dead" }) {
		return nil
	}
	others := slices.DeleteFunc(slices.Clone(v.Nodes), func(n cluster.NodeView) bool { return n.Name == node || n.Status != "active" || n.Left })
	if 2*len(others) <= q.Expected {
		return fmt.Errorf("%s is left alone, because the cluster would lose its majority without it; start the other nodes, and repeat the command", node)
	}
	return nil
}

// requireFitTarget waits until the target has compared what the last command has installed.
func (r *rollout) requireFitTarget(ctx context.Context, node, target string) error {
	if target == "" {
		return nil
	}
	return r.AwaitView(ctx, target, recoveryTime, func(v cluster.View) (string, error) {
		for _, g := range v.Groups {
			if g.Owner == node && !proof.ComparedWithin(g, time.Since(r.commandEnded)) {
				return target + " has not compared its database versions yet", nil
			}
			if why := proof.StandbyLacks(&v, g, target); g.Owner == node && why != "" {
				return "", leftAlone(errors.New(why), node)
			}
			if why := proof.OtherVersion(&v, g, target); g.Owner == node && why != "" {
				return "", fmt.Errorf("group %s stays on %s: %s\nFollow the guide to upgrading the database or the operating system, "+
					`or switch over with "hb move %[1]s --force" and repeat the command`, g.Label(), node, why)
			}
		}
		return "", nil
	})
}

// onlyFilesDiffer reports whether a node counts as unfit for a group for no other reason than that. The status names only
// one reason, and a forced request also accepts a loss of data, so no other problem may be known.
func onlyFilesDiffer(v cluster.View, g cluster.GroupView, node string) bool {
	i := slices.IndexFunc(g.Unfit, func(u cluster.UnfitView) bool { return u.Node == node })
	return i >= 0 && g.DataLoss.Text == "" && proof.Unmirrored(&v, g) == "" &&
		slices.ContainsFunc(v.Troubles, func(t problem.Trouble) bool { return t.Kind == model.KindDrift && t.Text == g.Unfit[i].Reason }) &&
		!slices.ContainsFunc(v.Health.Problems, func(p cluster.Problem) bool {
			return p.Severity != health.Busy && p.Kind != model.KindDegraded && !slices.Contains(change.FixedByApply, p.Kind) &&
				!problem.Of(p.Kind).Is(problem.Advisory)
		})
}

// runCommand leaves a mark on the node, so that a repeated verb does not repeat the command.
func (r *rollout) runCommand(ctx context.Context, node string) error {
	err := r.On(node).RunCommand(ctx, strconv.FormatInt(r.progress.Began.UnixNano(), 10), r.Args[0], func(line string) { r.Printf("    %s: %s", node, line) })
	if err != nil {
		return fmt.Errorf("%w\nThe remaining nodes were not touched. The output is in %s on %s. Fix the cause, and repeat the command", err, host.CommandLog, node)
	}
	r.commandEnded = time.Now()
	if len(r.progress.Done) == len(r.Nodes)-1 { // A later rollback must not take what the command has changed for an edit.
		set, _ := change.Read(ctx, r.Session, r.Local)
		if conf, err := set.Config(r.Env()); err == nil {
			change.Remember(ctx, r.Session, conf, nil)
		}
	}
	return nil
}

func (r *rollout) restartDaemons(ctx context.Context, node string) error {
	if err := r.evacuate(ctx, node); err != nil { // A group may have come back while the command ran.
		return err
	}
	units, err := r.On(node).ReplacedDaemons(ctx)
	if err == nil && slices.Contains(units, "drbdd") {
		err = r.awaitRedundancy(ctx, node)
	}
	if err == nil {
		err = r.On(node).RestartDaemons(ctx, units)
	}
	if err != nil {
		return err
	}
	for _, unit := range units {
		r.Printf("    %s was restarted.", unit)
	}
	return nil
}

func (r *rollout) reboot(ctx context.Context, node string) error {
	if r.progress.Boots[node] == "" {
		if err := r.evacuate(ctx, node); err != nil {
			return err
		}
		id, err := r.On(node).BootID(ctx)
		if err != nil {
			return err
		}
		r.progress.Boots[node] = id
		if err := r.save(ctx); err != nil {
			return err
		}
	}
	return r.Await(ctx, bootTime, func() (string, error) {
		if r.Unreachable(node) != nil {
			_ = r.Rejoin(ctx, node)
		}
		rebooting, err := r.On(node).Rebooting(ctx) // This comes first, because the node may boot between the two requests.
		id := ""
		if err == nil {
			id, err = r.On(node).BootID(ctx)
		}
		switch {
		case err != nil:
			return node + " is rebooting", nil
		case id != strings.TrimSpace(r.progress.Boots[node]): // 0.2.0 stored the ID with a newline.
			return "", nil
		case !rebooting:
			if err := r.requestReboot(ctx, node); err != nil {
				return "", err
			}
		}
		if node == r.Local {
			return "", r.endUnseen(ctx)
		}
		return node + " is rebooting", nil
	})
}

func (r *rollout) requestReboot(ctx context.Context, node string) error {
	if err := r.awaitRedundancy(ctx, node); err != nil {
		return err
	}
	return r.On(node).Reboot(ctx)
}

// endUnseen ends the verb because its own node reboots.
func (r *rollout) endUnseen(ctx context.Context) error {
	if len(r.progress.Done) < len(r.Nodes)-1 {
		return fmt.Errorf("%s is rebooting; repeat the command when it is back%w", r.Local, exitUnseen)
	}
	r.Printf("The other nodes are done, and %s reboots now. To see it return, run \"hb status --wait\" on %s.", r.Local, r.progress.Done[0])
	r.forgetRolling(ctx)
	return exitUnseen
}

// awaitRedundancy makes sure that the services do not depend on a node, as they do if it has the only good disk.
func (r *rollout) awaitRedundancy(ctx context.Context, node string) error {
	return r.AwaitView(ctx, node, recoveryTime, func(v cluster.View) (string, error) {
		for _, m := range v.Mirrors {
			if m.PeerDisk != "UpToDate" {
				return node + " may have the only current copy of the mirror " + m.Name, nil
			}
		}
		if change.GroupsOn(&v, node) > 0 {
			return node + ` runs groups; switch them over with "hb move"`, nil
		}
		return "", nil
	})
}

func (r *rollout) finish(ctx context.Context, node string) error {
	if err := r.test(ctx, node); err != nil {
		return fmt.Errorf("%w\nThe remaining nodes were not touched. Fix the cause, and repeat the command", err)
	}
	r.progress.Done = append(r.progress.Done, node)
	return r.save(ctx)
}

// test accepts a drill that cannot run only if none has ever run on that node.
func (r *rollout) test(ctx context.Context, node string) error {
	if err := r.AwaitOK(ctx, recoveryTime, append([]string{cluster.KindDrillFailed}, change.FixedByApply...)...); err != nil {
		return err
	}
	if err := r.awaitExpected(ctx, r.progress.Expected); err != nil {
		return err
	}
	ranBefore := map[string]bool{}
	drills, err := r.Drills(ctx, node, func(g cluster.GroupView, last cluster.DrillView) bool {
		ranBefore[g.Key] = !last.Ended.IsZero()
		return true
	})
	for _, d := range drills {
		if d.Outcome == drillstate.Failed {
			return fmt.Errorf("the %s", d)
		} else if !d.Worked() && ranBefore[d.Group.Key] {
			return fmt.Errorf("the %s\nTo continue without it, run \"hb drill --standby --forget %s\" on %s", d, d.Group.Label(), node)
		}
	}
	return err
}

// awaitRecovery accepts that an upgrade has changed files on some nodes only.
func (r *rollout) awaitRecovery(ctx context.Context) error {
	return r.AwaitOK(ctx, recoveryTime, change.FixedByApply...)
}
