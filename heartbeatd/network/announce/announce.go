// Package announce makes the traffic of a group follow the group where gratuitous ARP cannot: through a route, a DNS
// record or a provider's API (announce in haext.cf). The package is pure; package backend performs its calls.
//
// A Reconciler never trusts that a change has worked or has lasted. The active node reads where the traffic goes, sets it if
// that is wrong, and reads again:
//
//	        +------------ right: wait 1 s, 2 s, 4 s ... up to the interval -----------+
//	        v                                                                         |
//	---->  Get  -- wrong -->  Set  -- done -->  Get (verifies)  ----------------------+
//	        ^                  |                 |
//	        +--- the same waits, up to 30 s -----+  after an error, or if it is still wrong
//
// A Set that the previous owner has sent can take effect after the failover, and no back end can prevent that. So a node
// cancels its Set as soon as it may no longer serve, and the waits start again at 1 s whenever the node becomes active or
// a peer is lost or returns. They do not start again after a correction: two nodes in a split brain would otherwise
// exhaust the provider's rate limit.
//
// The standby only reads, once an hour. It never changes a target that the nodes share, because the new owner may
// already have set it. A route is different: each node has its own, and one that stays on the standby attracts traffic.
package announce

import (
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
)

const (
	firstWait    = time.Second
	activeRetry  = 30 * time.Second // the longest wait of an active node whose traffic is not confirmed
	standbyRetry = time.Minute      // the longest wait of a standby whose read has failed
	standbyEvery = time.Hour
	// grace is how long an announcement may take before that is a problem. An error ends it at once.
	grace = 10 * time.Second
)

// Config describes one announcement.
type Config struct {
	Node    string // this node
	Group   string // the key of the group
	Subject string // the address, or the DNS name
	Method  string
	// GroupName is for messages, and may be empty.
	GroupName string
	// PerNode says that each node has its own announcement, which the standby has to withdraw.
	PerNode bool
	// Interval is the time between the reads of the active node when all is well.
	Interval time.Duration
}

// Op is an operation of a back end.
type Op uint8

// The operations.
const (
	Get      Op = iota + 1 // Read where the traffic goes.
	Set                    // Direct it to this node.
	Withdraw               // Remove this node's own announcement. It is used only with Config.PerNode.
)

// Reading is the answer to a Get.
type Reading struct {
	Here    bool   // The traffic that the announcement controls goes to this node and nowhere else.
	Target  string // Otherwise it goes to this node or address. Empty means nowhere.
	Warning string // With Here, this says why some clients may go elsewhere all the same. A Set would not help.
}

// Result ends a call. Err is empty if the call has succeeded.
type Result struct {
	Reading
	Err string
}

// Action is something that the shell must do.
type Action interface{ action() }

// Call starts an operation. The shell must report its end with a Result, also if it was canceled. There is only one call at
// a time.
type Call struct{ Op Op }

// Cancel ends the running call as soon as possible.
type Cancel struct{}

// Log is a line for the log.
type Log struct {
	Level model.Level
	Text  string
}

func (Call) action()   {}
func (Cancel) action() {}
func (Log) action()    {}

// knowledge is what the node knows of the traffic since it took its role.
type knowledge uint8

const (
	unread    knowledge = iota
	here                // The last read found that it goes to this node.
	wasHere             // The same, but a peer may have changed it since.
	elsewhere           // The last read found that it does not.
)

// call is the operation that is running. The zero value means none.
type call struct {
	op       Op
	verifies bool // This Get follows a successful Set or Withdraw.
	canceled bool // The result is to be ignored.
}

// Reconciler is the state of one announcement on one node.
type Reconciler struct {
	cfg     Config
	serving cluster.Serving
	now     time.Time
	actions []Action

	call call
	due  time.Time     // when the next Get starts; zero means at once
	wait time.Duration // the next wait between two rounds

	known    knowledge
	target   string    // with unread, the node that ran the group last; with elsewhere, Reading.Target
	err      string    // why the last round has failed
	warning  string    // with here and wasHere, Reading.Warning
	errOp    Op        // the operation that has caused err
	graceEnd time.Time // until then, an announcement that is not confirmed is no problem
	goodFrom time.Time // since when every round has found what it should; zero if the last one has not
	lastRead time.Time

	logged logged
}

// New returns the reconciler of a node that does not run the group.
func New(cfg Config) *Reconciler { return &Reconciler{cfg: cfg, wait: firstWait} }

// Step takes the node's part in serving the group, and the result of the running call if that has ended. Both come in one
// step so that no result is acted on with an outdated permission. The returned slice is valid until the next Step.
func (r *Reconciler) Step(now time.Time, s cluster.Serving, result *Result) []Action {
	r.now, r.actions = now, r.actions[:0]
	ended := call{}
	if result != nil {
		ended, r.call = r.call, call{}
	}
	if obsolete := r.observe(s); obsolete(ended.op) {
		ended.canceled = true
	} else if obsolete(r.call.op) && !r.call.canceled {
		r.call.canceled = true
		r.actions = append(r.actions, Cancel{})
	}
	if ended.op != 0 && !ended.canceled {
		r.finish(ended, *result)
	}
	if r.waits() && !now.Before(r.due) {
		r.start(call{op: Get})
	}
	r.logProblem()
	return r.actions
}

// Next is the earliest time at which Step must be called although nothing has happened. Zero means never.
func (r *Reconciler) Next() (next time.Time) {
	if r.waits() {
		next = r.due
	}
	if r.graceEnd.After(r.now) && (next.IsZero() || r.graceEnd.Before(next)) {
		next = r.graceEnd
	}
	return next
}

// MustWithdraw reports whether this node's own announcement has to be gone. A daemon that ends cannot wait for the next
// round, and nothing would withdraw it afterwards.
func (r *Reconciler) MustWithdraw() bool {
	return r.cfg.PerNode && r.serving.Role == cluster.RoleStandby
}

func (r *Reconciler) waits() bool { return r.call.op == 0 && r.serving.Role != cluster.RoleStarting }

func (r *Reconciler) maySet() bool {
	return r.serving.Role == cluster.RoleActive && r.serving.Hold == ""
}

// observe applies a change in the cluster. The returned function says which operations the change has made obsolete.
func (r *Reconciler) observe(s cluster.Serving) (obsolete func(Op) bool) {
	old := r.serving
	r.serving = s
	switch {
	case s.Role != old.Role:
		if old.Role == cluster.RoleActive || r.known != unread {
			r.target = ""
		}
		r.known, r.err, r.goodFrom, r.graceEnd = unread, "", time.Time{}, time.Time{}
		if s.Role == cluster.RoleActive {
			r.graceEnd = r.now.Add(grace)
		}
		r.due, r.wait = r.now, firstWait
		obsolete = func(op Op) bool { return op != 0 }
	case s.Role == cluster.RoleActive && s != old:
		if r.known == here {
			r.known, r.graceEnd = wasHere, r.now.Add(grace)
		}
		r.due, r.wait = r.now, firstWait
		obsolete = func(op Op) bool { return op == Get || op == Set && !r.maySet() }
	default:
		obsolete = func(Op) bool { return false }
	}
	if s.Role == cluster.RoleStandby && s.ActivePeer != "" && !r.cfg.PerNode {
		r.target = s.ActivePeer
	}
	return obsolete
}

func (r *Reconciler) start(c call) {
	r.call = c
	r.actions = append(r.actions, Call{c.op})
}

// finish acts on the result of a call.
func (r *Reconciler) finish(c call, result Result) {
	switch {
	case result.Err != "":
		r.err, r.errOp, r.graceEnd = result.Err, c.op, time.Time{}
		r.retryLater()
	case c.op != Get:
		r.start(call{op: Get, verifies: true})
	case r.serving.Role == cluster.RoleActive:
		r.readAsActive(c, result.Reading)
	default:
		r.readAsStandby(c, result.Reading)
	}
}

func (r *Reconciler) readAsActive(c call, reading Reading) {
	r.lastRead = r.now
	if reading.Here {
		if c.verifies {
			r.log(model.Info, "traffic now goes to "+r.cfg.Node)
		}
		r.known, r.target, r.warning, r.graceEnd = here, r.cfg.Node, reading.Warning, time.Time{}
		r.succeed()
		r.backOff(r.cfg.Interval)
		return
	}
	if r.known == here || r.known == wasHere {
		r.graceEnd = time.Time{} // This is an outage, not a part of a switchover.
	}
	r.known, r.target = elsewhere, reading.Target
	r.correct(c, Set, r.maySet())
}

func (r *Reconciler) readAsStandby(c call, reading Reading) {
	r.lastRead = r.now
	if r.cfg.PerNode && reading.Here {
		r.known = here
		r.correct(c, Withdraw, true)
		return
	}
	if c.verifies {
		r.log(model.Info, "withdrawn, because the group does not run on "+r.cfg.Node)
	}
	r.known, r.due, r.wait = unread, r.now.Add(standbyEvery), firstWait
	if r.cfg.PerNode {
		r.due = r.now.Add(r.cfg.Interval)
	}
	r.succeed()
}

// correct follows a read that has not found what it should.
func (r *Reconciler) correct(c call, op Op, permitted bool) {
	if r.errOp == Get || !permitted {
		r.err = ""
	}
	switch {
	case c.verifies:
		r.err, r.errOp = "the change was reported as successful, but has had no effect", op
		r.retryLater()
	case permitted:
		r.endGoodPeriod()
		r.start(call{op: op})
	default:
		r.retryLater()
	}
}

func (r *Reconciler) succeed() {
	r.err = ""
	if r.goodFrom.IsZero() {
		r.goodFrom = r.now
	}
}

// endGoodPeriod lets the waits start again if all was well for long. A peer that keeps changing the target does so
// within one interval.
func (r *Reconciler) endGoodPeriod() {
	if !r.goodFrom.IsZero() && r.now.Sub(r.goodFrom) > 2*r.cfg.Interval {
		r.wait = firstWait
	}
	r.goodFrom = time.Time{}
}

func (r *Reconciler) retryLater() {
	r.endGoodPeriod()
	if r.serving.Role == cluster.RoleStandby && !r.cfg.PerNode {
		r.backOff(standbyRetry)
	} else {
		r.backOff(min(activeRetry, r.cfg.Interval))
	}
}

func (r *Reconciler) backOff(longest time.Duration) {
	wait := min(r.wait, longest)
	r.due, r.wait = r.now.Add(wait), 2*wait
}
