package probe

import (
	"context"
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/monitor"
	"example.org/classicha.git/heartbeatd/node/resource"
	"example.org/classicha.git/heartbeatd/node/resource/systemd"
	"example.org/classicha.git/internal/pace"
)

const (
	// unitLook is the longest time between two looks at a unit that is changing its state.
	unitLook = 250 * time.Millisecond
	// systemdLag is how long systemd may need to notice the end of a process, or to explain a failed check.
	systemdLag = time.Second
)

// unit asks systemd. A unit that is changing its state is neither good nor bad, but only until the timeout: one that dies
// again and again waits for its next start most of the time.
func (p *Prober) unit(ctx context.Context, unit string, timeout time.Duration) Result {
	for begin := time.Now(); ; {
		word, text, units, err := p.runner.InspectUnit(ctx, unit)
		failed := bad("%s is %s", unit, text)
		stopped, othersWork := stoppedInstance(units)
		switch failed.cause = causeOf(units); {
		case err != nil:
			return unknown("%v", err)
		case word == resource.Runs:
			held, all := holdMainProcesses(units)
			if all || time.Since(begin) > min(systemdLag, timeout) {
				return Result{Process: held}
			}
			held.Close()
		case word == resource.Nothing:
			return unknown("%s", text)
		case othersWork:
			r := says(monitor.Degraded, `%s is %s; start it, or set its start.conf to "manual" and run systemctl daemon-reload`, stopped.ID, stopped)
			r.Process, _ = holdMainProcesses(units)
			return r
		case word != resource.Moving, failed.cause == monitor.InRestart, time.Since(begin) > timeout:
			return failed
		}
		if !pace.Sleep(ctx, min(max(time.Since(begin)/10, 10*time.Millisecond), unitLook)) {
			return failed
		}
	}
}

// holdMainProcesses returns the main processes that run, and whether all do.
func holdMainProcesses(units []systemd.Unit) (held *Process, all bool) {
	all = true
	for _, u := range units {
		if u.MainPID <= 0 || !u.Running() {
			continue
		}
		if p := hold(u.MainPID); p != nil {
			p.next, held = held, p
		} else {
			all = false
		}
	}
	return held, all
}

// causeOf explains a failed check by the state of a unit and its parts.
func causeOf(units []systemd.Unit) monitor.Answer {
	switch {
	case slices.ContainsFunc(units, systemd.Unit.Commanded):
		return monitor.InRestart
	case slices.ContainsFunc(units, func(u systemd.Unit) bool { return u.Active == "failed" && !u.Job }):
		return monitor.Crashed
	}
	return monitor.Bad
}

// Vanished reports whether systemd or the status of the script shows that no process of the resource is left.
func (p *Prober) Vanished(ctx context.Context, q Question) bool {
	how, err := p.runner.Question(ctx, q.Resource)
	if err != nil {
		return false
	}
	if how.Unit == "" {
		q.Check = monitor.Check{Kind: monitor.Status}
		return p.Ask(ctx, q).stopped
	}
	ctx, cancel := context.WithTimeout(ctx, systemdLag)
	defer cancel()
	_, _, units, err := p.runner.InspectUnit(ctx, how.Unit)
	return err == nil && !slices.ContainsFunc(units, func(u systemd.Unit) bool { return !u.Empty() })
}

// Explain returns the answer of a result, with Crashed, StalePID or InRestart for Bad if that is known to be the cause.
func (p *Prober) Explain(ctx context.Context, q Question, r Result) monitor.Answer {
	switch {
	case r.Answer != monitor.Bad:
		return r.Answer
	case r.cause != monitor.Good:
		return r.cause
	}
	ctx, cancel := context.WithTimeout(ctx, systemdLag)
	defer cancel()
	how, err := p.runner.Question(ctx, q.Resource)
	if err != nil || how.Unit == "" {
		return monitor.Bad
	}
	_, _, units, _ := p.runner.InspectUnit(ctx, how.Unit) // After an error there are none.
	return causeOf(units)
}
