package verbs

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/internal/admin/change"
	"example.org/classicha.git/heartbeatd/internal/admin/host"
	"example.org/classicha.git/heartbeatd/internal/admin/run"
	"example.org/classicha.git/heartbeatd/internal/status/health"
	"example.org/classicha.git/internal/getopt"
)

var rollingVerb = verb{
	Name: "rolling", Operands: "[COMMAND]", Summary: "patch or reboot one node after the other",
	Details: `For each node, the standby first, this verb switches the groups away, runs COMMAND with sh as root and without input,
restarts heartbeatd and drbdd if their programs have been replaced, and waits until the status is OK. It stops at the first failure.
If you repeat the same command within a day, it skips what is done. The groups are not moved back.

    hb rolling --reboot 'apt-get update && apt-get -y upgrade'

With --reboot, the node on which you run the verb comes last, so run it on the active node to get only one switchover.
The verb cannot see that node return, and exits with 3. Confirm the result with "hb status --wait" on another node.`,
	Options: getopt.Table{{Name: "reboot", Help: "also reboot each node"}},
	Run:     func(ctx context.Context, c *call) error { return c.conclude(ctx, c.rolling(ctx)) },
}

const (
	bootTime     = 20 * time.Minute
	recoveryTime = 5 * time.Minute
	bootIDScript = "cat /proc/sys/kernel/random/boot_id"
)

// rollingProgress is what a repeated command needs to know.
type rollingProgress struct {
	Task  string // This is a digest of the command and the options.
	Began time.Time
	Boots map[string]string // This is each node's boot ID before its reboot.
	Done  []string
}

// rollout is one run of hb rolling.
type rollout struct {
	*call
	progress rollingProgress
}

func (c *call) rolling(ctx context.Context) error {
	if len(c.Without) > 0 {
		return usageError("this verb needs all nodes, so it cannot be used with --without")
	}
	if len(c.Nodes) == 1 {
		return errors.New(`the cluster has only one node, so the services cannot be moved away; use "hb maint on" while you patch it`)
	}
	r, task := &rollout{call: c}, fmt.Sprintf("%.8x", sha256.Sum256(fmt.Append(nil, c.Args, c.has("reboot"))))
	if _, err := c.Recall(ctx, "rolling", &r.progress); err != nil {
		return err
	}
	if r.progress.Task == task && time.Since(r.progress.Began) < 24*time.Hour {
		c.Printf("This continues the run of %s.", r.progress.Began.Local().Format(time.DateTime))
	} else {
		r.progress = rollingProgress{Task: task, Began: time.Now(), Boots: map[string]string{}}
		if err := c.requireAllActive(ctx); err != nil {
			return err
		}
		if err := c.AwaitOK(ctx, 15*time.Second); err != nil {
			return fmt.Errorf("nothing was changed, because %w", err)
		}
	}
	v, err := c.status(ctx)
	if err != nil {
		return err
	}
	var steps []run.Step
	for _, node := range r.order(v) {
		steps = append(steps, r.stepsFor(node)...)
	}
	if err := c.Do(ctx, steps); err != nil || c.Preview {
		return err
	}
	return c.Remember(ctx, "rolling", nil)
}

// order returns the nodes that are left to do.
func (r *rollout) order(v cluster.View) []string {
	rank := func(node string) int {
		switch {
		case r.progress.Boots[node] != "":
			return -1
		case node == r.Local && r.has("reboot"):
			return len(v.Groups) + 1
		}
		return change.GroupsOn(&v, node)
	}
	nodes := slices.DeleteFunc(slices.Clone(r.Nodes), func(node string) bool { return slices.Contains(r.progress.Done, node) })
	slices.SortStableFunc(nodes, func(a, b string) int { return rank(a) - rank(b) })
	return nodes
}

func (r *rollout) stepsFor(node string) (steps []run.Step) {
	add := func(text string, do func(context.Context, string) error) {
		steps = append(steps, run.Step{Text: fmt.Sprintf(text, node), Run: func(ctx context.Context) error { return do(ctx, node) }})
	}
	begun := r.progress.Boots[node] != ""
	if !begun {
		add("Switch the groups of %s over, if it runs any.", r.evacuate)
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
	if err := cmp.Or(r.Unreachable(node), r.save(ctx)); err != nil {
		return err
	}
	v, err := r.status(ctx)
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
		for _, step := range r.switchover(v, g, bestTarget(v, g)) {
			r.Printf("    - %s", step.Text)
			if err := step.Run(ctx); err != nil {
				return err
			}
		}
	}
	return r.awaitRecovery(ctx)
}

// runCommand leaves a mark on the node, so that a repeated verb does not repeat the command.
func (r *rollout) runCommand(ctx context.Context, node string) error {
	err := r.On(node).RunCommand(ctx, strconv.FormatInt(r.progress.Began.UnixNano(), 10), r.Args[0], func(line string) { r.Printf("    %s: %s", node, line) })
	if err != nil {
		return fmt.Errorf("%w\nThe remaining nodes were not touched. The output is in %s on %s. Fix the cause, and repeat the command", err, host.CommandLog, node)
	}
	return nil
}

func (r *rollout) restartDaemons(ctx context.Context, node string) error {
	if err := r.evacuate(ctx, node); err != nil { // A group may have come back while the command ran.
		return err
	}
	out, err := r.Change(ctx, node, `for unit in drbdd heartbeat; do
	case $(readlink "/proc/$(systemctl show -p MainPID --value $unit 2>/dev/null)/exe") in
	*' (deleted)') systemctl daemon-reload; systemctl restart $unit; echo "$unit was restarted." ;;
	esac
done
if hb_mon -1 2>/dev/null | grep -A3 '^Restart pending'; then exit 1; fi`)
	if err == nil && out != "" {
		r.Printf("    %s", strings.Join(strings.Fields(out), " "))
	}
	return err
}

// bootID returns "" while a node is down.
func (r *rollout) bootID(ctx context.Context, node string) string {
	if r.Unreachable(node) != nil {
		_ = r.Join(ctx, node, node)
	}
	id, _ := r.Run(ctx, node, bootIDScript)
	return id
}

// rebootScript can be repeated. The delay lets the caller get its answer. heartbeat stops at once, so that neither the
// status nor another verb counts on this node meanwhile.
const rebootScript = `[ ! -e ` + run.RunDir + `/rebooting ] || exit 0
if [ -d /run/systemd/system ]; then systemd-run -q --on-active=4 --timer-property=AccuracySec=100ms systemctl reboot
else setsid sh -c 'sleep 4; reboot' >/dev/null 2>&1 & fi
touch ` + run.RunDir + `/rebooting
timeout 2 systemctl stop heartbeat || :`

func (r *rollout) reboot(ctx context.Context, node string) error {
	if r.progress.Boots[node] == "" {
		if err := r.evacuate(ctx, node); err != nil {
			return err
		}
		id, err := r.Run(ctx, node, bootIDScript)
		if r.progress.Boots[node] = id; err != nil {
			return err
		}
		if err := r.save(ctx); err != nil {
			return err
		}
	}
	if _, err := r.Run(ctx, node, "[ ! -e "+run.RunDir+"/rebooting ]"); err == nil && r.bootID(ctx, node) == r.progress.Boots[node] {
		if err := r.awaitRedundancy(ctx, node); err != nil {
			return err
		}
		if _, err := r.Change(ctx, node, rebootScript); err != nil {
			return err
		}
	}
	if node == r.Local && r.bootID(ctx, node) == r.progress.Boots[node] {
		if len(r.progress.Done) < len(r.Nodes)-1 {
			return fmt.Errorf("%s is rebooting; repeat the command when it is back%w", node, exitUnseen)
		}
		r.Printf("The other nodes are done, and %s reboots now. To see it return, run \"hb status --wait\" on %s.", node, r.progress.Done[0])
		return cmp.Or[error](r.Remember(ctx, "rolling", nil), exitUnseen)
	}
	return r.Await(ctx, bootTime, func() (string, error) {
		if id := r.bootID(ctx, node); id == "" || id == r.progress.Boots[node] {
			return node + " is rebooting", nil
		}
		return "", nil
	})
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
	if err := r.awaitRecovery(ctx); err != nil {
		return fmt.Errorf("%w\nThe remaining nodes were not touched. Fix the cause, and repeat the command", err)
	}
	r.progress.Done = append(r.progress.Done, node)
	return r.save(ctx)
}

// awaitRecovery accepts that an upgrade has changed files on some nodes only.
func (r *rollout) awaitRecovery(ctx context.Context) error {
	return r.AwaitOK(ctx, recoveryTime, cluster.KindDrift)
}
