package resource

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"

	"example.org/classicha.git/heartbeatd/catalog"
	"example.org/classicha.git/heartbeatd/catalog/services"
	"example.org/classicha.git/heartbeatd/node/resource/systemd"
)

// ErrNotFound: no script and no unit has the name.
var ErrNotFound = errors.New("cannot locate resource script")

// target is what stands behind a resource: a script, a unit of systemd, or a script
// that leaves its work to a unit.
type target struct {
	shown  string   // path as log lines show it, perhaps with a double slash
	path   string   // program to run
	pre    []string // arguments before the operation
	unit   string   // the unit whose state is the resource's; empty: the script's own word counts
	script bool     // path is a script, not systemctl
	masked bool     // nothing can start the unit

	database *services.Service // It is nil unless the service has a crash recovery.
}

// Locate says what would be run for a resource: the path of a script, or
// "systemctl UNIT". The error wraps ErrNotFound.
func (r *Runner) Locate(res Resource) (string, error) {
	t, err := r.locate(context.Background(), res, r.o.HaDir)
	switch {
	case err != nil:
		return "", err
	case t.script:
		return t.path, nil
	case t.masked:
		return "", fmt.Errorf("%w: %w", ErrNotFound, maskedError(t.unit))
	}
	return "systemctl " + t.unit, nil
}

// Resolve returns the script that is run for a resource, and the unit that does its work. Either may be empty.
func (r *Runner) Resolve(res Resource) (script, unit string) {
	t, _ := r.locate(context.Background(), res, r.o.HaDir)
	if t.script {
		return t.path, t.unit
	}
	return "", t.unit
}

// locate looks into resource.d, then init.d (a regular file that may be executed,
// heartbeat-config 5), then for a unit of systemd.
func (r *Runner) locate(ctx context.Context, res Resource, dir string) (target, error) {
	name := res.Script
	if name == "" || name == "." || name == ".." || strings.ContainsAny(name, "/\x00") {
		return target{}, fmt.Errorf("%w %q", ErrNotFound, name)
	}
	for _, d := range []string{dir + "/resource.d", r.o.InitDir} {
		p := d + "/" + name
		if !isExecutable(p) {
			continue
		}
		t := target{shown: p, path: p, pre: res.Args, script: true, database: databaseOf(res)}
		if !r.booted() {
			return t, nil
		}
		if d == r.o.InitDir && len(res.Args) == 1 && systemd.IsLSB(p) {
			// It takes the operation as its first word, so it cannot mean an instance.
			if u, ok := r.findUnit(ctx, res); ok {
				return u, nil
			}
		}
		if len(res.Args) == 0 {
			t.unit = systemd.HandsOver(p, r.o.InitDir, r.o.Env)
		}
		return t, nil
	}
	if u, ok := r.findUnit(ctx, res); ok {
		return u, nil
	}
	return target{}, fmt.Errorf("%w %s", ErrNotFound, name)
}

// findUnit looks for the unit of a resource in the directories of unit files: a look at
// files needs no bus and no daemon. What is in none of them systemd may know all the same.
func (r *Runner) findUnit(ctx context.Context, res Resource) (target, bool) {
	unit := systemd.UnitName(res.Script, res.Args)
	if unit == "" {
		return target{}, false
	}
	if f, ok := systemd.Find(r.o.UnitDirs, unit); ok {
		return unitTarget(res, f.Unit, f.Masked), true
	}
	if !r.booted() {
		return target{}, false
	}
	u, err := r.show(ctx, unit)
	if err != nil || u.Load == "not-found" || u.Load == "" {
		return target{}, false
	}
	return unitTarget(res, unit, u.Load == "masked"), true
}

func unitTarget(res Resource, unit string, masked bool) target {
	return target{shown: "systemctl " + unit, path: "systemctl", unit: unit, masked: masked, database: databaseOf(res)}
}

// booted: systemd runs this machine (sd_booted(3)).
func (r *Runner) booted() bool {
	fi, err := os.Lstat(r.o.SystemdDir)
	return err == nil && fi.IsDir()
}

func maskedError(unit string) error {
	return fmt.Errorf("%s %w: run systemctl unmask %s", unit, catalog.ErrMasked, unit)
}
