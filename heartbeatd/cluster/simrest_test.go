package cluster

import (
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/notify"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/monitor"
)

// This file ends the rest after the faults when the cluster has settled. Its full length is for the slowest case: in most
// seeds the nodes would only exchange keepalives.

// course is how much a run does.
type course int

const (
	briefRun   course = iota // The rest ends when the cluster has settled.
	fullRun                  // It shows what goes wrong after a long quiet.
	crowdedRun               // This is a fullRun with ten more faults.
)

func courseOf(seed uint64) course {
	switch seed % 11 {
	case 0, 4:
		return fullRun
	case 8:
		return crowdedRun
	}
	return briefRun
}

// quietFor is longer than an alert waits for the word of one other node.
const quietFor = notify.Turn + 2*time.Second

// After also notes that the world has plans. Short delays are those of routine answers.
func (w *simWorld) After(d time.Duration, call func()) {
	if d > time.Second {
		w.planned = max(w.planned, w.Now()+d)
	}
	w.World.After(d, call)
}

// noteWork notes what a node does beside its routine.
func (w *simWorld) noteWork(a Action) {
	switch a := a.(type) {
	case Send:
		if a.Type == "status" || a.Type == "NS_ackmsg" {
			return
		}
	case Log:
		if a.Level == model.Debug {
			return
		}
	case Run, Alert, Fence:
	default:
		return
	}
	w.worked = w.Now()
}

// rest lets time pass until end at most, and checks that all is well.
func (w *simWorld) rest(end time.Duration) {
	brief := w.course == briefRun
	for w.worked = w.Now(); brief && w.Now()+time.Second < end; {
		if w.RunUntil(w.Now() + time.Second); w.settled() && w.wellAlready() {
			return
		}
	}
	w.RunUntil(end)
	w.checkRest()
}

// settled: nothing has happened for long, and nothing is known to be due.
func (w *simWorld) settled() bool {
	since := w.Now() - 2*w.base.Deadtime // what happened before has been noticed
	waits := func(n *simNode) bool {
		c := n.core
		return c == nil || since < max(n.deaf, n.booting) || !c.groups.Jobs.Idle() || !c.alerts.Next().IsZero() || !c.failover.WaitEnd.IsZero() || hasIllService(c)
	}
	return w.Now() > w.worked+quietFor+w.base.FailbackDelay && since > w.planned && !slices.ContainsFunc(w.nodes, waits)
}

// hasIllService: its group may be about to leave.
func hasIllService(n *Node) bool {
	for i := range n.cfg.Monitors {
		if state, failing, _ := n.services.Status(i); failing && state != monitor.Off {
			return true
		}
	}
	return false
}

// wellAlready tries the checks of the end. What they find may pass in the time that is left.
func (w *simWorld) wellAlready() bool {
	errs, trace := len(w.errs), len(w.trace)
	w.checkRest()
	well := len(w.errs) == errs
	w.errs, w.trace = w.errs[:errs], w.trace[:trace]
	return well
}
