package resource

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/internal/freezer"
	"example.org/classicha.git/heartbeatd/internal/services"
	"example.org/classicha.git/heartbeatd/resource/systemd"
)

// A trigger is a timer, socket or path unit, and its job is the service that it starts. A job need not run, and its failure is
// no failure of the resource. But systemd does not stop it with its trigger, so it would outlast the group and run on two nodes.

func isTrigger(u systemd.Unit) bool { return services.IsTrigger(u.ID) }

// jobsOf asks systemd only if one of the units has a job.
func (r *Runner) jobsOf(ctx context.Context, units []systemd.Unit) ([]systemd.Unit, error) {
	var names []string
	for _, u := range units {
		names = append(names, u.Triggers...)
	}
	var jobs []systemd.Unit
	for some := range slices.Chunk(names, 20) { // With Accept=yes, each connection has one, and an answer has a limited size.
		list, err := r.showAll(ctx, some...)
		if err != nil {
			return nil, err
		}
		jobs = append(jobs, list...)
	}
	return jobs, nil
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
	if names := unitIDs(slices.DeleteFunc(jobs, func(job systemd.Unit) bool { return job.Active == "deactivating" && job.Job })); len(names) > 0 {
		r.log(entityRM, "info", "stopping "+strings.Join(names, ", ")+", which "+unit+" triggers")
		return r.run(ctx, program{path: "systemctl", args: append([]string{"stop", "--no-block", "--"}, names...), env: r.env(r.o.HaDir, nil), limit: r.o.StatusTimeout}).Exit != notAllowed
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

// pauseTriggers stops the triggers of a resource's unit, and returns them and the cgroups of their jobs.
func (r *Runner) pauseTriggers(ctx context.Context, unit string) (stopped []string, cgroups []freezer.Target, err error) {
	if !slices.ContainsFunc(r.lastSeen(unit), isTrigger) {
		return nil, nil, nil
	}
	for range 4 { // A job may begin or end at any step.
		var armed []string
		if armed, err = r.armedTriggers(ctx, unit); len(armed) > 0 {
			stopped, err = append(stopped, armed...), fmt.Errorf("%s has not stopped", armed[0])
			_, _ = r.systemctl(ctx, append([]string{"stop", "--job-mode=ignore-dependencies", "--"}, armed...)...)
		} else if err == nil {
			cgroups, err = r.jobCgroups(ctx, unit)
		}
		if err == nil {
			break
		}
	}
	return stopped, cgroups, err
}

// armedTriggers could start a job. A socket whose service runs cannot, and that service would lose it in a stop.
func (r *Runner) armedTriggers(ctx context.Context, unit string) ([]string, error) {
	u, parts, err := r.look(ctx, unit)
	return unitIDs(slices.DeleteFunc(append(parts, u), func(u systemd.Unit) bool {
		return !isTrigger(u) || u.Stopped() || strings.HasSuffix(u.ID, ".socket") && u.Sub == "running"
	})), err
}

func (r *Runner) jobCgroups(ctx context.Context, unit string) ([]freezer.Target, error) {
	jobs, err := r.activeJobs(ctx, unit)
	if err == nil {
		jobs, err = r.withProcesses(jobs, systemd.Unit.Stopped)
	}
	if err != nil || len(jobs) == 0 {
		return nil, err
	}
	return r.cgroupsOf(ctx, jobs, nil)
}
