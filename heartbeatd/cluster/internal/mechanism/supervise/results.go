package supervise

import (
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/monitor"
)

// FieldChecks has a letter for each group: that at the index of its result in checkResults.
const (
	FieldChecks        = "hbd_checks"
	checkResultLetters = "-pwurf"
)

var checkResults = []model.CheckResult{model.CheckNone, model.CheckPassed, model.CheckPending, model.CheckUnknown, model.CheckRetrying, model.CheckFailed}

// Results is a value of FieldChecks. It is empty for a node that has no monitors, or does not send the field.
type Results string

// At returns the result of group g, or "" if it is unknown.
func (r Results) At(g int) model.CheckResult {
	if g < len(r) {
		if i := strings.IndexByte(checkResultLetters, r[g]); i >= 0 {
			return checkResults[i]
		}
	}
	return ""
}

// Results returns the results of the groups on a node.
func (s *Supervisor) Results(node int) Results {
	if node != s.Self {
		return s.peers[node].results
	}
	if len(s.services) == 0 {
		return ""
	}
	letters := make([]byte, len(s.groups))
	for g := range letters {
		worst := 0
		for _, i := range s.groups[g].monitors {
			worst = max(worst, slices.Index(checkResults, s.result(i)))
		}
		letters[g] = checkResultLetters[worst]
	}
	return Results(letters)
}

func (s *Supervisor) result(i int) model.CheckResult {
	switch m := &s.services[i]; {
	case s.cluster.Maintenance():
		return model.CheckUnknown
	case m.failing || m.State == monitor.Failed || s.failsByCarrier(i):
		return model.CheckFailed
	case m.State == monitor.Well:
		return model.CheckPassed
	case m.State == monitor.Doubt:
		return model.CheckRetrying
	case m.State == monitor.Unable:
		return model.CheckUnknown
	}
	return model.CheckPending
}

// Status returns the state of monitor i, whether it has failed and not passed a check since, and the reason of its last failure.
func (s *Supervisor) Status(i int) (state monitor.State, failing bool, reason string) {
	m := &s.services[i]
	return m.State, m.failing, m.Reason
}

// Check returns the ID of the last check of monitor i, and whether its answer is outstanding.
func (s *Supervisor) Check(i int) (id uint64, outstanding bool) {
	return s.services[i].ask, s.services[i].Asked()
}

// Failing reports whether a service that may fail group g over has failed, and has not passed a check since.
func (s *Supervisor) Failing(g int) bool {
	return slices.ContainsFunc(s.groups[g].monitors, func(i int) bool { return s.services[i].failing && s.services[i].Action == monitor.Failover })
}

// PassedAt returns when the oldest of the last passed checks of group g began.
func (s *Supervisor) PassedAt(g int) (at time.Time) {
	for _, i := range s.groups[g].monitors {
		at = model.Earlier(at, s.services[i].passedAt)
	}
	return at
}
