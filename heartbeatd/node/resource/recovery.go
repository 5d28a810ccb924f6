package resource

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"example.org/classicha.git/heartbeatd/catalog/services"
	"example.org/classicha.git/heartbeatd/node/resource/systemd"
	"example.org/classicha.git/internal/pace"
)

// This file counts the start timeouts of a database from the last progress of its crash recovery. A recovery that is
// killed begins again on the next node, and would be killed there too.

const (
	recoveryPoll = 500 * time.Millisecond
	// noTimeoutFile is a drop-in. Its name sorts after override.conf.
	noTimeoutFile = "zz-heartbeat-recovery.conf"
	// emptyPolls is the number of consecutive polls without a process after which a start has failed.
	emptyPolls = 4
)

// errNoProcess ends a start in which systemd waits for the PID file of a server that has died. A database's unit often has
// no start timeout.
var errNoProcess = errors.New("all processes of the service have ended during its start")

// databaseOf returns the row of a resource that has a crash recovery, or nil.
func databaseOf(res Resource) *services.Service {
	s := res.Spec()
	if row := services.Find(cmp.Or(s.StockUnit, s.Name)); row != nil && row.Recovery.Workers != "" {
		return row
	}
	return nil
}

// lastSeen returns a unit and its parts as look has last found them.
func (r *Runner) lastSeen(unit string) []systemd.Unit {
	last, _ := r.lastLook.Load(unit)
	units, _ := last.([]systemd.Unit)
	return units
}

func unitIDs(units []systemd.Unit) (ids []string) {
	for _, u := range units {
		ids = append(ids, u.ID)
	}
	return ids
}

// Recovery returns the state of the crash recovery of a started resource, and how long that may go without progress.
func (r *Runner) Recovery(ctx context.Context, res Resource) (RecoverySample, time.Duration) {
	row := databaseOf(res)
	if row == nil {
		return RecoverySample{}, 0
	}
	t, _ := r.locate(ctx, res, r.o.HaDir) // After an error there is no unit.
	return sampleRecovery(row, r.lastSeen(t.unit)), r.o.StartTimeout
}

func sampleRecovery(row *services.Service, units []systemd.Unit) RecoverySample {
	return SampleRecovery(row, unitIDs(units), slices.ContainsFunc(units, isStarting))
}

func isStarting(u systemd.Unit) bool { return u.Sub == "start" }

// withoutProcess names the units that should have a process and have none. One running instance must not hide a dead one.
func withoutProcess(units []systemd.Unit, hasProcess func(units []string) bool) []string {
	return unitIDs(slices.DeleteFunc(slices.Clone(units), func(u systemd.Unit) bool { return u.Type == "oneshot" || hasProcess([]string{u.ID}) }))
}

// startDatabase is carryOut for the start of a service that may have to recover.
func (r *Runner) startDatabase(ctx context.Context, t target, p program) Result {
	starting, end := context.WithCancelCause(ctx)
	var watcher sync.WaitGroup
	watcher.Go(func() { r.watchStart(starting, t, end) })
	p.limit, p.watched = 0, true
	res := r.carryOut(starting, t, "start", p)
	if !res.OK() && t.unit == "" && r.outlastsScript(starting, t, p.env) {
		res.Exit, res.Err = 0, nil
	}
	end(nil)
	watcher.Wait()
	switch cause := context.Cause(starting); {
	case errors.Is(cause, errTimeLimit):
		res.TimedOut = true
		return res.fail(exitTimedOut, cause)
	case errors.Is(cause, errNoProcess):
		return res.fail(1, cause)
	}
	return res
}

// outlastsScript waits for a recovery that the start script has given up on, as pg_ctl does after a minute. It reports
// whether the service then runs.
func (r *Runner) outlastsScript(ctx context.Context, t target, env []string) bool {
	waited := false
	for len(sampleRecovery(t.database, nil).IO) > 0 && pace.Sleep(ctx, recoveryPoll) {
		waited = true
	}
	if !waited {
		return false
	}
	st, _, err := r.status(ctx, t, env)
	return err == nil && st == up
}

// watchStart calls end when a start has made no progress for the start timeout. If a recovery has used half of the timeout
// of a unit, watchStart takes that timeout over from systemd.
func (r *Runner) watchStart(ctx context.Context, t target, end context.CancelCauseFunc) {
	begin, limit, always := time.Now(), r.o.StartTimeout, context.WithoutCancel(ctx)
	watch := RecoveryWatch{Progress: begin}
	var lifted []string
	empty := 0
	for pace.Sleep(ctx, min(recoveryPoll, limit/4)) {
		vanished := withoutProcess(r.lastSeen(t.unit), HasProcess)
		// The I/O of a server that is ready must not excuse a hung ExecStartPost.
		if len(vanished) > 0 || t.unit != "" && t.database.Recovery.Sign == "" {
			_, _, _ = r.look(ctx, t.unit)
		}
		units := r.lastSeen(t.unit)
		if empty++; !slices.ContainsFunc(units, func(u systemd.Unit) bool { return isStarting(u) && slices.Contains(vanished, u.ID) }) {
			empty = 0
		}
		recovers := watch.Add(time.Now(), sampleRecovery(t.database, units))
		for _, u := range units {
			if recovers && u.StartTimeout > 0 && time.Since(begin) > u.StartTimeout/2 && !slices.Contains(lifted, u.ID) {
				lifted, limit = append(lifted, u.ID), min(limit, u.StartTimeout)
				r.liftTimeout(always, u.ID)
			}
		}
		switch {
		case empty >= emptyPolls:
			end(errNoProcess)
		case !watch.Stalled(limit):
		case !recovers:
			end(fmt.Errorf("%w (%s)", errTimeLimit, limit))
		default:
			end(fmt.Errorf("%w: the crash recovery has made no progress for %s", errTimeLimit, limit))
			if len(units) > 0 { // The stop of a hung database could take an hour.
				_, _ = r.systemctl(always, append([]string{"kill", "--signal=KILL", "--"}, unitIDs(units)...)...)
			}
		}
	}
	for _, unit := range lifted {
		_ = os.Remove(filepath.Join(r.o.SystemdDir, unit+".d", noTimeoutFile)) // It also ends with the next boot.
		r.reload(always)
	}
}

// liftTimeout turns off the timeout of a start in progress. systemd sets its timers anew at a reload.
func (r *Runner) liftTimeout(ctx context.Context, unit string) {
	dir := filepath.Join(r.o.SystemdDir, unit+".d")
	err := os.MkdirAll(dir, 0o755) //nolint:gosec // Unit files are public.
	if err == nil {
		err = os.WriteFile(filepath.Join(dir, noTimeoutFile), []byte("[Service]\nTimeoutStartSec=infinity\n"), 0o644) //nolint:gosec // Unit files are public.
	}
	if err != nil {
		r.log(entityRM, "WARN", fmt.Sprintf("systemd may kill the crash recovery of %s: %v", unit, err))
		return
	}
	r.log(entityRM, "info", unit+" is in crash recovery: its start timeout now counts from the last progress")
	r.reload(ctx)
}
