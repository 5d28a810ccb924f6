package proof

import (
	"cmp"
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/arbiter"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/problem"
	"example.org/classicha.git/heartbeatd/config"
)

// Show puts the proofs of the running groups into the View of the last Step.
func (t *Tracker) Show(now time.Time, v *cluster.View) {
	for g := range t.Groups {
		if !runs(v.Groups[g]) {
			continue
		}
		for proof := range count {
			m, text := t.judge(now, v, g, proof)
			view := cluster.ProofView{Name: table[proof].name, State: m.state, At: m.at, Text: text}
			if !m.at.IsZero() {
				view.AgeMS = new(max(now.Sub(m.at), 0).Milliseconds())
			}
			switch proof {
			case failover:
				view.VersionsAgeMS, view.Sockets = t.versionsAge(now, g), t.entryOf(now, v.Groups[g].Owner, g).sockets
				if m.state == Passed {
					view.Tested = t.bestStandby(now, v, g, proof).drill.tested
					view.Text += basis(now, view.Tested)
				}
			case storage:
				view.Data = t.entryOf(now, v.Groups[g].Owner, g).data
				for _, fs := range t.Groups[g].Mounts {
					view.Mounts = append(view.Mounts, fs.Dir)
				}
			case reachable:
				for _, at := range t.entryOf(now, v.Groups[g].Owner, g).ports {
					view.Ports = slices.Compact(append(view.Ports, at.Port()))
				}
			}
			t.showFigures(g, proof, &view)
			v.Groups[g].Proofs = append(v.Groups[g].Proofs, view)
		}
	}
}

// showFigures adds what this node's own probes have measured.
func (t *Tracker) showFigures(g, proof int, view *cluster.ProofView) {
	if g >= len(t.probes) {
		return
	}
	for _, p := range t.probes[g] {
		switch {
		case proof == storage && p.space.Outcome != NotMeasured:
			view.Space = append(view.Space, cluster.SpaceView{Mount: p.Dir, Used: p.space.Used, Available: p.space.Available})
		case proof == service && p.Aspect == OfCertificates:
			view.CertificateUntil = p.until
		}
	}
}

// checkStates has the state of the proof Service for each result of the monitors.
var checkStates = map[model.CheckResult]string{
	model.CheckNone: Off, model.CheckPassed: Passed, model.CheckRetrying: Failed, model.CheckFailed: Failed,
}

// judge combines the nodes' parts of one proof.
func (t *Tracker) judge(now time.Time, v *cluster.View, g, proof int) (mark, string) {
	row, group := table[proof], v.Groups[g]
	owner := t.entryOf(now, group.Owner, g)
	m, gap := owner.marks[proof], owner.gap
	switch {
	case proof == service && group.Check == "" && !t.Enabled:
		return mark{state: Off}, group.Owner + " does not report the results of monitors"
	case proof == service:
		m = serviceMark(v, group, m.at)
		if status := t.statusMark(now, v, g); status.state != Off && (m.state == Off || m.state == Passed && status.state != Passed) {
			m, row.claim, row.denial = status, "its resources report that they run", "a resource reports that it is not running"
		}
	case !t.Enabled && m.state != Failed:
		return mark{state: Off}, `haext.cf lacks "proofs yes", which "hb tune" adds`
	case proof == reachable && (!t.Groups[g].hasClients() || m.state == Passed && len(owner.ports) == 0),
		proof == storage && len(t.Groups[g].Mounts) == 0 && m.state != Failed,
		proof == failover && (gap == arbiter.NoStandby || slices.Contains(t.Exclude, Failover)):
		m = mark{state: Off}
	case proof == reachable && m.state == Passed && gap == arbiter.NoStandby:
		return m, "it listens at " + addresses(owner.ports) + ", but no standby can test the path"
	case row.byStandby:
		standby := t.bestStandby(now, v, g, proof)
		m, gap = m.and(standby.marks[proof]), cmp.Or(gap, standby.gap)
	}
	switch {
	case m.state == Off:
		return mark{state: Off}, row.without
	case m.state == Passed && proof == reachable:
		return m, row.claim + " at " + addresses(owner.ports)
	case m.state == Passed && proof == failover && t.Gap == config.NoFailover:
		return m, row.claim + ", but after a crash only on the operator's confirmation"
	case m.state == Passed:
		return m, row.claim
	case m.state == Failed && proof == failover:
		return m, row.denial + gap.Fault(group.Owner)
	case m.state == Failed && proof == storage && hasTrouble(v, group, KindUnmirrored, KindMaybeUnmirrored):
		return m, "it stores data outside its mirror"
	case m.state == Failed:
		return m, row.denial
	}
	return m, "there is no recent proof that " + row.claim
}

func hasTrouble(v *cluster.View, g cluster.GroupView, kinds ...string) bool {
	return slices.ContainsFunc(v.Troubles, func(t problem.Trouble) bool { return slices.Contains(kinds, t.Kind) && t.Subject == g.Key })
}

func serviceMark(v *cluster.View, g cluster.GroupView, passedAt time.Time) mark {
	switch state := cmp.Or(checkStates[g.Check], Missing); {
	case state != Passed:
		return mark{state: state}
	case hasTrouble(v, g, model.KindDegraded):
		return mark{state: Failed}
	case hasTrouble(v, g, "service_unknown"): // A check is overdue.
		return mark{Stale, passedAt}
	}
	return mark{Passed, passedAt}
}

// bestStandby returns the entry of the live standby that has the best mark for a proof.
func (t *Tracker) bestStandby(now time.Time, v *cluster.View, g, proof int) entry {
	var entries []entry
	for _, n := range v.Nodes {
		if n.Type != "ping" && n.Name != v.Groups[g].Owner && n.Status != "dead" {
			entries = append(entries, t.entryOf(now, n.Name, g))
		}
	}
	if len(entries) == 0 {
		return missingEntry()
	}
	return slices.MinFunc(entries, func(a, b entry) int { return rank(a.marks[proof].state) - rank(b.marks[proof].state) })
}
