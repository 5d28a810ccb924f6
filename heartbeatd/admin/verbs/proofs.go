package verbs

import (
	"context"
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/admin/design"
	"example.org/classicha.git/heartbeatd/admin/files"
	"example.org/classicha.git/heartbeatd/admin/run"
	"example.org/classicha.git/heartbeatd/admin/storage"
	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/status/overview"
	"example.org/classicha.git/heartbeatd/status/proof"
	"example.org/classicha.git/internal/redact"
)

// withProofs turns the proofs, the drills and hold_clients on, unless the operator has turned them off.
func (c *call) withProofs(set files.Set) (files.Set, error) {
	described, err := design.Read(set, c.Env())
	if err != nil {
		return nil, err
	}
	changes := slices.DeleteFunc(described.Tune().Changes, func(change design.Change) bool {
		return !slices.Contains([]string{"proofs", "drill", "hold_clients"}, change.Name)
	})
	if len(changes) == 0 {
		return set, nil
	}
	return design.Apply(set, c.Env(), changes)
}

// finishGroups ends hb init and hb add. It says what is left to do if no client could connect to the group that has
// the service. An empty service stands for all groups.
func finishGroups(ctx context.Context, s *run.Session, service string) {
	var left string
	var ports []storage.Port
	var groups []cluster.GroupView
	err := s.AwaitView(ctx, s.Local, time.Minute, func(v cluster.View) (string, error) {
		groups = v.Groups
		if i, err := findGroup(groups, redact.Word(service)); err == nil {
			groups = groups[i : i+1]
		}
		ports = storage.ServicePorts(groups)
		for _, g := range groups {
			if left = notListening(v, g.Key); left != "" {
				return "", nil
			}
			for _, p := range g.Proofs {
				if p.Name == proof.Reachable && p.State == proof.Missing {
					return "group " + g.Label() + " is set up, but " + p.Text, nil
				}
			}
		}
		return "", nil
	})
	if err != nil {
		left = "it is not known whether clients can connect: " + err.Error()
	}
	useSyncfs(ctx, s, groups)
	firstDrills(ctx, s)
	if left != "" {
		s.Printf("Warning: %s", left)
	}
	if len(ports) == 0 {
		return
	}
	for _, node := range s.Reached() {
		firewall, _ := s.On(node).Firewall(ctx) // The status still shows a port that is blocked.
		if problem, remedy := firewall.Obstacle(ports...); problem != "" {
			s.Printf("Warning: on %s, %s, which clients need; %s", node, problem, remedy)
		}
	}
}

// firstDrills tests each group that a standby has not passed yet. The groups work in any case, so a failure is a warning.
func firstDrills(ctx context.Context, s *run.Session) {
	for _, node := range s.Reached() {
		_, err := s.Drills(ctx, node, func(_ cluster.GroupView, last cluster.DrillView) bool { return last.Tested.IsZero() })
		if err != nil {
			s.Printf("Warning: the standby drill on %s has no result: %v", node, err)
		}
	}
}

func notListening(v cluster.View, key string) string {
	i := slices.IndexFunc(v.Health.Problems, func(p cluster.Problem) bool { return p.Kind == proof.KindNotListening && p.Subject == key })
	if i < 0 {
		return ""
	}
	v.Health = &cluster.Health{Problems: v.Health.Problems[i : i+1]}
	p := overview.Of(v).Problems[0]
	text := "the group is set up and running, but no client can connect yet: " + p.Text + ". This is left to do:"
	for _, step := range p.Next {
		text += "\n  " + step.Sentence()
		if step.Command != "" {
			text += " " + step.Command
		}
	}
	return text
}

func (c *call) concludeAddition(ctx context.Context, service string, err error) error {
	if err == nil && !c.Preview && !c.has("resume") {
		finishGroups(ctx, c.Session, service)
		c.excuseNewGroups(ctx)
	}
	return c.conclude(ctx, err)
}
