package resource

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/catalog"
	"example.org/classicha.git/heartbeatd/node/resource/systemd"
)

// Obstacle says why resource i of a group that does not run here could not be started, and how to fix that. It is empty
// if no reason is known. Only the script, unit or OCF agent is examined: the service's own program and configuration
// may be on a file system that the group mounts.
func (r *Runner) Obstacle(ctx context.Context, g Group, i int) string {
	res := g.Resources[i]
	t, err := r.locate(ctx, res, r.o.HaDir)
	switch {
	case err != nil:
		return r.missingScript(ctx, res, g.Resources[:i])
	case t.unit != "":
		u, _ := r.show(ctx, t.unit) // Without an answer, no obstacle is known.
		r.refreshInstances(ctx, u)  // A failover then need not wait for the reload.
		if unit := r.maskedUnit(t, u); unit != "" {
			return fmt.Sprintf("%s is masked (run systemctl unmask %[1]s there)", unit)
		}
		return r.jobObstacle(ctx, u)
	case isCompose(res), res.Spec().Has(catalog.Guest):
		return r.scriptObstacle(ctx, t)
	case res.Spec().IsOCF() && r.agentOf(res).missing(g.Resources[:i]):
		return fmt.Sprintf("the OCF agent %s is missing or not executable (install it there)", res.Spec().Agent)
	}
	return ""
}

// maskedUnit returns the unit itself or one of its instances, such as postgresql@15-main, if that is masked.
// A masked instance has no PartOf, so it is not among the unit's parts.
func (r *Runner) maskedUnit(t target, u systemd.Unit) string {
	if t.masked || u.Load == "masked" {
		return t.unit
	}
	for _, wanted := range u.Wants {
		if !strings.HasPrefix(wanted, strings.TrimSuffix(t.unit, ".service")+"@") {
			continue
		}
		if file, _ := systemd.Find(r.o.UnitDirs, wanted); file.Masked {
			return wanted
		}
	}
	return ""
}

func (r *Runner) missingScript(ctx context.Context, res Resource, earlier []Resource) string {
	paths := []string{r.o.HaDir + "/resource.d/" + res.Script, r.o.InitDir + "/" + res.Script}
	if unit := systemd.UnitName(res.Script, res.Args); unit != "" {
		if r.booted() {
			if u, err := r.show(ctx, unit); err != nil || u.Load != "not-found" {
				return "" // Systemd does not answer, or the unit has just been installed.
			}
		}
		for _, dir := range r.o.UnitDirs {
			paths = append(paths, dir+"/"+unit)
			if template, _, ok := strings.Cut(unit, "@"); ok {
				paths = append(paths, dir+"/"+template+"@"+filepath.Ext(unit))
			}
		}
	}
	if mayAppear(paths, earlier) {
		return ""
	}
	return fmt.Sprintf("%s has no executable script and no systemd unit (install it there)", res.Script)
}

func isExecutable(path string) bool {
	fi, err := os.Stat(path)
	return err == nil && fi.Mode().IsRegular() && fi.Mode()&0o111 != 0
}

// mayAppear reports whether the earlier resources of a group may provide one of the paths: it is below the mount point
// of one of them, or it leads through a dangling symbolic link, whose target any of them may mount.
func mayAppear(paths []string, earlier []Resource) bool {
	for _, path := range paths {
		for ; len(earlier) > 0 && path != filepath.Dir(path); path = filepath.Dir(path) {
			if _, err := os.Lstat(path); err != nil {
				continue
			}
			resolved, err := filepath.EvalSymlinks(path)
			mounts := func(e Resource) bool {
				dir := e.Spec().FS.Dir
				return dir != "" && strings.HasPrefix(resolved+"/", RealPath(dir)+"/")
			}
			if err != nil || slices.ContainsFunc(earlier, mounts) {
				return true
			}
			break
		}
	}
	return false
}
