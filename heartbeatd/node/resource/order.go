package resource

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"example.org/classicha.git/heartbeatd/node/resource/systemd"
)

// Order sees to it that at power-off systemd leaves the units of all groups to heartbeat, and
// those of no group any more to itself. It costs time only for units that it meets for the first
// time since the boot, so a daemon asks for it before it takes its first group.
func (r *Runner) Order(ctx context.Context, groups ...Group) {
	if r.own == "" {
		return
	}
	r.ordering.Lock()
	defer r.ordering.Unlock()
	units := r.units(ctx, groups)
	left := false
	for _, unit := range r.ordered() {
		if !slices.Contains(units, unit) {
			left = r.unorder(unit) || left
		}
	}
	if !r.order(ctx, units) && left {
		r.reload(ctx)
	}
}

// orderGroup does the same for what a group has had since then.
func (r *Runner) orderGroup(ctx context.Context, g Group) {
	if r.own != "" {
		r.ordering.Lock()
		defer r.ordering.Unlock()
		r.order(ctx, r.units(ctx, []Group{g}))
	}
}

// units are those that do the work of groups.
func (r *Runner) units(ctx context.Context, groups []Group) []string {
	var units []string
	for _, g := range groups {
		for _, res := range g.Resources {
			for _, engine := range enginesOf(res) {
				if t, err := r.locate(ctx, engine, r.o.HaDir); err == nil && t.unit != "" && !t.masked && !slices.Contains(units, t.unit) {
					units = append(units, t.unit)
				}
			}
		}
	}
	return units
}

// order writes the order of units that have none, and tells whether there were any.
func (r *Runner) order(ctx context.Context, units []string) bool {
	units = slices.DeleteFunc(slices.Clone(units), func(unit string) bool {
		_, err := os.Lstat(r.orderFile(unit))
		return err == nil || slices.Contains(r.unordered, unit)
	})
	if len(units) == 0 {
		return false
	}
	list, err := r.showAll(ctx, append([]string{r.own}, units...)...)
	if err != nil {
		r.log(entityRM, "WARN", err.Error())
		return false
	}
	later := r.startedAfter(ctx, list[0])
	var done []string
	for i, u := range list[1:] {
		if !systemd.Orderable(u, later) {
			r.unordered = append(r.unordered, units[i])
			r.log(entityRM, "WARN", units[i]+" is ordered after "+r.own+", or after a target that waits for it: at shutdown systemd stops the unit directly, instead of heartbeat stopping it in the group's order")
			continue
		}
		file := r.orderFile(units[i])
		err := os.MkdirAll(filepath.Dir(file), 0o755)
		if err == nil {
			err = os.WriteFile(file, []byte(systemd.Order(r.own)), 0o644)
		}
		if err != nil {
			r.log(entityRM, "WARN", "at shutdown systemd will not wait for heartbeat to stop "+units[i]+": "+err.Error())
			continue
		}
		done = append(done, units[i])
	}
	if len(done) > 0 {
		r.reload(ctx)
		r.log(entityRM, "info", "at shutdown systemd lets heartbeat stop these units: "+strings.Join(done, " "))
	}
	return len(done) > 0
}

// ordered are the units that have an order.
func (r *Runner) ordered() []string {
	units, _ := filepath.Glob(r.orderFile("*"))
	for i, file := range units {
		units[i] = strings.TrimSuffix(filepath.Base(filepath.Dir(file)), ".d")
	}
	return units
}

// unorder removes the order of a unit, and tells whether it had one.
func (r *Runner) unorder(unit string) bool {
	file := r.orderFile(unit)
	if os.Remove(file) != nil {
		return false
	}
	_ = os.Remove(filepath.Dir(file)) // if nothing else is in it
	return true
}

// startedAfter are the names of a unit and of all that wait for it, directly or not.
func (r *Runner) startedAfter(ctx context.Context, u systemd.Unit) []string {
	names := []string{u.ID}
	next := []systemd.Unit{u}
	for len(next) > 0 {
		var ask []string
		for _, n := range next {
			for _, name := range n.Before {
				// All end before a shutdown, and nothing that is started waits for it.
				if name != "shutdown.target" && !slices.Contains(names, name) {
					names, ask = append(names, name), append(ask, name)
				}
			}
		}
		if next = nil; len(ask) > 0 {
			next, _ = r.showAll(ctx, ask...)
		}
	}
	return names
}

func (r *Runner) orderFile(unit string) string {
	return filepath.Join(r.o.SystemdDir, unit+".d", systemd.OrderName)
}

// freeToStop prepares the stop of a unit, and tells whether it has stopped already. While our
// own service is being stopped, systemd would make the stop of a unit that is ordered before
// it wait for that, for ever: the order has done its work and goes.
func (r *Runner) freeToStop(ctx context.Context, t target) bool {
	st, text, err := r.unitState(ctx, t)
	already := err == nil && st == down && !strings.Contains(text, PartlyActive)
	if r.own == "" {
		return already
	}
	own, err := r.show(ctx, r.own)
	if err != nil || !own.Job {
		return already
	}
	r.ordering.Lock()
	defer r.ordering.Unlock()
	if r.unorder(t.unit) && !already {
		r.reload(ctx)
	}
	return already
}

// blockedAfter is how often an operation that has not ended is suspected of waiting for our own stop.
const blockedAfter = time.Second

// unblocking watches an operation on a unit until end is called. The stop of our own service may come at any
// moment of it, and waits for it; systemd lets no job of an ordered unit begin before that stop has ended, not even a start.
func (r *Runner) unblocking(ctx context.Context, unit string) (end func()) {
	if r.own == "" {
		return func() {}
	}
	over := make(chan struct{})
	var watcher sync.WaitGroup
	watcher.Go(func() {
		for {
			select {
			case <-over:
				return
			case <-time.After(blockedAfter):
				r.unblock(ctx, unit)
			}
		}
	})
	return func() {
		close(over)
		watcher.Wait()
	}
}

// unblock takes the order from a unit, and from those that wait to be started with it, if our own service is being stopped.
// Others that run keep theirs: at power-off systemd would stop them at once.
func (r *Runner) unblock(ctx context.Context, unit string) {
	if own, err := r.show(ctx, r.own); err != nil || !own.Job || own.Active != "deactivating" {
		return
	}
	r.ordering.Lock()
	defer r.ordering.Unlock()
	freed := r.unorder(unit)
	if others := r.ordered(); len(others) > 0 {
		list, _ := r.showAll(ctx, others...) // asked again at the next look
		for i, u := range list {
			if u.Job && !u.Running() {
				freed = r.unorder(others[i]) || freed
			}
		}
	}
	if freed {
		r.reload(ctx)
	}
}

// reload has systemd read its files again.
func (r *Runner) reload(ctx context.Context) {
	if _, err := r.systemctl(ctx, "daemon-reload"); err != nil {
		r.log(entityRM, "WARN", "systemctl daemon-reload: "+err.Error())
	}
}
