package resource

import (
	"context"
	"fmt"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/config/check"
	"example.org/classicha.git/heartbeatd/node/resource/systemd"
)

// UnitProblems finds the settings of systemd that are in the way of a group: units that are
// masked, that others start too, or that may not write to the file systems which are mounted
// for them. Where systemd does not run, or does not answer, there are none.
func (r *Runner) UnitProblems(ctx context.Context, g Group) []check.UnitProblem {
	if !r.booted() {
		return nil
	}
	var out []check.UnitProblem
	var mounts, binds, own []string
	for i, res := range g.Resources {
		if dir := res.Spec().FS.Dir; dir != "" {
			mounts = append(mounts, dir)
			if res.Spec().FS.IsBind() {
				binds = append(binds, dir)
			}
		}
		t, err := r.locate(ctx, res, r.o.HaDir)
		if err != nil || t.unit == "" {
			continue
		}
		own = append(own, t.unit)
		u, err := r.show(ctx, t.unit)
		if err != nil {
			return out
		}
		add := func(remedy, format string, args ...any) {
			out = append(out, check.UnitProblem{Resource: i, Text: t.unit + fmt.Sprintf(format, args...), Remedy: remedy})
		}
		if t.masked || u.Load == "masked" {
			add("systemctl unmask "+t.unit, " is masked, so it cannot be started")
			continue
		}
		by, also := r.starters(ctx, u, own)
		if by != "" && u.FileState != "disabled" {
			remedy := "systemctl disable " + u.ID
			if u.FileState != "enabled" && path.Base(path.Dir(u.Source)) != "init.d" {
				link := "/etc/systemd/system/" + by + ".wants/"
				remedy = "mkdir -p " + link + " && ln -s /dev/null " + link + u.ID
			}
			add(remedy, " is also started at boot, even on the standby")
		}
		for _, s := range also {
			disable := "systemctl disable --now "
			if u.Running() { // This may be the active node, and the stop of a socket or an umbrella unit stops the service.
				disable = "systemctl disable "
			}
			add(disable+s, " is also started by %s, even on the standby", s)
		}
		if slices.ContainsFunc(res.Spec().StockData, func(dir string) bool {
			setting, _ := u.Forbids(dir, RealPath)
			return setting == "" && slices.Contains(binds, dir)
		}) {
			continue // It has its own directory on a mirror that it shares with other services.
		}
		for _, dir := range mounts {
			if setting, allow := u.Forbids(dir, RealPath); setting != "" {
				add(fmt.Sprintf("systemctl edit %s, and add the two lines [Service] and %s", t.unit, allow), " may not write to %s: it has %s", dir, setting)
			}
		}
	}
	return out
}

// starters are those that start a unit by themselves: the target that does so at boot, whether
// somebody has enabled the unit or it came with such a link, and the services and sockets that
// do when they are started or asked for it. Those that are resources before it are meant to.
func (r *Runner) starters(ctx context.Context, u systemd.Unit, own []string) (boot string, also []string) {
	var ask []string
	for _, name := range slices.Concat(u.WantedBy, u.RequiredBy, u.TriggeredBy) {
		if !slices.Contains(own, name) {
			ask = append(ask, name)
		}
	}
	if len(ask) == 0 {
		return "", nil
	}
	list, _ := r.showAll(ctx, ask...)
	for _, s := range list {
		switch {
		case strings.HasSuffix(s.ID, ".target"):
			if boot == "" && (s.Running() || s.Job) { // reached, or about to be
				boot = s.ID
			}
		case s.FileState == "enabled":
			also = append(also, s.ID)
		}
	}
	return boot, also
}

// RealPath is a name with its links resolved, or as it is if that fails.
func RealPath(name string) string {
	if real, err := filepath.EvalSymlinks(name); err == nil {
		return real
	}
	return name
}
