package cluster

import (
	"cmp"
	"slices"

	"example.org/classicha.git/heartbeatd/monitor"
)

// This file adds to the View what is known about each group beyond its state: the results of its monitors on the active
// node, and any other node that runs it too.

// CheckResult sums up the monitors of a running group. It is empty if the group does not run, or if its node runs a
// release that does not report the result.
type CheckResult string

// The results, from the best to the worst.
const (
	CheckNone     CheckResult = "none" // the group has no monitor
	CheckPassed   CheckResult = "passed"
	CheckPending  CheckResult = "pending"  // no check has passed since the start
	CheckUnknown  CheckResult = "unknown"  // a check cannot tell, or is not run
	CheckRetrying CheckResult = "retrying" // the last check failed, but not often enough to act
	CheckFailed   CheckResult = "failed"
)

// fieldChecks has a letter for each group: that at the index of its result in checkResults.
const (
	fieldChecks        = "hbd_checks"
	checkResultLetters = "-pwurf"
)

var checkResults = []CheckResult{CheckNone, CheckPassed, CheckPending, CheckUnknown, CheckRetrying, CheckFailed}

func (n *Node) resultOfMonitor(i int) CheckResult {
	m := &n.services.list[i]
	switch {
	case n.handsOff():
		return CheckUnknown
	case m.ill || m.State == monitor.Failed || n.failsByCarrier(i):
		return CheckFailed
	case m.State == monitor.Well:
		return CheckPassed
	case m.State == monitor.Doubt:
		return CheckRetrying
	case m.State == monitor.Unable:
		return CheckUnknown
	}
	return CheckPending
}

// checkLetters is the value of fieldChecks, or "" if there are no monitors.
func (n *Node) checkLetters() string {
	if len(n.services.list) == 0 {
		return ""
	}
	letters := make([]byte, len(n.cfg.Groups)) // indices first
	for i := range n.services.list {
		g := n.cfg.Monitors[i].Group
		letters[g] = max(letters[g], byte(slices.Index(checkResults, n.resultOfMonitor(i))))
	}
	for g, worst := range letters {
		letters[g] = checkResultLetters[worst]
	}
	return string(letters)
}

func resultAt(letters string, g int) CheckResult {
	for i, result := range checkResults {
		if g < len(letters) && letters[g] == checkResultLetters[i] {
			return result
		}
	}
	return ""
}

func (n *Node) viewEvidence(v *View) {
	for _, m := range n.cfg.Monitors {
		g, period := &v.Groups[m.Group], (m.Interval + m.Timeout).Milliseconds()
		g.CheckMS = min(cmp.Or(g.CheckMS, period), period)
	}
	own := n.checkLetters()
	for i := range v.Groups {
		g := &v.Groups[i]
		owner := n.byName[g.Owner]
		if owner == nil || g.State != GroupRunning.String() {
			continue
		}
		switch monitored := own != "" && resultAt(own, i) != CheckNone; {
		case !monitored:
			g.Check = CheckNone
		case owner == n.self:
			g.Check = resultAt(own, i)
		case g.Assumed:
			g.Check = CheckUnknown
		default:
			g.Check = resultAt(owner.picture.checks, i)
		}
		for _, p := range n.others {
			if p != owner && p.alive() && n.stateThere(p, i) == GroupRunning {
				g.AlsoOn = append(g.AlsoOn, p.name)
			}
		}
	}
}
