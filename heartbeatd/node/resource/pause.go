package resource

import (
	"context"
	"errors"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/catalog"
	"example.org/classicha.git/heartbeatd/node/freezer"
	"example.org/classicha.git/heartbeatd/node/resource/systemd"
)

// A pause has about a second, also on a busy host, so it normally starts no program. Only a trigger needs systemctl.

// pausePlan lists what a pause of a group acts on.
type pausePlan struct {
	virtualIPs              []Resource
	units, guests, projects []string
	mirrored                []string // These directories are on a mirror.
}

// planPause fails if the group has a kind of resource that would stay active.
func (r *Runner) planPause(ctx context.Context, g Group) (p pausePlan, err error) {
	for _, res := range g.Resources {
		s := res.Spec()
		hasSource := func(dir string) bool { return strings.HasPrefix(path.Clean(s.FS.Device)+"/", dir+"/") }
		switch {
		case s.VIP.IP.IsValid():
			p.virtualIPs = append(p.virtualIPs, res)
		case s.Kind == catalog.Stateless, s.Kind == catalog.Mirror && !s.Has(catalog.Stacked):
		case catalog.IsDRBDDevice(s.FS.Device), s.FS.IsBind() && slices.ContainsFunc(p.mirrored, hasSource):
			p.mirrored = append(p.mirrored, path.Clean(s.FS.Dir))
		case s.GuestDir() != "":
			p.guests = append(p.guests, path.Base(s.GuestDir()))
		case r.host.Cgroups == "", isCompose(res) && !r.host.Unified:
			return p, fmt.Errorf("%s: this host has no cgroup v2 freezer for it", res.Word)
		case isCompose(res):
			p.projects = append(p.projects, res.Args[0])
		default:
			t, err := r.locate(ctx, res, r.o.HaDir)
			if err != nil || t.unit == "" {
				return p, fmt.Errorf("%s: only systemd services, containers and guests can be frozen", res.Word)
			}
			p.units = append(p.units, t.unit)
		}
	}
	return p, nil
}

// CheckPause returns the reason why PauseGroup may fail on this host, or nil. The group need not run, but only a
// running service shows that a script has moved its processes to another cgroup.
func (r *Runner) CheckPause(ctx context.Context, g Group) error {
	p, err := r.planPause(ctx, g)
	if err != nil {
		return err
	}
	var units []systemd.Unit
	for _, name := range p.units {
		unit, parts, err := r.look(ctx, name)
		if err != nil {
			return err
		}
		units = append(append(units, parts...), unit)
	}
	jobs, err := r.jobsOf(ctx, units)
	if err != nil {
		return err
	}
	units = slices.DeleteFunc(append(units, jobs...), func(u systemd.Unit) bool { return isUmbrella(u) || isTrigger(u) })
	for _, u := range units {
		if err := r.checkPauseSettings(ctx, u); err != nil {
			return err
		}
	}
	running, err := r.withProcesses(units, func(u systemd.Unit) bool { return u.Sub != "running" })
	if err == nil {
		_, err = r.cgroupsOf(ctx, running, nil)
	}
	return err
}

// leavesCgroup matches the properties of a unit that open a login session or create a cgroup elsewhere.
var leavesCgroup = regexp.MustCompile(`(?m)^(PAMName=).|^ExecStart=.*(?:bin/|[ =;&])(su|sudo|runuser|lxc-start|lxc-execute|systemd-run|machinectl|cgexec) `)

func (r *Runner) checkPauseSettings(ctx context.Context, u systemd.Unit) error {
	if !u.NeedsProcess() {
		return fmt.Errorf("%s can be active without a process that could be frozen", u.ID)
	}
	properties, err := r.systemctl(ctx, "show", "--no-pager", "-p", "PAMName,ExecStart", "--", u.ID)
	if m := leavesCgroup.FindStringSubmatch(properties); m != nil {
		return fmt.Errorf("%s uses %s, which can move its processes out of its cgroup", u.ID, m[1]+m[2])
	}
	return err
}

// PauseGroup makes a group harmless without stopping it: it removes the virtual IPs, stops the triggers, and freezes the
// systemd services, containers and guests. It changes nothing if the group has another kind of resource. The caller must call resume even
// after an error.
func (r *Runner) PauseGroup(ctx context.Context, g Group, o GroupOptions) (resume func() error, err error) {
	p, err := r.planPause(ctx, g)
	if err != nil {
		return func() error { return nil }, err
	}
	scripted := slices.DeleteFunc(slices.Clone(p.virtualIPs), r.removeAddress)
	ledger := freezer.Ledger(r.o.FrozenDir)
	targets, err := r.freezerTargets(ctx, p)
	freeze := func(list []freezer.Target) {
		for _, t := range list {
			err = errors.Join(err, ledger.Freeze(t))
		}
	}
	freeze(targets)
	triggers, jobs, failure := r.pauseTriggers(ctx, p.units)
	targets, err = append(targets, jobs...), errors.Join(err, failure)
	freeze(jobs)
	release := r.host.Hold(ctx, targets, func(text string) { r.log(entityRM, "WARN", text) })
	for _, res := range scripted {
		if run := r.ensureAddressGone(res, r.stopAgain(ctx, res, r.env(r.o.HaDir, o.Env))); !run.OK() {
			err = errors.Join(err, fmt.Errorf("the stop of %s has failed", res.Word))
		}
	}
	return func() error {
		release()
		err := ledger.Thaw(targets)
		for _, res := range p.virtualIPs {
			err = errors.Join(err, r.StartAgain(ctx, res, o))
		}
		if len(triggers) > 0 {
			_, failure := r.systemctl(ctx, append([]string{"start", "--"}, triggers...)...)
			err = errors.Join(err, failure)
		}
		return err
	}, err
}

// removeAddress removes a virtual IP without its script. It reports false if it has not found the address, which the
// script may have put somewhere else.
func (r *Runner) removeAddress(res Resource) bool {
	if r.o.Addresses == nil {
		return false
	}
	v := res.Spec().VIP
	from, err := r.o.Addresses.Remove(v.IP, v.Interface)
	return err == nil && len(from) > 0
}
