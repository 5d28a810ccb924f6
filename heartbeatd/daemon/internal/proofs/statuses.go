package proofs

import (
	"cmp"
	"context"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/monitor"
	"example.org/classicha.git/heartbeatd/node/resource"
	"example.org/classicha.git/heartbeatd/service/probe"
	"example.org/classicha.git/heartbeatd/status/proof"
)

const (
	statusTimeout = 30 * time.Second
	// statusesAtOnce keeps a failover of many groups from starting all their scripts together.
	statusesAtOnce = 4
)

// statusAsker asks the resources without a monitor for their status, as a monitor would. It is safe for concurrent use.
type statusAsker struct {
	prober    *probe.Prober
	questions [][]probe.Question // by group
	slots     chan struct{}
}

func newStatusAsker(plan proof.Plan, groups []resource.Group, prober *probe.Prober) *statusAsker {
	a := &statusAsker{prober: prober, questions: make([][]probe.Question, len(groups)), slots: make(chan struct{}, statusesAtOnce)}
	for g, group := range plan.Groups {
		for _, i := range group.Unmonitored {
			a.questions[g] = append(a.questions[g], probe.Question{Resource: groups[g].Resources[i], Check: monitor.Check{Kind: monitor.Status},
				Timeout: statusTimeout, Interval: statusTimeout, Turn: probe.NewTurn()})
		}
	}
	return a
}

// ask returns early if ctx ends. Nobody wants the result then.
func (a *statusAsker) ask(ctx context.Context, group int) (found proof.Statuses) {
	select {
	case a.slots <- struct{}{}:
		defer func() { <-a.slots }()
	case <-ctx.Done():
	}
	for _, q := range a.questions[group] {
		if ctx.Err() != nil {
			break
		}
		r := a.prober.Ask(ctx, q)
		r.Process.Close()
		if name := q.Resource.Spec().Name; r.Answer == monitor.Bad {
			found.Stopped = cmp.Or(found.Stopped, name)
		} else if r.Answer != monitor.Good && r.Answer != monitor.Degraded {
			found.Unknown = cmp.Or(found.Unknown, name)
		}
	}
	return found
}
