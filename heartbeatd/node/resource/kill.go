package resource

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"example.org/classicha.git/heartbeatd/catalog"
	"example.org/classicha.git/internal/pace"
)

// KillVariable has the result of Options.KillAfter in milliseconds, for the stop of a guest that has failed a monitor.
const KillVariable = "HA_KILL_AFTER"

// stopOrKill runs one stop of a resource, and kills its units if that takes longer than Options.KillAfter allows.
// systemd still decides whether they have stopped.
func (r *Runner) stopOrKill(ctx context.Context, res Resource, t target, env []string) Result {
	var killers sync.WaitGroup
	defer killers.Wait() // A late kill must not hit the next start.
	stopping, stopped := context.WithCancel(ctx)
	defer stopped()
	after := func(limitOf func(Resource) time.Duration, kill func(limit time.Duration)) {
		if t.unit != "" && limitOf != nil {
			killers.Go(func() {
				if limit := limitOf(res); limit > 0 && pace.Sleep(stopping, limit) {
					kill(limit)
				}
			})
		}
	}
	after(r.o.KillAfter, func(limit time.Duration) {
		r.log(entityRM, "WARN", fmt.Sprintf("%s has not stopped within %v: killing it", t.unit, limit))
		r.killUnit(ctx, t.unit)
	})
	after(r.o.KillJobsAfter, func(time.Duration) {
		for again := true; again; again = pace.Sleep(stopping, killJobsAgain) {
			r.killJobs(ctx, t.unit)
		}
	})
	if res.Spec().Has(catalog.Guest) && r.o.KillAfter != nil {
		env = append(slices.Clip(env), fmt.Sprint(KillVariable, "=", r.o.KillAfter(res).Milliseconds()))
	}
	return r.doScript(ctx, t, "stop", env)
}

// killUnit kills a unit and those of its parts and jobs that are being stopped with it.
func (r *Runner) killUnit(ctx context.Context, unit string) {
	args := []string{"kill", "--signal=KILL", "--", unit}
	_, parts, _ := r.look(ctx, unit) // If systemd does not answer, the stop reports that.
	jobs, _ := r.activeJobs(ctx, unit)
	for _, p := range append(parts, jobs...) {
		if p.Active == "deactivating" {
			args = append(args, p.ID)
		}
	}
	_, _ = r.systemctl(ctx, args...)
}

// killJobsAgain is the time that each command of a job's stop gets, such as ExecStopPost.
const killJobsAgain = 500 * time.Millisecond

// killJobs kills the jobs of a unit in any state. One with RefuseManualStop=yes never begins to stop.
func (r *Runner) killJobs(ctx context.Context, unit string) {
	if jobs, _ := r.activeJobs(ctx, unit); len(jobs) > 0 {
		names := unitIDs(jobs)
		r.log(entityRM, "WARN", fmt.Sprintf("killing %s, which %s triggers, because the recovery of its group is waiting", strings.Join(names, ", "), unit))
		_, _ = r.systemctl(ctx, append([]string{"kill", "--signal=KILL", "--"}, names...)...)
	}
}
