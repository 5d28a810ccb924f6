package run

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/admin/host"
	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/service/drillstate"
	"example.org/classicha.git/heartbeatd/status/proof"
)

// Drill is the result of a standby drill that a verb has run.
type Drill struct {
	Node  string
	Group cluster.GroupView
	drillstate.Result
}

func (d Drill) String() string {
	text := "standby drill of " + d.Group.Label() + " on " + d.Node
	switch d.Outcome {
	case drillstate.Passed:
		if d.Uncompared != "" {
			return text + " has passed, but " + d.Uncompared
		}
		return text + " has passed"
	case drillstate.Incomplete:
		return text + " has passed, but " + d.Reason
	case drillstate.Failed:
		return text + " has failed: " + d.Reason
	default:
		return text + " could not run, and is tried again later: " + d.Reason
	}
}

// Drills tests the wanted groups that have automatic drills on a node and run elsewhere, and prints the results.
// It fails only if the node is lost or has no status.
func (s *Session) Drills(ctx context.Context, node string, wanted func(cluster.GroupView, cluster.DrillView) bool) (list []Drill, _ error) {
	var v cluster.View
	err := s.AwaitView(ctx, node, 5*time.Second, func(got cluster.View) (string, error) { v = got; return "", nil })
	if err != nil {
		return nil, err
	}
	for i, g := range v.Groups {
		if last := v.DrillOf(g); !last.Auto || g.Owner == v.Node || g.Owner == "" || !wanted(g, last) {
			continue
		}
		d := Drill{Node: node, Group: g}
		if d.Result, err = s.drill(ctx, node, i, g); errors.Is(err, host.ErrCut) || ctx.Err() != nil {
			return nil, cmp.Or(err, ctx.Err())
		} else if err != nil {
			d.Result = drillstate.Result{Outcome: drillstate.NotRun, Reason: err.Error()}
		}
		if list = append(list, d); d.Worked() {
			s.Printf("    The %s.", d)
		} else {
			s.Printf("Warning: the %s", d)
		}
	}
	if len(list) > 0 {
		_ = s.AwaitView(ctx, s.Local, 3*time.Second, list[len(list)-1].reported) // The results hold without it.
	}
	return list, ctx.Err()
}

// reported waits until the standby's heartbeat has brought the result, so that the operator's next command sees it.
func (d Drill) reported(v cluster.View) (waiting string, _ error) {
	predicted := func(p cluster.ProofView) bool {
		return p.Name == proof.Failover && p.State != proof.Off && p.Tested.IsZero()
	}
	for _, g := range v.Groups {
		if g.Key == d.Group.Key && (d.Outcome == drillstate.Failed && v.FailedDrill(g, d.Node) == "" ||
			d.Outcome == drillstate.Passed && d.Uncompared == "" && slices.ContainsFunc(g.Proofs, predicted)) {
			return "the status does not show the drill yet", nil
		}
	}
	return "", nil
}

func (s *Session) drill(ctx context.Context, node string, index int, g cluster.GroupView) (drillstate.Result, error) {
	err := s.AwaitView(ctx, node, 10*time.Second, func(v cluster.View) (string, error) { return drillstate.Wait(&v, index), nil })
	if err != nil {
		return drillstate.Result{}, err
	}
	return s.On(node).Drill(ctx, cmp.Or(g.Name, g.Home+"/"+g.Key))
}
