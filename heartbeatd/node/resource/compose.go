package resource

import (
	"context"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/catalog"
)

// isCompose reports whether a resource is a Compose project.
func isCompose(res Resource) bool { return res.Script == catalog.Compose && len(res.Args) > 0 }

// PartlyActive is what a status prints if it has found containers, but no healthy project. Its exit code is that for
// "no answer", so that a start is not skipped and a failed stop is not forgiven. On a standby it means a second owner.
const PartlyActive = "WARN:  Resource is partly active"

// scriptObstacle asks a script that has the operation check what would keep this node from starting the resource.
func (r *Runner) scriptObstacle(ctx context.Context, t target) string {
	res := r.run(ctx, program{path: t.path, args: withOp(t.pre, "check"), env: r.Environ(r.o.StatusTimeout), limit: r.o.StatusTimeout})
	for line := range strings.Lines(res.Output) {
		if reason, ok := strings.CutPrefix(line, "ERROR: "); ok && res.Err == nil {
			return strings.TrimSpace(reason)
		}
	}
	return ""
}

// enginesOf returns the services that a resource needs until it has stopped, or the resource itself. At power-off,
// systemd must not stop Docker or libvirt before heartbeat has stopped the containers and the guests.
func enginesOf(res Resource) (list []Resource) {
	units := res.Spec().Needs
	if isCompose(res) && !slices.Contains(res.Args[1:], "podman") {
		units = []string{"docker.service"}
	}
	for _, unit := range units {
		list = append(list, Resource{Word: unit, Script: unit})
	}
	if list == nil {
		return []Resource{res}
	}
	return list
}
