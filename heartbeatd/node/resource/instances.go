package resource

import (
	"context"
	"fmt"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/catalog/services"
	"example.org/classicha.git/heartbeatd/node/resource/systemd"
	"example.org/classicha.git/internal/infile"
)

// refreshInstances reloads systemd if an umbrella unit does not want the instances that the files define, and reports whether it has.
// A generator derives them, but only during a reload. A standby that has merely received the files would leave a new
// instance stopped after a failover, and would fail to start a dropped one.
func (r *Runner) refreshInstances(ctx context.Context, u systemd.Unit) bool {
	if u.ID != "postgresql.service" {
		return false
	}
	var defined []string
	files, _ := filepath.Glob(r.root + services.ClusterFiles)
	for _, file := range files {
		dir := filepath.Dir(file)
		startConf, _ := infile.ReadRegular(filepath.Join(dir, "start.conf"), infile.Config)
		if unit := services.AutoUnit(dir, string(startConf), func(file string) bool { return isExecutable(r.root + file) }); unit != "" {
			defined = append(defined, unit)
		}
	}
	wanted := wantedInstances(u)
	slices.Sort(defined)
	// A drop-in may want more instances. Such a difference gets only one reload.
	difference := fmt.Sprint(defined, wanted)
	if slices.Equal(defined, wanted) || r.lastingDifference.Load() == difference {
		return false
	}
	r.log(entityRM, "info", "reloading systemd, because the instances of "+u.ID+" have changed")
	if _, err := r.systemctl(ctx, "daemon-reload"); err != nil {
		return false // The next check or start tries again.
	}
	if after, err := r.show(ctx, u.ID); err == nil && slices.Equal(wantedInstances(after), wanted) {
		r.lastingDifference.Store(difference)
	}
	return true
}

func wantedInstances(u systemd.Unit) []string {
	return slices.DeleteFunc(slices.Sorted(slices.Values(u.Wants)), func(name string) bool { return !strings.HasPrefix(name, "postgresql@") })
}

// onlyAnInstanceCrashed reports whether a resource consists of independent servers, of which one was killed and another runs.
func (r *Runner) onlyAnInstanceCrashed(ctx context.Context, res Resource) bool {
	t, err := r.locate(ctx, res, r.o.HaDir)
	if row := services.Find(t.unit); err != nil || row == nil || !row.Instances {
		return false
	}
	u, parts, err := r.look(ctx, t.unit)
	return err == nil && u.Running() && slices.ContainsFunc(parts, systemd.Unit.Running) && slices.ContainsFunc(parts, systemd.Unit.EndedBySignal)
}

// usableServer fails if servers are installed, but none can be executed. Debian's generator then leaves their instances
// out, and the start of the empty umbrella unit would succeed.
func usableServer(pattern string) (err error) {
	installed, _ := filepath.Glob(pattern)
	for _, program := range installed {
		if _, err = exec.LookPath(program); err == nil {
			break
		}
	}
	return err
}
