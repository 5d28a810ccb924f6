package resource

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/heartbeatd/catalog"
	"example.org/classicha.git/heartbeatd/node/resource/systemd"
)

// Word is what a resource says of itself when a monitor asks for its status.
type Word uint8

// Words. A monitor needs one more than a start does, for which all that does not run is stopped.
const (
	Runs Word = iota
	Stopped
	Moving // a unit on its way: neither of both for a moment
	Nothing
)

// Question is how a resource is asked: by a script that the caller runs, or by [Runner.AskUnit].
type Question struct {
	Path string
	Args []string
	Unit string // not empty: systemd knows
	// HelpersOnly means that no program that the script calls checks the service, so one that hangs is no failure of the service.
	HelpersOnly bool
}

// Question finds what a resource is asked by. The error wraps ErrNotFound.
func (r *Runner) Question(ctx context.Context, res Resource) (Question, error) {
	t, err := r.locate(ctx, res, r.o.HaDir)
	if err != nil || t.unit != "" {
		return Question{Unit: t.unit}, err
	}
	return Question{Path: t.path, Args: withOp(t.pre, "status"), HelpersOnly: isShippedWith(t, catalog.HelpersOnly)}, nil
}

// Environ is the environment of a script that may take so long.
func (r *Runner) Environ(limit time.Duration) []string {
	return append(r.env(r.o.HaDir, nil), agentEnv(limit)...)
}

// MonitorEnviron is the environment of a check that is repeated at an interval. OCF agents take a check with
// the interval 0 for a probe, which only asks whether the resource is there.
func (r *Runner) MonitorEnviron(limit, interval time.Duration) []string {
	env := slices.DeleteFunc(r.Environ(limit), func(kv string) bool { return strings.HasPrefix(kv, intervalVariable) })
	return append(env, intervalVariable+strconv.FormatInt(interval.Milliseconds(), 10))
}

// stopWords are how scripts say that nothing runs, beside "not ... running".
var stopWords = []string{"stopped", "dead", "inactive", "unused", "not active", "not started", "is down"}

// Judge reads the answer of a script's status. What [Running] takes for running is; for the rest
// its words count, and then the exit status where LSB or OCF give it the meaning "does not run".
func Judge(out string, exit int) Word {
	low := strings.ToLower(out)
	switch {
	case undetermined(out, exit), exit == statusUnknown && strings.Contains(low, "running") && !strings.Contains(low, "not running"):
		return Nothing
	case Running(out):
		return Runs
	case notRunning(out), slices.ContainsFunc(stopWords, func(w string) bool { return strings.Contains(low, w) }):
		return Stopped
	case strings.Contains(low, "usage"): // it does not know the question; some exit with 3 then
		return Nothing
	case exit >= 1 && exit <= 3, exit == 7:
		return Stopped
	case exit == 0 && strings.Contains(low, ": online"): // the init script of Debian's PostgreSQL, without systemd
		return Runs
	}
	return Nothing
}

// reloadLimit is how long a unit may reload before its health is unknown. It is systemd's default timeout, which
// some units turn off.
const reloadLimit = 90 * time.Second

// AskUnit asks systemd for a unit. The error says that systemd did not answer.
func (r *Runner) AskUnit(ctx context.Context, unit string) (Word, string, error) {
	word, text, _, err := r.InspectUnit(ctx, unit)
	return word, text, err
}

// InspectUnit is like AskUnit, and also returns the unit and its parts.
func (r *Runner) InspectUnit(ctx context.Context, unit string) (Word, string, []systemd.Unit, error) {
	u, parts, err := r.look(ctx, unit)
	if err != nil {
		return Nothing, "", nil, err
	}
	word, text := r.wordOf(ctx, u, parts)
	return word, text, append(parts, u), nil
}

func (r *Runner) wordOf(ctx context.Context, u systemd.Unit, parts []systemd.Unit) (Word, string) {
	st, text := r.stateOf(ctx, u, parts)
	switch {
	case st == moving:
		return Moving, text
	case u.Completed():
		return Runs, text
	case st != up:
		return Stopped, text
	}
	var now unix.Timespec
	_ = unix.ClockGettime(unix.CLOCK_MONOTONIC, &now) // cannot fail for this clock
	for _, p := range append(parts, u) {
		if p.Reloading(time.Duration(now.Nano())) > reloadLimit {
			return Nothing, fmt.Sprintf("%s has been reloading for more than %v", p.ID, reloadLimit)
		}
	}
	return Runs, text
}
