// Package statusview holds the last published View, so that status outputs need not wait for the main loop. It adds the
// health verdict, sends the alerts that follow from it, and marks a View that the loop has failed to renew.
package statusview

import (
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/problem"
	"example.org/classicha.git/heartbeatd/status/health"
	"example.org/classicha.git/heartbeatd/status/metrics"
	"example.org/classicha.git/internal/pace"
	"example.org/classicha.git/internal/wording"
)

// publishEvery is the least time between two publications of a changing View.
const publishEvery = 50 * time.Millisecond

// judgeEvery is how often the verdict is made although nothing has marked the View as changed. A peer's report changes it
// without that, and so does the time.
const judgeEvery = time.Second

// Publisher belongs to the main loop, except for Load, Last and NoteVerb.
type Publisher struct {
	alert func(cluster.Alert)
	step  func(cluster.Event)

	view      atomic.Pointer[cluster.View]
	dirty     bool // The published View is old.
	publishAt time.Time
	counters  metrics.History

	history   health.History
	alerter   health.Alerter
	verbNoted atomic.Bool
	relay     health.Relay
	last      []cluster.Problem
	next      time.Time // of the periodic verdict
}

// New takes the functions that send an alert, and that pass the verdict to the core for the peers.
func New(alert func(cluster.Alert), step func(cluster.Event)) *Publisher {
	return &Publisher{alert: alert, step: step}
}

// Resume continues with the Outages of the previous incarnation.
func (s *Publisher) Resume(o health.Outages) { s.history = health.Resume(time.Now(), o) }

// Outages returns what the next incarnation needs to keep an outage critical.
func (s *Publisher) Outages() health.Outages { return s.history.Outages() }

// NoteVerb records whether a verb of hb is unfinished.
func (s *Publisher) NoteVerb(unfinished bool) { s.verbNoted.Store(unfinished) }

// VerbNoted returns the last value of NoteVerb.
func (s *Publisher) VerbNoted() bool { return s.verbNoted.Load() }

// Invalidate marks the published View as old.
func (s *Publisher) Invalidate() { s.dirty = true }

// Load returns the published View, or nil before the first one.
func (s *Publisher) Load() *cluster.View { return s.view.Load() }

// Last returns the published View for a status output.
func (s *Publisher) Last() (cluster.View, error) {
	if v := s.Load(); v != nil {
		return outdated(*v, time.Now()), nil
	}
	return cluster.View{}, errors.New("heartbeat is starting")
}

// Next returns when Publish is due.
func (s *Publisher) Next() time.Time {
	if s.dirty {
		return s.publishAt
	}
	return s.next
}

// Count updates the counters of the metrics from a View.
func (s *Publisher) Count(v *cluster.View) { s.counters.See(v) }

// Judge puts the verdict into a View.
func (s *Publisher) Judge(v *cluster.View) {
	s.relay.Merge(v)
	s.history = s.history.Observe(time.Now(), *v)
	verdict := health.Judge(*v, s.history)
	v.Health, s.history = &verdict, s.history.After(verdict)
}

// Publish takes a View with a verdict, and reports whether it may differ from the last one.
func (s *Publisher) Publish(now time.Time, v *cluster.View) bool {
	s.view.Store(v)
	changed := s.reportVerdict(now, v)
	if !changed && !s.dirty {
		return false
	}
	s.dirty, s.publishAt = false, now.Add(publishEvery)
	return true
}

// reportVerdict sends the alerts that are due, and reports whether the problems differ from those of the last call.
func (s *Publisher) reportVerdict(now time.Time, v *cluster.View) (changed bool) {
	s.alerter.VerbNoted = s.verbNoted.Load()
	for _, a := range s.alerter.Step(now, *v) {
		s.alert(a)
	}
	if report, isNew := s.relay.Report(now, *v); isNew {
		s.step(report)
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
	t := problem.Trouble{Node: v.Node, Kind: "daemon_hung", Subject: v.Node, Critical: true,
		Text: fmt.Sprintf("heartbeatd on %s hangs: this status is %s old", v.Node, wording.Age(age))}
	v.Troubles, v.Warnings = append(slices.Clip(v.Troubles), t), append(slices.Clip(v.Warnings), t.Text)
	verdict := health.Judge(v, health.History{})
	v.Health = &verdict
	return v
}
