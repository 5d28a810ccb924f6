package resource

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/catalog/services"
	"example.org/classicha.git/heartbeatd/node/resource/systemd"
	"example.org/classicha.git/heartbeatd/node/startlog"
	"example.org/classicha.git/internal/pace"
	"example.org/classicha.git/internal/proc"
)

// settlePause is the time until the next look at a unit that has been starting or stopping for so long. It adds at most a
// tenth to a short operation.
func settlePause(elapsed time.Duration) time.Duration {
	return min(max(elapsed/10, 5*time.Millisecond), 100*time.Millisecond)
}

// killTime is what a unit may need to end after systemd has begun to kill it.
const killTime = time.Minute

var errNoSystemd = errors.New("systemctl show: no answer: is systemd running?")

type systemctlKey struct{}

// WatchSystemctl returns a context under which report is called before and after each run of systemctl. It lets a
// caller whose time is up tell a hanging systemd from a hanging service.
func WatchSystemctl(ctx context.Context, report func(running bool)) context.Context {
	return context.WithValue(ctx, systemctlKey{}, report)
}

// systemctl runs systemctl without a line in the log and returns what it printed.
func (r *Runner) systemctl(ctx context.Context, args ...string) (string, error) {
	own, err := memfile("systemctl-output")
	if err != nil {
		return "", err
	}
	defer func() { _ = own.Close() }()
	if report, ok := ctx.Value(systemctlKey{}).(func(bool)); ok {
		report(true)
		defer report(false)
	}
	res := r.run(ctx, program{path: "systemctl", args: args, env: r.env(r.o.HaDir, nil), own: own, limit: r.o.StatusTimeout})
	return proc.ReadHead(own, statusMax), res.Err
}

// showAll asks systemd about units. The answers are in the order of the questions.
func (r *Runner) showAll(ctx context.Context, units ...string) ([]systemd.Unit, error) {
	out, err := r.systemctl(ctx, append([]string{"show", "--no-pager", "-p", systemd.AllProperties + "," + systemd.ProcessProperties + ",ControlGroup,TimeoutStartUSec,ExecMainCode,Triggers,Persistent,TimersCalendar,TimersMonotonic", "--"}, units...)...)
	if err != nil {
		return nil, fmt.Errorf("systemctl show %s: %w", strings.Join(units, " "), err)
	}
	list := systemd.ParseShow(out)
	if len(list) != len(units) {
		return nil, errNoSystemd
	}
	return list, nil
}

func (r *Runner) show(ctx context.Context, unit string) (systemd.Unit, error) {
	list, err := r.showAll(ctx, unit)
	if err != nil {
		return systemd.Unit{}, err
	}
	return list[0], nil
}

// maxNesting is how many levels of umbrella units are followed.
const maxNesting = 4

// look returns a unit and the units that do its work, if it has none of its own. These can be umbrella units too.
func (r *Runner) look(ctx context.Context, unit string) (u systemd.Unit, parts []systemd.Unit, err error) {
	if u, err = r.show(ctx, unit); err != nil {
		return u, nil, err
	}
	if parts, err = r.partsOf(ctx, u); err == nil {
		r.lastLook.Store(unit, append(slices.Clone(parts), u))
	}
	return u, parts, err
}

// partsOf returns the units that do the work of umbrella units.
func (r *Runner) partsOf(ctx context.Context, level ...systemd.Unit) (parts []systemd.Unit, err error) {
	seen := map[string]bool{}
	for _, u := range level {
		seen[u.ID] = true
	}
	for range maxNesting {
		var names []string
		for _, umbrella := range level {
			for _, name := range umbrella.Parts() {
				if !seen[name] {
					seen[name], names = true, append(names, name)
				}
			}
		}
		if len(names) == 0 {
			break
		}
		if level, err = r.showAll(ctx, names...); err != nil {
			return nil, err
		}
		// Systemd ignores a wanted unit that is not installed.
		level = slices.DeleteFunc(level, func(p systemd.Unit) bool { return p.Load == "not-found" && !p.Running() })
		parts = append(parts, level...)
	}
	return parts, nil
}

// unitState is the state of a unit according to systemd.
func (r *Runner) unitState(ctx context.Context, t target) (state, string, error) {
	u, parts, err := r.look(ctx, t.unit)
	if err != nil {
		return unknown, "", err
	}
	st, text := r.stateOf(ctx, u, parts)
	if i := slices.IndexFunc(parts, func(p systemd.Unit) bool { return p.Running() && systemd.Template(p.ID) != "" }); st == down && i >= 0 {
		text = PartlyActive + ": " + partText(u, parts[i]) // An instance was started without its umbrella unit.
	} else if st == down {
		jobs, err := r.activeJobs(ctx, t.unit)
		if err != nil {
			return unknown, "", err
		} else if len(jobs) > 0 {
			text = PartlyActive + ": " + partText(u, jobs[0])
		}
	}
	return st, text, nil
}

// stateOf combines the states of a unit and of its parts.
func (r *Runner) stateOf(ctx context.Context, u systemd.Unit, parts []systemd.Unit) (state, string) {
	st := moving
	switch {
	case r.dead(ctx, u):
		return ended, u.String() + ", but " + u.Source + " status reports that it is not running"
	case u.Running():
		st = up
	case u.Stopped():
		st = down
	}
	if i := slices.IndexFunc(parts, isDeadPart); st == up && i >= 0 {
		return ended, partText(u, parts[i])
	}
	for _, p := range parts {
		if st == up && !p.Running() && !p.Done() || st == down && p.Moving() {
			return moving, partText(u, p)
		}
	}
	return st, u.String()
}

// isDeadPart reports that a part of an active umbrella unit should run, and that nothing is about to start it.
func isDeadPart(p systemd.Unit) bool { return !p.Running() && !p.Done() && !p.Moving() }

func partText(u, part systemd.Unit) string {
	return u.String() + ", but " + part.ID + " is " + part.String()
}

// dead tells whether what an init script started has ended, though systemd calls it active.
func (r *Runner) dead(ctx context.Context, u systemd.Unit) bool {
	script := u.InitScript()
	if script == "" {
		return false
	}
	own, err := memfile("script-output")
	if err != nil {
		return false
	}
	defer func() { _ = own.Close() }()
	env := append(r.env(r.o.HaDir, nil), systemd.OwnWork()...)
	res := r.run(ctx, program{path: script, args: []string{"status"}, env: env, own: own, both: true, limit: r.o.StatusTimeout})
	return res.Err == nil && systemd.SaysDead(res.Exit, proc.ReadHead(own, statusMax))
}

// startable prepares the start of a unit: systemd must not refuse it because of what was
// before. A masked unit is an error, whatever the exit code of its init script.
func (r *Runner) startable(ctx context.Context, t target) error {
	u, parts, err := r.look(ctx, t.unit)
	if err == nil && r.refreshInstances(ctx, u) {
		u, parts, err = r.look(ctx, t.unit)
	}
	if t.masked || err == nil && u.Load == "masked" {
		return maskedError(t.unit)
	}
	if err != nil {
		return nil // the start will say why
	}
	if len(parts) == 0 && len(u.Wants) > 0 { // An umbrella unit whose only instance is masked would start nothing.
		if unit := r.maskedUnit(t, u); unit != "" {
			return maskedError(unit)
		}
	}
	if row := services.Find(t.unit); len(parts) == 0 && row != nil && row.Instances {
		if err := usableServer(row.Programs); err != nil {
			return err
		}
	}
	again := []string{"reset-failed", "--", t.unit} // and begin to count starts anew
	for _, p := range parts {
		again = append(again, p.ID)
	}
	_, _ = r.systemctl(ctx, again...)
	if !u.Running() {
		return nil
	}
	// Its start would do nothing. What it consists of has to be started by name.
	if r.dead(ctx, u) { // and systemd must hear that it has ended
		_, err := r.systemctl(ctx, "stop", "--", t.unit)
		return err
	}
	for _, p := range parts {
		if p.Running() || p.Done() {
			continue
		}
		if _, err := r.systemctl(ctx, "start", "--", p.ID); err != nil {
			return err
		}
	}
	return nil
}

// started judges a start that was a success for the program that made it. The start of an umbrella unit succeeds
// whatever becomes of its parts, and may end before theirs, so started waits for them up to limit.
func (r *Runner) started(ctx context.Context, t target, res Result, limit time.Duration) Result {
	begin := time.Now().Add(-res.Duration)
	for {
		u, parts, err := r.look(ctx, t.unit)
		res.Duration = time.Since(begin)
		if err != nil {
			return res
		}
		if u.Ended() {
			return res.fail(1, failedStart(t.unit, "its start", u))
		}
		if !u.Running() {
			return res
		}
		if i := slices.IndexFunc(parts, func(p systemd.Unit) bool { return isDeadPart(p) || p.Crashed() }); i >= 0 {
			return res.fail(1, failedStart(parts[i].ID, "the start of "+t.unit, parts[i]))
		}
		i := slices.IndexFunc(parts, func(p systemd.Unit) bool { return !p.Running() && p.Moving() })
		if i < 0 {
			return res
		}
		if limit > 0 && res.Duration > limit {
			res.TimedOut = true
			return res.fail(124, fmt.Errorf("%w (%s): %s is %s", errTimeLimit, limit, parts[i].ID, parts[i]))
		}
		if !pace.Sleep(ctx, settlePause(res.Duration)) {
			return res.fail(1, context.Cause(ctx))
		}
	}
}

func failedStart(name, start string, u systemd.Unit) error {
	return startlog.HintError{Cause: fmt.Sprintf("%s is not running after %s: %s", name, start, u), Command: "systemctl status " + name}
}

// stopLimit is how long a unit may take to stop: unless haext.cf has another limit than the
// default, as long as systemd lets it, which kills what is left then. A database may have an hour.
func (r *Runner) stopLimit(ctx context.Context, t target) time.Duration {
	limit := r.o.StopTimeout
	if limit != DefaultStopTimeout {
		return limit
	}
	u, parts, err := r.look(ctx, t.unit)
	if err != nil {
		return limit
	}
	jobs, _ := r.activeJobs(ctx, t.unit)
	for _, p := range append(append(parts, jobs...), u) {
		limit = max(limit, p.StopTimeout+killTime)
	}
	return limit
}

// stopped judges a stop by what is left: the unit may need longer than the program that
// stopped it has waited, and may have stopped although that program failed.
func (r *Runner) stopped(ctx context.Context, t target, res Result, limit time.Duration) Result {
	begin := time.Now().Add(-res.Duration)
	for {
		st, text, err := r.unitState(ctx, t)
		res.Duration = time.Since(begin)
		switch late := limit > 0 && res.Duration > limit; {
		case ctx.Err() != nil:
			return res
		case err != nil:
			return res.fail(1, fmt.Errorf("it is unknown whether %s has stopped: %w", t.unit, err))
		case st == down && !strings.Contains(text, PartlyActive):
			res.Exit, res.Err, res.TimedOut = 0, nil, false
			return res
		case st == down && !late && r.stopJobs(ctx, t.unit):
		case !res.OK():
			return res
		case st != moving && st != ended:
			return res.fail(1, fmt.Errorf("%s has not stopped: %s", t.unit, text))
		case late:
			res.TimedOut = true
			return res.fail(124, fmt.Errorf("%w (%s): %s", errTimeLimit, limit, text))
		}
		pace.Sleep(ctx, settlePause(res.Duration))
	}
}

// fail turns a run into a failure, which it may have been already.
func (r Result) fail(exit int, err error) Result {
	r.Exit = cmp.Or(r.Exit, exit)
	r.Err = err
	return r
}
