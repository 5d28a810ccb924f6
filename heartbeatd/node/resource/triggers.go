package resource

import (
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/catalog/services"
	"example.org/classicha.git/heartbeatd/node/freezer"
	"example.org/classicha.git/heartbeatd/node/resource/systemd"
	"example.org/classicha.git/internal/pace"
)

// A trigger is a timer, socket or path unit, and its job is the service that it starts. A job need not run, and its failure is
// no failure of the resource. But systemd does not stop it with its trigger, so it would outlast the group and run on two nodes.

func isTrigger(u systemd.Unit) bool { return services.IsTrigger(u.ID) }

// jobsOf asks systemd only if one of the units has a job.
func (r *Runner) jobsOf(ctx context.Context, units []systemd.Unit) (jobs []systemd.Unit, err error) {
	var names []string
	for _, u := range units {
		names = append(names, u.Triggers...)
	}
	triggered, err := r.showMany(ctx, names)
	for _, u := range triggered {
		// A daemon that a target only wants may serve others too.
		isTarget := path.Ext(u.ID) == ".target"
		started, err := r.showMany(ctx, slices.DeleteFunc(u.Starts(), func(name string) bool {
			return path.Ext(name) != ".service" || !isTarget && !slices.Contains(u.ConsistsOf, name)
		}))
		if err != nil {
			return nil, err
		}
		if !isTarget {
			jobs = append(jobs, u)
		}
		for _, s := range started {
			if slices.Contains(u.ConsistsOf, s.ID) || s.Type == "oneshot" && s.NeedsProcess() {
				jobs = append(jobs, s)
			}
		}
	}
	return jobs, err
}

// showMany asks in batches: with Accept=yes, each connection has a unit, and an answer has a limited size.
func (r *Runner) showMany(ctx context.Context, names []string) (units []systemd.Unit, err error) {
	for some := range slices.Chunk(names, 20) {
		list, err := r.showAll(ctx, some...)
		if err != nil {
			return nil, err
		}
		units = append(units, list...)
	}
	return units, nil
}

// activeJobs returns those of a resource's unit and of its parts. The unit must have been looked at before.
func (r *Runner) activeJobs(ctx context.Context, unit string) ([]systemd.Unit, error) {
	jobs, err := r.jobsOf(ctx, r.lastSeen(unit))
	return slices.DeleteFunc(jobs, systemd.Unit.Stopped), err
}

// stopJobs requests the stop of the jobs once their triggers have stopped, and reports whether it is worth waiting for.
func (r *Runner) stopJobs(ctx context.Context, unit string) (stopping bool) {
	jobs, _ := r.activeJobs(ctx, unit) // The caller's next question reports the error.
	for _, job := range jobs {
		if job.Active == "failed" && !job.Job { // Its processes have survived the stop.
			return false
		}
	}
	for _, job := range jobs {
		if job.Active == "deactivating" && job.Job {
			continue
		}
		r.log(entityRM, "info", "stopping "+job.ID+", which "+unit+" triggers")
		if r.run(ctx, program{path: "systemctl", args: []string{"stop", "--no-block", "--", job.ID}, env: r.env(r.o.HaDir, nil), limit: r.o.StatusTimeout}).Exit == notAllowed {
			_, _ = r.systemctl(ctx, "kill", "--", job.ID)
			pace.Sleep(ctx, time.Second)
		}
	}
	return slices.ContainsFunc(r.lastSeen(unit), isTrigger)
}

// notAllowed is the exit code of systemctl for a unit with RefuseManualStop=yes.
const notAllowed = 4

// jobObstacle finds a job without which systemd refuses to start the trigger.
func (r *Runner) jobObstacle(ctx context.Context, u systemd.Unit) string {
	jobs, _ := r.jobsOf(ctx, []systemd.Unit{u})
	for _, job := range jobs {
		if job.Load != "loaded" {
			return fmt.Sprintf("%s needs %s, which is %s (install or unmask it there)", u.ID, job.ID, strings.Replace(job.Load, "not-found", "missing", 1))
		}
	}
	return ""
}

// pauseTriggers stops the triggers of the units of a group, and returns them and the cgroups of their jobs. It handles all
// together, because a few calls of systemctl for each would use up the time of the pause.
func (r *Runner) pauseTriggers(ctx context.Context, names []string) (stopped []string, cgroups []freezer.Target, err error) {
	names = slices.DeleteFunc(slices.Clone(names), func(name string) bool { return !slices.ContainsFunc(r.lastSeen(name), isTrigger) })
	if len(names) == 0 {
		return nil, nil, nil
	}
	exited := map[string]bool{}
	var units []systemd.Unit
	for round := range 8 { // A job may begin or end at any step.
		pace.Sleep(ctx, time.Duration(round/2)*20*time.Millisecond)
		if units == nil || slices.ContainsFunc(units, canFire) {
			if units, err = r.withParts(ctx, names); err != nil {
				units = nil
				continue
			}
		}
		if armed := armedTriggers(units); len(armed) > 0 {
			stopped, err = append(stopped, armed...), fmt.Errorf("%s has not stopped", armed[0])
			_, _ = r.systemctl(ctx, append([]string{"stop", "--job-mode=ignore-dependencies", "--"}, armed...)...)
		} else {
			cgroups, err = r.jobCgroups(ctx, units, exited)
		}
		if err == nil {
			break
		}
	}
	return stopped, cgroups, err
}

func (r *Runner) withParts(ctx context.Context, names []string) ([]systemd.Unit, error) {
	units, err := r.showMany(ctx, names)
	if err != nil {
		return nil, err
	}
	parts, err := r.partsOf(ctx, units...)
	return append(parts, units...), err
}

func canFire(u systemd.Unit) bool { return isTrigger(u) && !u.Stopped() }

// armedTriggers could start a job. A socket whose service runs cannot, and that service would lose it in a stop.
func armedTriggers(units []systemd.Unit) []string {
	return unitIDs(slices.DeleteFunc(slices.Clone(units), func(u systemd.Unit) bool {
		return !canFire(u) || strings.HasSuffix(u.ID, ".socket") && u.Sub == "running"
	}))
}

// jobCgroups fails if a job cannot be frozen, and ends that job so that the next call can succeed. exited collects the
// jobs that were active without a process. Their stop must end, because what they have started may run outside their cgroup.
func (r *Runner) jobCgroups(ctx context.Context, units []systemd.Unit, exited map[string]bool) ([]freezer.Target, error) {
	jobs, err := r.jobsOf(ctx, units)
	if jobs = slices.DeleteFunc(jobs, systemd.Unit.Stopped); err != nil || len(jobs) == 0 {
		return nil, err
	}
	var toStop []string
	var obstacles error
	for _, job := range jobs {
		alone, err := r.withProcesses([]systemd.Unit{job}, systemd.Unit.Stopped)
		if exited[job.ID] {
			err = fmt.Errorf("%s has not stopped", job.ID)
		} else if err != nil { // It waits for its turn or for a restart, or has exited.
			exited[job.ID] = job.Sub == "exited"
			r.log(entityRM, "WARN", "stopping "+job.ID+", because it cannot be frozen")
			toStop = append(toStop, job.ID)
		} else if _, err = r.cgroupsOf(ctx, alone, nil); errors.Is(err, freezer.ErrEscaped) {
			r.log(entityRM, "WARN", "killing "+job.ID+": "+err.Error())
			cgroup, _ := r.host.Cgroup(job.Cgroup)
			freezer.KillTree(append(cgroup.Processes(), job.MainPID))
		}
		obstacles = errors.Join(obstacles, err)
	}
	if len(toStop) > 0 {
		_, _ = r.systemctl(ctx, append([]string{"stop", "--no-block", "--job-mode=ignore-dependencies", "--"}, toStop...)...)
	}
	if obstacles != nil {
		return nil, obstacles
	}
	return r.cgroupsOf(ctx, jobs, nil)
}
