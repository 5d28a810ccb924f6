package resource

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/node/freezer"
	"example.org/classicha.git/heartbeatd/node/resource/systemd"
	"example.org/classicha.git/internal/proc"
)

// dockerLimit is how long a pause waits for the names of Docker's containers.
var dockerLimit = 300 * time.Millisecond

// freezerTargets returns what must be frozen to halt all processes of a group. It fails if one would keep running.
func (r *Runner) freezerTargets(ctx context.Context, p pausePlan) (targets []freezer.Target, err error) {
	var services []systemd.Unit
	for _, unit := range p.units {
		running, err := r.servicesOf(ctx, unit)
		if err != nil {
			return nil, err
		}
		services = append(services, running...)
	}
	if targets, err = r.cgroupsOf(ctx, services, p.projects); err != nil {
		return nil, err
	}
	for _, name := range p.guests {
		qemu, err := r.host.Guest(name)
		if err != nil {
			return nil, err
		}
		targets = append(targets, qemu...)
	}
	return append(targets, r.host.SessionsUsing(p.mirrored)...), nil
}

func isUmbrella(u systemd.Unit) bool {
	return len(u.Parts()) > 0 && u.Sub != "running"
}

// servicesOf asks systemd only if the last start or monitor has not seen the unit running in cgroups that still have processes.
func (r *Runner) servicesOf(ctx context.Context, name string) ([]systemd.Unit, error) {
	if units := r.lastSeen(name); units != nil {
		if services, err := r.withProcesses(units, systemd.Unit.Done); err == nil {
			return services, nil
		}
	}
	unit, parts, err := r.look(ctx, name)
	if err != nil {
		return nil, err
	}
	return r.withProcesses(append(parts, unit), systemd.Unit.Stopped)
}

// withProcesses returns the units that must be frozen. It fails if one of them has no process in its cgroup.
func (r *Runner) withProcesses(units []systemd.Unit, idle func(systemd.Unit) bool) (services []systemd.Unit, err error) {
	for _, u := range units {
		cgroup, exists := r.host.Cgroup(u.Cgroup)
		switch {
		case idle(u), isTrigger(u), isUmbrella(u) && u.Running():
		case exists && strings.HasSuffix(u.Cgroup, ".service") && u.Sub != "exited" && !u.Crashed() && len(cgroup.Processes()) > 0:
			services = append(services, u)
		default:
			return nil, fmt.Errorf("%s has no process that could be frozen", u.ID)
		}
	}
	return services, nil
}

// cgroupsOf returns the cgroups of running services, of their containers and of Compose projects.
func (r *Runner) cgroupsOf(ctx context.Context, services []systemd.Unit, projects []string) (cgroups []freezer.Target, err error) {
	var mainPIDs []int
	for _, u := range services {
		cgroup, _ := r.host.Cgroup(u.Cgroup)
		cgroups, mainPIDs = append(cgroups, cgroup), append(mainPIDs, u.MainPID)
	}
	containers, err := r.containersOf(ctx, cgroups, projects)
	if err != nil {
		return nil, err
	}
	cgroups = append(cgroups, containers...)
	return cgroups, r.host.CheckContained(cgroups, mainPIDs)
}

// containersOf returns the containers of services and of Compose projects. If it is unknown which containers those
// are, it returns all that might be: the only other safe choice is to reset the host.
func (r *Runner) containersOf(ctx context.Context, services []freezer.Target, projects []string) (targets []freezer.Target, err error) {
	all := r.host.Containers()
	hasCgroup := func(id string) bool {
		return slices.ContainsFunc(all, func(c freezer.Container) bool { return c.ID == id })
	}
	var pids []int
	for _, s := range services {
		pids = append(pids, s.Processes()...)
	}
	ids, dockerKnown := r.dockerIDs(ctx, freezer.DockerCommands(pids))
	for _, id := range ids {
		if dockerKnown && !hasCgroup(id) {
			return nil, fmt.Errorf("container %.12s has no cgroup that could be frozen", id)
		}
	}
	projectsKnown := true
	for _, project := range projects {
		list, err := os.ReadFile(freezer.ProjectFile(r.tmpDir(), project))
		own := strings.Fields(string(list)) // Some of these may have done their work and exited.
		if len(all) == 0 || err == nil && !slices.ContainsFunc(own, hasCgroup) {
			return nil, fmt.Errorf("the Compose project %s has no container that could be frozen", project)
		}
		ids, projectsKnown = append(ids, own...), projectsKnown && err == nil
	}
	for _, c := range all {
		if slices.Contains(ids, c.ID) || !projectsKnown || c.Docker && !dockerKnown || c.ChildOf(pids) {
			targets = append(targets, c.Target)
		}
	}
	return targets, nil
}

// dockerIDs returns the containers of Docker's commands, and whether all commands have one.
func (r *Runner) dockerIDs(ctx context.Context, commands [][]string) (ids []string, known bool) {
	names, known := freezer.DockerNames(commands)
	if len(commands) == 0 || !known {
		return nil, known
	}
	out, err := proc.Output(ctx, dockerLimit, "docker", append([]string{"container", "inspect", "--format={{.Id}}", "--"}, names...)...)
	return strings.Fields(out), err == nil
}

func (r *Runner) tmpDir() string {
	return cmp.Or(proc.Getenv(r.o.Env, "HA_RSCTMP"), "/run/resource-agents")
}
