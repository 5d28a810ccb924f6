package rehearse

import (
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/catalog"
	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
)

// promoteTimeout is how long the start of a mirror tries to promote it.
const promoteTimeout = 30 * time.Second

// scripts plays a job, one group after the other.
func (m *machine) scripts(a cluster.Run) {
	result := cluster.JobDone{Job: a.Job}
	var next func(groups []int)
	next = func(groups []int) {
		if len(groups) == 0 {
			m.event(result)
			return
		}
		g := groups[0]
		done := func(state model.GroupState) {
			if state == model.GroupFailed {
				result.Failed, result.Reason = append(result.Failed, g), "DRBD refuses the promotion"
			}
			if a.Kind != model.Restart {
				m.event(cluster.GroupChanged{Group: g, State: state})
			}
			m.later(0, func() { next(groups[1:]) })
		}
		switch a.Kind {
		case model.Acquire:
			m.event(cluster.GroupChanged{Group: g, State: model.GroupStarting})
			m.startGroup(g, done)
		case model.Release:
			m.stopGroup(g, 0, func() { done(model.GroupStopped) })
		case model.Restart:
			m.stopGroup(g, a.From, func() { m.startGroup(g, done) })
		default:
			next(nil)
		}
	}
	m.later(0, func() { next(a.Groups) })
}

// startGroup starts the resources that do not run. If one fails, it stops the group.
func (m *machine) startGroup(g int, done func(model.GroupState)) {
	r, deadline := m.has[g], m.w.Now()+promoteTimeout
	if r == len(m.w.s.Config.Groups[g].Resources) {
		done(model.GroupRunning)
		return
	}
	mirror := m.replicaAt(g, r)
	m.script(g, r, "start", func() bool {
		return mirror == nil || m.cancelledIn == m.run || mirror.promote() || m.w.Now() > deadline
	}, func() {
		if mirror != nil && !mirror.primary {
			m.stopGroup(g, 0, func() { done(model.GroupFailed) })
			return
		}
		m.has[g] = r + 1
		m.w.changed(g)
		m.startGroup(g, done)
	})
}

// stopGroup stops all but the first keep resources. While writes wait, only a virtual IP can be stopped.
func (m *machine) stopGroup(g, keep int, done func()) {
	r := m.has[g] - 1
	if r < keep {
		done()
		return
	}
	isVIP := m.w.s.specOf(g, r, m.w.s.Config.Groups[g].Resources[r]).Kind == catalog.VirtualIP
	m.script(g, r, "stop", func() bool { return isVIP || !m.writesWait(g) }, func() {
		if mirror := m.replicaAt(g, r); mirror != nil {
			mirror.primary = false
		}
		m.has[g] = r
		m.w.changed(g)
		m.stopGroup(g, keep, done)
	})
}

// script plays one call of a resource script, whose usual duration begins when it is ready.
func (m *machine) script(g, r int, op string, ready func() bool, done func()) {
	resource := m.w.s.Config.Groups[g].Resources[r]
	took, note := m.took(resource, op)
	if m.w.hurry {
		took = min(took, moment)
	}
	m.w.tell(m, false, "%s %s%s", words(resource), op, note)
	m.when(ready, func() { m.later(took, done) })
}

// when calls do as soon as a condition holds.
func (m *machine) when(ready func() bool, do func()) {
	if ready() {
		do()
	} else {
		m.later(pollInterval, func() { m.when(ready, do) })
	}
}

func (m *machine) pause(groups []int) {
	if slices.ContainsFunc(groups, func(g int) bool { return !slices.Contains(m.w.s.Pausable, g) }) {
		m.report(cluster.GroupsPaused{Problem: "a resource cannot be frozen"})
		return
	}
	m.w.tell(m, false, "pauses its groups")
	m.paused = groups
	m.groupsChanged()
	m.report(cluster.GroupsPaused{})
}

func (m *machine) resume() {
	if m.paused != nil {
		m.w.tell(m, false, "resumes its groups")
	}
	m.paused = nil
	m.groupsChanged()
	m.report(cluster.GroupsResumed{})
}

// words is a resource as a command line has it.
func words(resource string) string { return strings.ReplaceAll(resource, "::", " ") }

// took is how long a script runs, and why one thinks so.
func (m *machine) took(resource, op string) (time.Duration, string) {
	if m.w.s.Took != nil {
		if d, ok := m.w.s.Took(resource, op); ok {
			return d, "  (" + Seconds(d) + " when last measured)"
		}
	}
	d := time.Second
	switch kind := catalog.DescribeWord(resource).Kind; {
	case kind == catalog.VirtualIP, kind == catalog.Route:
		d = 200 * time.Millisecond
	case kind.IsStorage():
		d = 500 * time.Millisecond
	}
	return d, ""
}
