package monitors

import (
	"context"
	"net"
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/daemon/internal/addresses"
	"example.org/classicha.git/heartbeatd/node/resource"
	"example.org/classicha.git/heartbeatd/node/sysenv"
)

// probeLimit bounds one Probe, so that hb_maint gets an answer even if a status script hangs.
const probeLimit = 25 * time.Second

// Probe carries out cluster.Probe.
func (s *Set) Probe(a cluster.Probe) {
	s.Loop.Go(func() {
		ctx, cancel := context.WithTimeout(s.Loop.Context(), probeLimit)
		defer cancel()
		done := cluster.Probed{ID: a.ID}
		now, units := time.Now(), unitChanges()
		for _, at := range a.Resources {
			r := s.Groups[at.Group].Resources[at.Resource]
			if a.Routine && s.stopped[at].holds(now, units) {
				continue
			}
			delete(s.stopped, at)
			obstacles := len(done.Obstacles)
			if why := s.obstacle(ctx, at); why != "" {
				done.Obstacles = append(done.Obstacles, model.Obstacle{ResourceAt: at, Reason: why})
			}
			if runsEverywhere(r) || slices.Contains(s.Conf.RunsEverywhere, r.Word) {
				continue
			}
			switch running, out, err := s.Status(ctx, r); {
			case strings.Contains(out, resource.PartlyActive):
				done.Running = append(done.Running, at)
			case err != nil:
				done.Unknown = append(done.Unknown, at)
			case running && !strings.Contains(strings.ToLower(out), "usage") && !s.harmless(r):
				done.Running = append(done.Running, at)
			case len(done.Obstacles) == obstacles:
				s.stopped[at] = s.foundStopped(ctx, at, now, units)
			}
		}
		s.Loop.Post(done)
	})
}

// obstacle says why this standby could not start a resource, or returns "".
func (s *Set) obstacle(ctx context.Context, at model.ResourceAt) string {
	why := s.Runner.Obstacle(ctx, s.Groups[at.Group], at.Resource)
	if why != "" || s.evidence == nil {
		return why
	}
	return s.evidence.Lacks(ctx, s.Groups[at.Group].Resources[at.Resource])
}

// Obstacles returns what the next probe of this standby will report about each group.
func (s *Set) Obstacles(ctx context.Context) map[string]string {
	found, v := map[string]string{}, s.View()
	for _, w := range s.watched {
		if v == nil || v.Groups[w.Group].Owner == "" || v.Groups[w.Group].Owner == v.Node {
			continue
		}
		if why := s.obstacle(ctx, model.ResourceAt{Group: w.Group, Resource: w.Resource}); why != "" {
			found[v.Groups[w.Group].Key] = why
		}
	}
	return found
}

// runsEverywhere reports whether a resource is by its nature no second owner.
func runsEverywhere(r resource.Resource) bool { return r.Spec().ID == "" }

// harmless reports whether a running resource is meant to run here as well: one of two DRBD primaries, or a virtual IP
// that a real server of a load balancer has on its loopback interface.
func (s *Set) harmless(r resource.Resource) bool {
	if ip, _, ok := resource.Address(r); ok {
		nic := addresses.InterfaceWith(ip)
		return nic != nil && nic.Flags&net.FlagLoopback != 0
	}
	mirror := r.Spec().Mirror
	return mirror != "" && dualPrimary(mirror, sysenv.Mirrors(s.ConfDir).List)
}

// dualPrimary reports whether every DRBD resource that the argument of drbddisk names allows two primaries.
func dualPrimary(arg string, mirrors []config.Mirror) (allowed bool) {
	name, _, _ := strings.Cut(arg, "/")
	for _, m := range mirrors {
		if !m.Here || name != "all" && name != m.Name {
			continue
		}
		if allowed = m.TwoPrimaries; !allowed {
			break
		}
	}
	return allowed
}
