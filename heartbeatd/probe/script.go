package probe

import (
	"context"
	"errors"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"example.org/classicha.git/heartbeatd/monitor"
	"example.org/classicha.git/heartbeatd/resource"
	"example.org/classicha.git/internal/pace"
)

// unitLook is how often a unit that is on its way is looked at.
const unitLook = 250 * time.Millisecond

// status asks the script of a resource, or systemd.
func (p *Prober) status(ctx context.Context, q Question) Result {
	how, err := p.runner.Question(ctx, q.Resource)
	switch {
	case err != nil:
		return says(monitor.Mute, "%v", err)
	case how.Unit != "":
		return p.unit(ctx, how.Unit, q.Timeout/2)
	}
	exit, out, remarks, err := p.run(ctx, how.Path, how.Args, p.runner.Environ(q.Timeout))
	if err != nil {
		return unstarted(how.Path, err)
	}
	reason := line(out)
	if reason == "" {
		reason = line(remarks)
	}
	switch word := resource.Judge(out, exit); {
	case word == resource.Runs:
		return Result{}
	case exit > 128 && exit < 160 && out == "":
		return bad("%s status was ended by signal %d (%v)", q.Resource.Script, exit-128, syscall.Signal(exit-128))
	case word == resource.Nothing && reason == "":
		return says(monitor.Mute, "%s status says nothing, exit code %d", q.Resource.Script, exit)
	case word == resource.Nothing:
		return says(monitor.Mute, "%s status says neither running nor stopped: %s", q.Resource.Script, reason)
	case reason == "":
		return bad("%s status: exit code %d", q.Resource.Script, exit)
	}
	return bad("%s", reason)
}

// unit asks systemd. A unit that is on its way is neither good nor bad, but not for ever: one that
// dies again and again waits for its next start most of the time.
func (p *Prober) unit(ctx context.Context, unit string, patience time.Duration) Result {
	for end := time.Now().Add(patience); ; {
		word, text, err := p.runner.AskUnit(ctx, unit)
		switch {
		case err != nil:
			return says(monitor.Stalled, "%v", err)
		case word == resource.Runs:
			return Result{}
		case word != resource.Moving || time.Now().After(end):
			return bad("%s is %s", unit, text)
		}
		if !pace.Sleep(ctx, unitLook) {
			return bad("%s is %s", unit, text)
		}
	}
}

// program runs a monitor of Mon or a plugin of Nagios.
func (p *Prober) program(ctx context.Context, c monitor.Check, limit time.Duration) Result {
	exit, out, remarks, err := p.run(ctx, c.Target, c.Args, p.runner.Environ(limit))
	if err != nil {
		return unstarted(c.Target, err)
	}
	if exit == 0 {
		return Result{}
	}
	name, reason := filepath.Base(c.Target), line(out)
	if reason == "" {
		reason = line(remarks)
	}
	if reason == "" {
		return bad("%s: exit code %d", name, exit)
	}
	// A plugin of Nagios that could not look, mostly because of its arguments. The service is not
	// to blame. To a monitor of Mon each code but 0 is a failure.
	if exit == nagiosUnknown && (strings.HasPrefix(name, "check_") || strings.Contains(reason, "UNKNOWN")) {
		return says(monitor.Mute, "%s: %s", name, reason)
	}
	return bad("%s", reason)
}

const nagiosUnknown = 3

// unstarted tells what is missing on this machine from what it has too little of at the moment.
func unstarted(path string, err error) Result {
	for _, e := range []error{syscall.EAGAIN, syscall.ENOMEM, syscall.EMFILE, syscall.ENFILE} {
		if errors.Is(err, e) {
			return says(monitor.Stalled, "cannot start %s: %v", path, e)
		}
	}
	for _, e := range []error{syscall.ENOENT, syscall.EACCES, syscall.ENOTDIR, syscall.EISDIR, syscall.ENOEXEC} {
		if errors.Is(err, e) {
			return says(monitor.Mute, "cannot start %s: %v", path, e)
		}
	}
	return bad("cannot start %s: %v", path, err)
}
