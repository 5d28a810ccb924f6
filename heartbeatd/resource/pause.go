package resource

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"example.org/classicha.git/heartbeatd/internal/catalog"
)

// cgroupRoots are the places of the cgroup v2 hierarchy.
var cgroupRoots = []string{"/sys/fs/cgroup", "/sys/fs/cgroup/unified"}

// PauseGroup makes a group whose mirror is suspended harmless without stopping it: it freezes the group's systemd
// services and removes its virtual IPs. It changes nothing if the group has another kind of resource. The caller must
// call resume even after an error.
func (r *Runner) PauseGroup(ctx context.Context, g Group, o GroupOptions) (resume func() error, err error) {
	var undo []func() error
	resume = func() (err error) {
		for _, f := range undo {
			err = errors.Join(err, f())
		}
		return err
	}
	var freezers []string
	for _, res := range g.Resources {
		files, err := r.freezersOf(ctx, res)
		if err != nil {
			return resume, fmt.Errorf("%s: %w", res.Word, err)
		}
		freezers = append(freezers, files...)
	}
	// systemctl freeze would wait for processes that are blocked on the mirror. They freeze when their system call returns.
	for _, file := range freezers {
		if err := os.WriteFile(file, []byte("1"), 0); err != nil {
			return resume, err
		}
		undo = append(undo, func() error { return os.WriteFile(file, []byte("0"), 0) })
	}
	for _, res := range g.Resources {
		if _, _, ok := Address(res); !ok {
			continue
		}
		undo = append(undo, func() error { return r.StartAgain(ctx, res, o) })
		if run := r.ensureAddressGone(res, r.stopAgain(ctx, res, r.env(r.o.HaDir, o.Env))); !run.OK() {
			return resume, fmt.Errorf("the stop of %s has failed", res.Word)
		}
	}
	return resume, nil
}

// freezersOf returns the cgroup.freeze files that halt all activity of a resource.
func (r *Runner) freezersOf(ctx context.Context, res Resource) (files []string, err error) {
	if s := res.Spec(); s.VIP.IP.IsValid() || catalog.IsDRBDDevice(s.FS.Device) || s.Kind == catalog.Mirror && !s.Has(catalog.Stacked) {
		return nil, nil
	}
	t, err := r.locate(ctx, res, r.o.HaDir)
	if err != nil || t.unit == "" {
		return nil, errors.New("only a systemd service can be frozen")
	}
	unit, parts, err := r.look(ctx, t.unit)
	if err != nil {
		return nil, err
	}
	for _, u := range append(parts, unit) {
		if len(u.Parts()) > 0 && u.Sub != "running" || u.Stopped() {
			continue
		}
		if u.Sub != "running" {
			return nil, fmt.Errorf("%s has no process that could be frozen", u.ID)
		}
		file, err := r.freezerOf(ctx, u.ID)
		if err != nil {
			return nil, err
		}
		files = append(files, file)
	}
	return files, nil
}

func (r *Runner) freezerOf(ctx context.Context, unit string) (string, error) {
	out, err := r.systemctl(ctx, "show", "-p", "ControlGroup", "--value", "--", unit)
	if err != nil {
		return "", err
	}
	cgroup := strings.TrimSpace(out)
	for _, root := range cgroupRoots {
		file := filepath.Join(root, cgroup, "cgroup.freeze")
		if _, err := os.Stat(file); err == nil && strings.HasSuffix(cgroup, unit) {
			return file, nil
		}
	}
	return "", fmt.Errorf("%s has no cgroup v2 freezer", unit)
}
