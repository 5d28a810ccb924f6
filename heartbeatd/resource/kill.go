package resource

import (
	"context"
	"fmt"
	"slices"
	"sync"

	"example.org/classicha.git/heartbeatd/internal/catalog"
	"example.org/classicha.git/internal/pace"
)

// KillVariable has the result of Options.KillAfter in milliseconds, for the stop of a guest that has failed a monitor.
const KillVariable = "HA_KILL_AFTER"

// stopOrKill runs one stop of a resource, and kills its units if that takes longer than Options.KillAfter allows.
// systemd still decides whether they have stopped.
func (r *Runner) stopOrKill(ctx context.Context, res Resource, t target, env []string) Result {
	if t.unit != "" && r.o.KillAfter != nil {
		var killer sync.WaitGroup
		defer killer.Wait() // A late kill must not hit the next start.
		stopping, stopped := context.WithCancel(ctx)
		defer stopped()
		killer.Go(func() {
			if limit := r.o.KillAfter(res); limit > 0 && pace.Sleep(stopping, limit) {
				r.log(entityRM, "WARN", fmt.Sprintf("%s has not stopped within %v: killing it", t.unit, limit))
				r.killUnit(ctx, t.unit)
			}
		})
	}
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
