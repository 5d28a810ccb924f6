package resource

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/catalog"
	"example.org/classicha.git/heartbeatd/catalog/services"
	"example.org/classicha.git/heartbeatd/node/resource/systemd"
	"example.org/classicha.git/internal/proc"
)

// PrepareStop lets the running services of a group do the slow part of their stop while they still serve. It returns at
// once when ctx ends. A failure only makes the stop slower.
func (r *Runner) PrepareStop(ctx context.Context, g Group) {
	for _, res := range g.Resources {
		row := databaseOf(res)
		if row == nil || row.BeforeSwitchover == "" {
			continue
		}
		for _, name := range r.instancesOf(ctx, res) {
			r.prepare(ctx, name, strings.Fields(row.BeforeSwitchoverOf(name)))
		}
	}
	for _, res := range g.Resources {
		if spec := res.Spec(); spec.Kind == catalog.Mount && ctx.Err() == nil { // Otherwise the unmount writes the page cache.
			r.prepare(ctx, spec.FS.Dir, []string{"sync", "-f", spec.FS.Dir})
		}
	}
}

// prepare uses a child process, because a flush can hang.
func (r *Runner) prepare(ctx context.Context, name string, words []string) {
	begin := time.Now()
	end := proc.Run(ctx, proc.Command{Path: words[0], Args: words[1:], Dir: "/", Start: r.o.Start,
		MaxOutput: statusMax, KillLeftovers: true, AbandonAfter: 100 * time.Millisecond})
	if err := end.Failure(); err != nil {
		r.log(entityRM, "WARN", strings.Join(append([]string{name + " is stopped without preparation", err.Error()}, Lines(end.Stderr, 1)...), ": "))
	} else {
		r.log(entityRM, "info", fmt.Sprintf("%s has prepared for the switchover in %.1f s", name, time.Since(begin).Seconds()))
	}
}

// instancesOf returns the running units that do the work of a resource, or its name if it has no unit.
func (r *Runner) instancesOf(ctx context.Context, res Resource) []string {
	t, err := r.locate(ctx, res, r.o.HaDir)
	if err != nil || t.unit == "" {
		return []string{res.Spec().Name}
	}
	unit, parts, _ := r.look(ctx, t.unit) // If systemd does not answer, the stop reports that.
	return unitIDs(slices.DeleteFunc(append(parts, unit), func(u systemd.Unit) bool { return u.Sub != "running" || services.Find(u.ID) == nil }))
}
