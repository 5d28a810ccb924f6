package resource

import (
	"context"
	"fmt"
	"strings"

	"example.org/classicha.git/internal/proc"
)

// Running judges the printed text of a status run by the patterns of the original
// (heartbeat-behaviour 3), in their order: "not", a blank and somewhere after it
// "running" means stopped; "running" or "OK" means running; all else is stopped.
// Only the first letter of running may be either case, and each letter of not.
func Running(text string) bool {
	if notRunning(text) {
		return false
	}
	return strings.Contains(text, "running") || strings.Contains(text, "Running") || strings.Contains(text, "OK")
}

func notRunning(text string) bool {
	last := max(strings.LastIndex(text, "running"), strings.LastIndex(text, "Running"))
	for i := 0; i+4 <= last; i++ {
		if strings.EqualFold(text[i:i+3], "not") && text[i+3] == ' ' {
			return true
		}
	}
	return false
}

// Status asks a resource whether it runs here. out is what it printed on standard
// output, or the state of its unit. The exit status is ignored as in the original, unless
// it says that the script has no answer; err says that there was none: script missing,
// could not be started, killed, time limit, cancelled. Then running is false and means
// "unknown".
func (r *Runner) Status(ctx context.Context, res Resource) (running bool, out string, err error) {
	t, err := r.locate(ctx, res, r.o.HaDir)
	if err != nil {
		return false, "", err
	}
	st, out, err := r.status(ctx, t, r.env(r.o.HaDir, nil))
	return st == up, out, err
}

// state is the answer of a status run. Scripts know up and down; a unit may also
// be on its way, which is neither a reason to skip its start nor safely stopped.
type state int

const (
	down state = iota
	moving
	up
	ended // moving, but for good: systemd calls it active, and what its init script started has died
	unknown
	suspect // It had no answer while its storage was down (sequence.go).
)

// statusUnknown is the exit status of a status run that has no answer (LSB).
const statusUnknown = 4

// Undetermined is what a status prints, before the reason in parentheses, if it cannot find out. It then exits with 4.
const Undetermined = "cannot determine status, may be running"

func undetermined(out string, exit int) bool {
	return exit == statusUnknown && strings.Contains(out, Undetermined)
}

func (r *Runner) status(ctx context.Context, t target, env []string) (state, string, error) {
	if t.unit != "" {
		return r.unitState(ctx, t)
	}
	own, err := memfile("status-output")
	if err != nil {
		return unknown, "", err
	}
	defer own.Close()
	p := program{path: t.path, args: withOp(t.pre, "status"), env: append(env, agentEnv(r.o.StatusTimeout)...), own: own, limit: r.o.StatusTimeout}
	res := r.run(ctx, p)
	out := proc.ReadHead(own, statusMax)
	switch {
	case res.Err != nil:
		return unknown, out, fmt.Errorf("%s %s: %w", t.shown, strings.Join(p.args, " "), res.Err)
	case undetermined(out, res.Exit):
		return unknown, out, fmt.Errorf("%s %s: %s", t.shown, strings.Join(p.args, " "), strings.TrimSpace(out))
	case Running(out):
		return up, out, nil
	case res.Exit == statusUnknown || res.Unfinished():
		return unknown, out, fmt.Errorf("%s %s: no answer, exit status %d", t.shown, strings.Join(p.args, " "), res.Exit)
	}
	return down, out, nil
}

func withOp(args []string, op string) []string {
	return append(append(make([]string, 0, len(args)+1), args...), op)
}

func (r *Runner) env(dir string, extra []string) []string {
	return scriptEnv(r.o.Env, &r.o, dir, extra)
}
