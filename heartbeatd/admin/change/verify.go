package change

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/problem"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/service/samefiles"
	"example.org/classicha.git/heartbeatd/status/health"
	"example.org/classicha.git/heartbeatd/status/stopnote"
)

var errNewProblem = errors.New("the status shows a new problem")

// grace says how long a new problem may last, by its severity. The daemon itself limits how long a transition counts as BUSY.
var grace = map[string]time.Duration{health.Critical: 15 * time.Second, health.Warning: 45 * time.Second, health.Busy: time.Hour}

const (
	// quietTime is how long the status must be free of new problems.
	quietTime = time.Second
	// compareTime is how long the nodes may take to notice that their files agree again.
	compareTime = 15 * time.Second
)

const kindAdjustNeeded = "drbd_adjust_needed"

// FixedByApply are the kinds of problems that an edit causes until it is applied on all nodes.
var FixedByApply = []string{model.KindDrift, "reload_needed", kindAdjustNeeded}

func problemKey(p cluster.Problem) string { return p.Kind + " " + p.Subject }

func failureKey(f model.FailureView) string {
	return "failure " + f.Node + " " + f.Group + " " + f.Op
}

// downKey stands for all problems of a group that is already failing. They change whenever a node tries again.
func downKey(group string) string { return "down " + group }

func problemKeys(v *cluster.View) (keys []string) {
	if v == nil {
		return nil
	}
	for _, p := range health.NeedOperator(*v) {
		keys = append(keys, problemKey(p))
	}
	for _, f := range v.Failures {
		keys = append(keys, failureKey(f))
	}
	for _, g := range v.Groups {
		failed := slices.ContainsFunc(v.Failures, func(f model.FailureView) bool { return f.Group == g.Key })
		if !g.Disabled && (g.Check == model.CheckFailed || failed && g.State != "running") {
			keys = append(keys, downKey(g.Key))
		}
	}
	return keys
}

// verdict judges the status during the time after a change. It is pure.
type verdict struct {
	*record
	onlyStops bool                     // No problem takes such a change back: the operator needs it most when a group fails.
	since     map[string]time.Duration // when each new problem was first seen
	noisy     time.Duration            // when there was last something to wait for
}

func (j *verdict) observe(problems []cluster.Problem, now time.Duration) (waiting string, err error) {
	for _, p := range problems {
		key := problemKey(p)
		recovers := func(o cluster.Problem) bool { return o.Kind == model.KindRecovering && o.Subject == p.Subject }
		if problem.Of(p.Kind).Is(problem.Outage) && slices.ContainsFunc(problems, recovers) { // Taking the change back would begin the recovery again.
			p.Severity = health.Busy
		}
		switch known := slices.Contains(j.Known, key); {
		case slices.Contains(j.Options.Expected, p.Kind), problem.Of(p.Kind).Is(problem.Advisory), p.Kind == stopnote.Kind: // A verb has left that note itself.
			continue
		case p.Kind == cluster.KindDrillFailed: // drillStandbys decides.
			continue
		case known && slices.Contains(FixedByApply, p.Kind) || p.Kind == "mirror_resync" || !known && p.Severity == health.Warning && j.Options.KeepWarnings:
			if now < compareTime {
				waiting = cmp.Or(waiting, p.Text)
			}
			continue
		case (known || j.onlyStops || slices.Contains(j.Known, downKey(p.Subject))) && p.Severity != health.Busy:
			continue
		}
		if _, seen := j.since[key+p.Severity]; !seen {
			j.since[key+p.Severity] = now
		}
		if now-j.since[key+p.Severity] > grace[p.Severity] {
			return "", fmt.Errorf("%w: %s", errNewProblem, p.Text)
		}
		waiting = cmp.Or(waiting, p.Text)
	}
	if waiting != "" {
		j.noisy = now
	} else if now-j.noisy < quietTime {
		waiting = "the status has only just settled"
	}
	return waiting, nil
}

// onlyStops reports whether the change does nothing but add stopped lines.
func (r *record) onlyStops() bool {
	old, next := r.old[r.Options.Source], r.next[r.Options.Source]
	stops := false
	for _, name := range changedNames(old, next) {
		for _, line := range samefiles.Changes(name, old[name], next[name]) {
			stops = name == config.ExtName && line.Comes && strings.HasPrefix(line.Text, "stopped ")
			if !stops {
				return false
			}
		}
	}
	return stops && r.Phase == pending && len(r.servicePaths()) == 0
}

// verifyStandbys asks for what the status would show only after the next probe of each standby.
func (c *Change) verifyStandbys(ctx context.Context) error {
	if c.Options.KeepWarnings || c.Undoes != "" || len(c.servicePaths()) == 0 {
		return nil
	}
	for _, n := range c.nodes {
		found, _ := c.s.On(n.name).Obstacles(ctx) // Without an answer, the status decides.
		for _, group := range slices.Sorted(maps.Keys(found)) {
			if !slices.Contains(c.Known, problemKey(cluster.Problem{Kind: "standby_cannot_start", Subject: group})) {
				return fmt.Errorf("%w: a failover to %s would not work: %s", errNewProblem, n.name, found[group])
			}
		}
	}
	return nil
}

func (c *Change) verify(ctx context.Context) error {
	j, start := verdict{record: c.record, onlyStops: c.onlyStops(), since: map[string]time.Duration{}}, time.Now()
	if c.Phase == restoring || len(c.nodes) < len(c.next) { // New warnings then have another cause, such as the loss of a node.
		c.Options.KeepWarnings = true
	}
	if err := c.verifyStandbys(ctx); err != nil {
		return err
	}
	cleared := map[string]bool{}
	err := c.s.Await(ctx, 2*time.Hour, func() (string, error) {
		var problems []cluster.Problem
		for _, n := range c.nodes {
			if n.view == nil {
				continue
			}
			v, err := c.s.View(ctx, n.name)
			if err != nil {
				problems = append(problems, cluster.Problem{Severity: health.Warning, Subject: n.name, Text: err.Error()})
				continue
			}
			problems = append(problems, v.Health.Problems...)
			for _, f := range v.Failures {
				switch key := failureKey(f); {
				case f.Node != n.name || slices.Contains(c.Known, key) || cleared[key]:
				case j.onlyStops || slices.Contains(c.Known, downKey(f.Group)):
				case c.Phase == pending && slices.Contains(problemKeys(n.view), key): // It happened while the change was interrupted.
				case c.Phase == pending:
					return "", fmt.Errorf("%w: %s: %s", errNewProblem, c.withGroupNames("group "+f.Group+" has failed on "+f.Node), f.Reason)
				case f.Op != "stop": // The rejected files have caused the failure, so it must not keep the group from this node.
					cleared[key] = c.s.On(n.name).ClearFailures(ctx, f.Group) == nil
				}
			}
		}
		return j.observe(problems, time.Since(start))
	})
	if err != nil {
		return err
	}
	return c.drillStandbys(ctx)
}
