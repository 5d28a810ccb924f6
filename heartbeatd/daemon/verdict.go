package daemon

import (
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/internal/status/health"
	"example.org/classicha.git/internal/pace"
	"example.org/classicha.git/internal/wording"
)

// judgeEvery is how often the verdict is made although nothing has marked the View as changed. A peer's report changes it
// without that, and so does the time.
const judgeEvery = time.Second

// verdicts is the loop's state for the health verdict.
type verdicts struct {
	history   health.History
	alerter   health.Alerter
	verbNoted atomic.Bool // watchStopNote sets it.
	relay     health.Relay
	last      []cluster.Problem
	next      time.Time
}

// resume continues with what the previous incarnation knew.
func (s *verdicts) resume(h *handover) { s.history = health.Resume(time.Now(), h.Outages) }

// judge puts the verdict into a View.
func (s *verdicts) judge(v *cluster.View) {
	s.relay.Merge(v)
	s.history = s.history.Observe(time.Now(), *v)
	verdict := health.Judge(*v, s.history)
	v.Health, s.history = &verdict, s.history.After(verdict)
}

// reportVerdict sends the alerts that are due, and reports whether the problems differ from those of the last call.
func (d *Daemon) reportVerdict(now time.Time, v *cluster.View) (changed bool) {
	s := &d.verdicts
	s.alerter.VerbNoted = s.verbNoted.Load()
	for _, a := range s.alerter.Step(now, *v) {
		d.alerts.Tell(d.names.Alert(a))
	}
	if report, isNew := s.relay.Report(now, *v); isNew && d.ending == nil {
		d.step(report)
	}
	changed = !slices.EqualFunc(s.last, v.Health.Problems, func(a, b cluster.Problem) bool {
		a.Text, a.Detail, a.Fact, a.Output, a.Remedy = b.Text, b.Detail, b.Fact, b.Output, b.Remedy // Some count the seconds.
		return a == b
	})
	s.last, s.next = v.Health.Problems, time.Now().Add(pace.Aligned(judgeEvery))
	return changed
}

// outdated returns a published View for use while the loop does not answer. If the loop has not renewed it in time, the
// View is no evidence that anything works, and says so.
func outdated(v cluster.View, now time.Time) cluster.View {
	age := now.Sub(v.Now)
	if age <= 2*judgeEvery+time.Duration(v.KeepaliveMS)*time.Millisecond {
		return v
	}
	t := cluster.Trouble{Node: v.Node, Kind: "daemon_hung", Subject: v.Node, Critical: true,
		Text: fmt.Sprintf("heartbeatd on %s hangs: this status is %s old", v.Node, wording.Age(age))}
	v.Troubles, v.Warnings = append(slices.Clip(v.Troubles), t), append(slices.Clip(v.Warnings), t.Text)
	verdict := health.Judge(v, health.History{})
	v.Health = &verdict
	return v
}
