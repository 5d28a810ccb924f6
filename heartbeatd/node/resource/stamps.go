package resource

import (
	"context"
	"crypto/sha256"
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/catalog"
	"example.org/classicha.git/heartbeatd/catalog/services"
	"example.org/classicha.git/heartbeatd/node/resource/systemd"
)

// A timer with Persistent=true runs its job at its start if this node has missed a due time, although the peer may have run
// it. So the time of the last run is copied from the group's file system before the start, and to it after each run. A
// transient path unit does the latter, so that it goes on while the daemon reloads or is stopped in maintenance mode.
// No failure here fails a start or a stop.

const stampLimit = 3 * time.Second

// stampDir returns the mount point of the first file system before a resource that moves with the group, or "".
func stampDir(g Group, res Resource) string {
	for _, r := range g.Resources[:max(slices.IndexFunc(g.Resources, func(r Resource) bool { return r.Word == res.Word }), 0)] {
		if s := r.Spec(); s.Kind == catalog.Mount && path.IsAbs(s.FS.Dir) && !s.FS.InMemory() && !s.FS.IsBind() {
			return RealPath(path.Clean(s.FS.Dir))
		}
	}
	return ""
}

// persistentTimers returns those that a resource consists of.
func (r *Runner) persistentTimers(ctx context.Context, res Resource) []systemd.Unit {
	if ext := path.Ext(res.Script); ext != ".timer" && ext != ".target" {
		return nil
	}
	t, err := r.locate(ctx, res, r.o.HaDir)
	if err != nil || t.unit == "" {
		return nil
	}
	unit, parts, _ := r.look(ctx, t.unit) // If systemd does not answer, the start or the stop reports that.
	return slices.DeleteFunc(append(parts, unit), func(u systemd.Unit) bool { return !u.Persistent })
}

// stampUnit names the path unit and its service. A timer's own name may be that of an instance, or too long.
func stampUnit(timer string) string {
	return fmt.Sprintf("hb-stamp-%.6x", sha256.Sum256([]byte(timer)))
}

// followStamps is called before a resource starts.
func (r *Runner) followStamps(ctx context.Context, g Group, res Resource) {
	dir := stampDir(g, res)
	for _, u := range r.persistentTimers(ctx, res) {
		timer := u.ID
		if !u.NeedsLastRun() {
			r.endStampUnit(ctx, timer) // It would copy the group's stamp back.
			r.runForStamp(ctx, timer, "rm", "-f", "--", services.LocalStamp(timer))
			continue
		}
		if dir == "" {
			continue
		}
		r.endStampUnit(ctx, timer)
		r.runForStamp(ctx, timer, services.Helper, "stamp", timer, dir)
		r.runForStamp(ctx, timer, "systemd-run", "--quiet", "--collect", "--unit="+stampUnit(timer), "--description=Keep the last run of "+timer+" with its group",
			"--path-property=PathChanged="+services.LocalStamp(timer), "--path-property=DefaultDependencies=no",
			"--property=DefaultDependencies=no", "--property=StartLimitIntervalSec=0", "--service-type=oneshot",
			"--", services.Helper, "stamp", timer, strings.ReplaceAll(dir, "$", "$$"))
	}
}

// saveStamps is called when a resource has stopped.
func (r *Runner) saveStamps(ctx context.Context, g Group, res Resource) {
	for _, u := range r.persistentTimers(ctx, res) {
		r.endStampUnit(ctx, u.ID)
		if dir := stampDir(g, res); dir != "" && u.NeedsLastRun() {
			r.runForStamp(ctx, u.ID, services.Helper, "stamp", u.ID, dir)
		}
	}
}

func (r *Runner) endStampUnit(ctx context.Context, timer string) {
	ctx, cancel := context.WithTimeout(ctx, stampLimit)
	defer cancel()
	_, _ = r.systemctl(ctx, "stop", "--", stampUnit(timer)+".path", stampUnit(timer)+".service") // They need not exist.
}

func (r *Runner) runForStamp(ctx context.Context, timer, name string, args ...string) {
	if res := r.run(ctx, program{path: name, args: args, env: r.env(r.o.HaDir, nil), limit: stampLimit}); !res.OK() {
		why := Cause(res.Output)
		if res.Err != nil {
			why = res.Err.Error()
		}
		r.log(entityRM, "WARN", fmt.Sprintf("the record of the last run of %s cannot be updated, so its job may be repeated or missed after a switchover: %s", timer, why))
	}
}
