package install

import (
	"slices"
	"strings"
	"time"
)

const (
	roundInterval = 500 * time.Millisecond
	// settleTime is how long the client must be served before the faults are repaired.
	// It is longer than deadtime, so that a fault without an immediate effect can have one.
	settleTime = 5 * time.Second
	// recoveryLimit includes the minute after which a group that failed everywhere is tried again.
	recoveryLimit = 2 * time.Minute
)

// run plays schedules on a cluster. The client observes the cluster all the time.
type run struct {
	*cluster
	active  string    // the last node that was the only one to answer
	changed time.Time // when the client last went from being served to failing, or back
	last    observation
}

// play injects the faults of a schedule, waits for their effect, repairs them, and waits for OK.
// All failures go to the timeline.
func (r *run) play(s schedule) {
	r.timeline.reset()
	if !r.prepare(s.active) {
		return
	}
	var repairs, followUps []func()
	for i, step := range s.steps {
		n, f := r.node(r.active), faults[step.fault]
		if step.standby {
			n = r.peer(n)
		}
		r.act("FAULT "+step.fault, n, f.inject)
		switch repair := func() { r.act("REPAIR "+step.fault, n, f.repair) }; {
		case f.repair == nil:
		case f.kind == operation:
			followUps = append(followUps, repair)
		default:
			repairs = append(repairs, repair)
		}
		if i < len(s.steps)-1 {
			r.watch(step.pause, func() bool { return false })
		}
	}

	// An outage is left alone until the judge has had its say.
	injected := time.Now()
	r.watch(3*detectionTime, func() bool {
		if r.last.AllServed() {
			return time.Since(injected) > settleTime && time.Since(r.changed) > settleTime/2
		}
		return time.Since(injected) > settleTime && r.last.Start.Sub(r.changed) > detectionTime+settleTime
	})
	for _, repair := range slices.Backward(repairs) {
		repair()
	}
	r.awaitOK("no recovery", followUps...)
}

// prepare waits until the cluster is healthy, with the group on the given node.
func (r *run) prepare(active string) bool {
	if !r.healthy() && !r.awaitOK("no healthy start") {
		return false
	}
	if r.active == active {
		return true
	}
	r.act("PREPARE switchover", r.node(r.active), faults["switchover"].inject)
	if !r.watch(recoveryLimit, func() bool { return r.active == active && r.healthy() }) {
		r.timeline.fail("no healthy start", "the switchover to "+active+" did not succeed")
		return false
	}
	return true
}

// healthy reports whether all nodes say OK, not BUSY, and exactly one of them serves.
func (r *run) healthy() bool {
	for _, status := range r.last.status {
		if !strings.HasPrefix(status, "OK") {
			return false
		}
	}
	return r.last.AllOK() && r.last.AllServed() && len(r.last.Owners()) == 1
}

// operatorScript ends maintenance mode, and tells a node that the faults are repaired: it remembers flapping links and
// failed services until then.
const operatorScript = `if hb_mon -s | grep -q "hb_link reset"; then hb_link reset
elif hb_maint | grep -q ^$(hostname):; then hb_maint off
else hb_cleanup; fi`

// awaitOK waits until the cluster has been healthy for some rounds. Meanwhile the operator follows up on the commands of
// the schedule, and runs operatorScript.
func (r *run) awaitOK(failure string, followUps ...func()) bool {
	streak := 0
	for end := time.Now().Add(recoveryLimit); time.Now().Before(end); {
		if streak == 0 {
			for _, followUp := range followUps {
				followUp()
			}
			r.during(func() {
				for _, n := range r.nodes {
					if out, err := n.Try("sh", "-c", operatorScript); err == nil {
						r.timeline.add("%s: the operator reads: %s", n.Name(), strings.ReplaceAll(out, "\n", "; "))
					}
				}
			})
		}
		if r.watch(settleTime, func() bool {
			if streak++; !r.healthy() {
				streak = 0
			}
			return streak > 3
		}) {
			return true
		}
	}
	r.timeline.fail(failure, "the cluster is not OK after "+recoveryLimit.String())
	return false
}

// act injects or repairs a fault.
func (r *run) act(what string, n *node, action func(*cluster, *node) error) {
	r.timeline.add("%s on %s", what, n.Name())
	r.during(func() {
		if err := action(r.cluster, n); err != nil {
			r.timeline.fail("harness", err.Error())
		}
	})
}

// during observes the cluster while f runs. Every command on a node has a timeout, so f ends.
func (r *run) during(f func()) {
	done := make(chan struct{})
	go func() {
		defer close(done)
		f()
	}()
	for {
		select {
		case <-done:
			return
		case <-time.After(time.Until(r.last.Start.Add(roundInterval))):
			r.round()
		}
	}
}

// watch observes the cluster until done says so after a round. It returns false at the limit.
func (r *run) watch(limit time.Duration, done func() bool) bool {
	for end := time.Now().Add(limit); time.Now().Before(end); {
		time.Sleep(time.Until(r.last.Start.Add(roundInterval)))
		if r.round(); done() {
			return true
		}
	}
	return false
}

func (r *run) round() {
	o := r.observe()
	r.timeline.observed(o)
	for _, v := range r.judge.Observe(o.Round) {
		r.timeline.fail(string(v.Rule), v.Text)
	}
	if owners := o.Owners(); len(owners) == 1 {
		r.active = owners[0]
	}
	if o.AllServed() != r.last.AllServed() {
		r.changed = o.Start
	}
	r.last = o
}
