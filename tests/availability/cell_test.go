package availability

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"example.org/classicha.git/tests/internal/machines"
	"example.org/classicha.git/tests/kit/testkit"
)

const (
	// defaultWatch is how long a fault stays unless the service moves. It outlasts the lease and the stop time that hb_init writes.
	defaultWatch = 30 * time.Second
	defaultHeal  = 60 * time.Second // how long redundancy may take to return after the repair
	steady       = 5 * time.Second  // The service has resumed when it has worked for this long.
	pairWatch    = 35 * time.Second // how long both faults of a pair stay
)

// cell is a fault, or a pair of faults, in one setup and state.
type cell struct {
	setup setup
	state state
	fault
	second  *fault
	delay   time.Duration // between the faults of a pair
	untimed bool          // The service must resume, but the outage has no limit.
}

func (c cell) String() string {
	if c.state.name != "" {
		return c.state.name + ":" + c.faultNames()
	}
	return c.faultNames()
}

func (c cell) faultNames() string {
	if c.second != nil {
		return fmt.Sprintf("%v+%v+%v", c.fault, c.delay, c.second)
	}
	return c.fault.String()
}

// timeout returns how long the fault stays if the service does not resume.
func (c cell) timeout() time.Duration {
	switch {
	case c.exempt():
		return pairWatch
	case c.untimed:
		return 3 * time.Minute
	}
	return time.Minute
}

// trial is one run of a cell.
type trial struct {
	*cluster
	result    *result
	wasActive *machines.Machine
	damaged   []*machines.Machine // The state or a fault has hit these nodes. The others are healthy.
	repairs   []func() error
	recorded  time.Time       // The result has the resets before this time.
	notes     strings.Builder // for the cell's log
}

// measure runs a cell and fills in its result. It ends the test if the cluster is of no use for another cell.
func (c *cluster) measure(r *result) {
	must(c.t, testkit.Wait(time.Minute, "a node has the virtual IP", func() bool { return len(c.owners()) > 0 }))
	// drbdd evicts sooner and for longer after an earlier eviction. These commands make each cell a first fault.
	must(c.t, c.onBoth(func(m *machines.Machine) error { return shell(m, "drbdadm net-options r0 && drbdadm disk-options r0") }))
	if c.installed == rentedRare { // A node that has booted learns the balancer's address from three checks.
		time.Sleep(3 * c.installed.checkInterval())
	}
	c.inPair = r.second != nil
	t := &trial{cluster: c, result: r, wasActive: c.owners()[0], recorded: time.Now()}
	defer t.finish(time.Now())

	t.enter(r.state)
	c.hadAddress(c.peer(t.wasActive)).Store(false)
	c.setSlowBoot(!r.needsBoot())
	zero := t.inject(r.fault)
	if r.state.endsWithFault {
		must(c.t, t.repairs[0]())
	}
	if r.second != nil {
		time.Sleep(r.delay)
		t.inject(*r.second)
		time.Sleep(pairWatch)
		r.resumed = c.client.served(steady)
	} else {
		r.resumed = t.observe(zero)
	}
	r.outage = c.client.outage(zero)
	t.note("repair; the status was:\n" + c.status())
	c.setSlowBoot(false)
	for _, repair := range t.repairs {
		must(c.t, repair())
	}

	repaired := time.Now()
	if r.mayFork() { // Only the operator can end the split brain.
		r.heal = briefly
	}
	if c.await(cmp.Or(r.heal, defaultHeal), isRedundant) {
		r.redundant = time.Since(repaired)
	} else {
		t.note("an operator is needed; the status is:\n" + c.status())
	}
	if r.resumed {
		r.outage = c.client.outage(zero) // The return of the repaired part can interrupt the service too.
	}
	t.note("restore")
	must(c.t, c.restore())
	var err error
	_ = testkit.Wait(time.Minute, "the rows are read", func() bool { r.lost, err = c.client.lost(); return err == nil })
	must(c.t, err)
	r.complete = true
}

// inject causes a fault, and returns the time from which the outage counts. That time can be in the future.
func (t *trial) inject(f fault) time.Time {
	target, start := t.wasActive, time.Now()
	if f.role == standby {
		target = t.peer(target)
	}
	if f.role != both {
		t.damaged = append(t.damaged, target)
	}
	t.note(fmt.Sprintf("inject %v; the active node was %s", f, t.wasActive.Name()))
	if err := f.effect(t.cluster, target, true); errors.Is(err, errNoTarget) && len(t.repairs) > 0 {
		t.note(err.Error())
		t.result.missed = true
	} else {
		must(t.t, err)
	}
	repair := sync.OnceValue(func() error { return f.effect(t.cluster, target, false) })
	t.repairs = append(t.repairs, repair)
	if f.lasts > 0 {
		timer := time.AfterFunc(f.lasts, func() { _ = repair() }) // measure gets the error from its own call.
		t.t.Cleanup(func() { timer.Stop() })
	}
	if f.total {
		return time.Now().Add(f.lasts)
	}
	return start
}

// observe waits until the cluster has dealt with a single fault, and reports whether the service works.
func (t *trial) observe(zero time.Time) bool {
	r := t.result
	for ; time.Since(zero) < r.timeout(); time.Sleep(tick) {
		moved := r.lasts == 0 && !r.state.moves && t.hasMoved()
		if (moved || time.Since(zero) > cmp.Or(r.watch, defaultWatch)) && t.client.served(steady) && t.client.served(time.Second) {
			return true
		}
	}
	return t.client.outage(time.Now().Add(-briefly)) < 2*steady // A slow service still counts.
}

func (t *trial) hasMoved() bool {
	return slices.Equal(t.owners(), []*machines.Machine{t.peer(t.wasActive)})
}

// recordResets adds the resets that have happened since its last call.
func (t *trial) recordResets() {
	r, since := t.result, t.recorded
	t.recorded = time.Now()
	for _, m := range t.Nodes() {
		for _, reset := range m.Resets() {
			if reset.Time.Before(since) {
				continue
			}
			who := roleOf(m, t.wasActive)
			if !slices.Contains(t.damaged, m) {
				who, r.healthyReset = "healthy "+who, true
			}
			r.resets = append(r.resets, fmt.Sprintf("%s (%s, %.0f s)", who, reset.Cause, reset.Time.Sub(since).Seconds()))
		}
	}
}

func (t *trial) note(text string) {
	fmt.Fprintln(&t.notes, time.Now().UTC().Format(time.StampMicro), text)
}

// finish records what happened to the machines, prints the row, and saves the journals if HB_LOGS names a directory.
func (t *trial) finish(start time.Time) {
	r := t.result
	r.twoOwners = time.Duration(t.twoOwners.Swap(0)) * tick
	r.failover = t.hadAddress(t.peer(t.wasActive)).Load()
	t.recordResets()
	t.note(fmt.Sprintf("the cell took %.0f s", time.Since(start).Seconds()))
	fmt.Println(r.row())
	if dir := os.Getenv("HB_LOGS"); dir != "" {
		name := fmt.Sprintf("%s-%s.log", r.setup, strings.NewReplacer("/", "-", ":", "-").Replace(r.String()))
		must(t.t, os.MkdirAll(dir, 0o755))
		must(t.t, os.WriteFile(filepath.Join(dir, name), []byte(table([]*result{r})+t.notes.String()+t.journals(start)), 0o644))
	}
}
