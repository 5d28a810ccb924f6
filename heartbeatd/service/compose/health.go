package compose

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/node/resource"
)

// fault says why a project is not healthy.
type fault struct {
	reason  string
	pending bool       // it may pass by itself
	retry   *container // a start may start this container again
}

func (f fault) Error() string { return f.reason }

// faults compares the containers with the expected services. The faults that will not pass come first.
func faults(services []service, containers []container) (list []fault) {
	for _, c := range containers {
		if c.restarts() {
			list = append(list, fault{reason: fmt.Sprintf("container %s has the restart policy %s, so %s could start it on a standby",
				c.Name, c.HostConfig.RestartPolicy.Name, c.engine)})
		}
	}
	for _, s := range services {
		replicas := s.replicas(containers)
		if len(replicas) < s.Replicas {
			list = append(list, s.shortOf(replicas))
		}
		for _, c := range replicas {
			if f := s.judge(c); f.reason != "" {
				list = append(list, f)
			}
		}
	}
	pending := slices.DeleteFunc(slices.Clone(list), func(f fault) bool { return !f.pending })
	return append(slices.DeleteFunc(list, func(f fault) bool { return f.pending }), pending...)
}

// replicas leaves out containers that were made by hand, for example by "compose run".
func (s service) replicas(containers []container) []container {
	return slices.DeleteFunc(slices.Clone(containers), func(c container) bool { return !c.managed() || c.service() != s.Name })
}

func (s service) shortOf(replicas []container) fault {
	return fault{reason: fmt.Sprintf("service %s has %d of %d containers", s.Name, len(replicas), s.Replicas)}
}

// judge returns the fault of one container, which has no reason if the container is as it should be.
func (s service) judge(c container) (f fault) {
	var state string
	switch {
	case c.exited() && s.OneShot && c.State.ExitCode == 0:
		return f
	case c.exited():
		state = fmt.Sprintf("has exited with code %d", c.State.ExitCode)
		if s.Retry {
			f.pending, f.retry = true, &c
		}
	case !c.live():
		state = "has not been started"
	case c.State.Status != "running":
		state = "is " + c.State.Status
	case c.lost: // During a start, the exit may be reported in a moment.
		state, f.pending = "has no process", true
	case s.OneShot:
		state, f.pending = "has not completed yet", true
	case c.health() == "healthy":
		return f
	case c.health() == "starting":
		state, f.pending = "has not passed its healthcheck yet", true
	default:
		state = "fails its healthcheck"
	}
	f.reason = fmt.Sprintf("container %s of service %s %s", c.Name, s.Name, state)
	return f
}

// verdict returns nil if the cluster has started the project and all its services are healthy.
func (a *agent) verdict(r *record, containers []container) error {
	if r == nil {
		return fmt.Errorf("containers of %s were started outside the cluster; remove them with %s", a.path, a.command("stop"))
	}
	var list []error
	for _, f := range faults(r.Services, containers) {
		list = append(list, f)
	}
	if len(list) == 0 && !r.Started {
		return errors.New("the start has not completed")
	}
	return firstOf(list)
}

const (
	healthDefault = 30 * time.Second // This is the engines' default for the interval and for the timeout of a healthcheck.
	healthMargin  = 30 * time.Second
)

// overdue reports a healthcheck whose last result is too old to count. The engine still calls the container healthy if
// the check hangs, which older versions of Podman allow, or if its systemd timer has stopped.
func overdue(containers []container, now time.Time) error {
	for _, c := range containers {
		check, log := c.Config.Healthcheck, slices.Concat(c.State.Healthcheck.Log, c.State.Health.Log)
		if !c.managed() || !c.live() || len(log) == 0 {
			continue
		}
		limit := cmp.Or(check.Interval, healthDefault) + cmp.Or(check.Timeout, healthDefault) + healthMargin
		if last, err := time.Parse(time.RFC3339, log[len(log)-1].End); err == nil && now.Sub(last) > limit {
			return fmt.Errorf("the health of container %s is unknown: its healthcheck has had no result for more than %s, and may hang", c.Name, limit)
		}
	}
	return nil
}

// status prints the state of the resource and returns the exit code. Callers search the standard output for "running"
// and "OK", so reasons, which contain names that the user has chosen, go to the standard error.
func (a *agent) status(ctx context.Context, recurring bool) int {
	r := a.readRecord()
	containers, err := a.find(ctx, r)
	live := slices.ContainsFunc(containers, container.live)
	if err != nil && !live {
		a.note("%s (%s)", resource.Undetermined, oneLine(err))
		return exitUnknown
	}
	reason := a.verdict(r, containers)
	text, code, result := resource.PartlyActive, exitUnknown, exitFailed
	switch {
	case reason == nil:
		text, code, result = "INFO:  Running OK", exitOK, exitOK
		if reason = errors.Join(overdue(containers, time.Now()), a.unsaved(r, containers)); reason != nil {
			result = exitDegraded
		}
	case !live:
		text, code, result = "INFO:  Resource is stopped", exitStopped, exitStopped
		if r == nil {
			reason = nil
		}
	}
	a.note("%s", text)
	prefix := ""
	if recurring {
		a.note("ocf-monitor-result:%d", result)
		prefix = "ocf-exit-reason:"
	}
	if reason != nil {
		_, _ = fmt.Fprintln(a.stderr, prefix+oneLine(reason))
	}
	return code
}
