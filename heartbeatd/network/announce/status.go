package announce

import (
	"cmp"
	"fmt"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/problem"
)

// This file turns the state of a Reconciler into a problem, a line of the status and log lines.

// The kinds of problems.
const (
	// KindPending is a transition: the traffic is being directed to the node.
	KindPending = "announce_pending"
	// KindFailed means that the traffic does not reach the active node, or that nothing shows that it does.
	KindFailed = "announce_failed"
	// KindUnreadable means that the service works as far as is known, but that a failover would not move its traffic.
	KindUnreadable = "announce_unreadable"
	// KindPartial means that some clients may not follow the announcement.
	KindPartial = "announce_partial"
	// KindStale means that a standby attracts traffic.
	KindStale = "announce_stale"
)

// The values of cluster.AnnouncementView.State.
const (
	StateStandby     = "standby"
	StatePending     = "pending"
	StateAnnounced   = "announced"
	StateUnconfirmed = "unconfirmed"
	StateFailed      = "failed"
)

func (r *Reconciler) state() string {
	inGrace := r.now.Before(r.graceEnd)
	switch {
	case r.serving.Role == cluster.RoleStandby:
		return StateStandby
	case r.known == here && r.err != "":
		return StateUnconfirmed
	case r.known == here, r.known == wasHere && inGrace:
		return StateAnnounced
	case r.serving.Role == cluster.RoleStarting, inGrace:
		// It is pending from the start on, so that no peer hears of the running group without hearing of this.
		return StatePending
	}
	return StateFailed
}

// Problem returns what is wrong. Its Kind is empty if nothing is.
func (r *Reconciler) Problem() problem.Trouble {
	state := r.state()
	if state == StateAnnounced && r.warning == "" || state == StateStandby && r.err == "" {
		return problem.Trouble{}
	}
	c := &r.cfg
	t, output := problem.Trouble{Subject: c.Subject}, r.err
	group := cmp.Or(c.GroupName, c.Group)
	switch {
	case state == StateAnnounced:
		t.Kind, output = KindPartial, r.warning
	case state == StatePending:
		t.Kind, t.Text, output = KindPending, "traffic is being directed to "+c.Node, ""
	case state == StateFailed:
		t.Kind, t.Critical = KindFailed, true
		t.Text = fmt.Sprintf("group %s runs on %s, ", group, c.Node)
		output = r.whereTrafficGoes() + ": " + r.obstacle() // A program may have named the target.
	case state == StateUnconfirmed:
		t.Kind, t.Text = KindUnreadable, fmt.Sprintf("%s cannot confirm that traffic still goes to it: ", c.Node)
	case r.known == here:
		t.Kind, t.Critical = KindStale, true
		t.Text = fmt.Sprintf("%s still attracts the traffic of group %s, which it does not run: ", c.Node, group)
	default:
		t.Kind, t.Text = KindUnreadable, fmt.Sprintf("traffic would not follow a failover to %s: ", c.Node)
	}
	t.Text = r.prefix() + t.Text
	return t.Quote("", output)
}

func (r *Reconciler) prefix() string { return "announce " + r.cfg.Subject + ": " }

func (r *Reconciler) whereTrafficGoes() string {
	switch {
	case r.known == elsewhere && r.target == "":
		return "traffic does not go there"
	case r.known == elsewhere:
		return "traffic goes to " + r.target
	case r.known == unread && r.target != "":
		return "traffic goes to " + r.target + " as far as is known"
	}
	return "it is unknown where traffic goes"
}

func (r *Reconciler) obstacle() string {
	switch {
	case r.err != "":
		return r.err
	case r.known != elsewhere:
		return "the read has not finished"
	case r.serving.Hold != "":
		return "it is not corrected, because " + r.serving.Hold
	}
	return "it is being corrected"
}

// View returns the line for the status.
func (r *Reconciler) View() cluster.AnnouncementView {
	c := &r.cfg
	v := cluster.AnnouncementView{Subject: c.Subject, Method: c.Method, Group: c.Group, State: r.state(), Reason: r.err, LastRead: r.lastRead}
	if v.State != StateStandby && r.known != unread {
		v.Target = r.target
	}
	return v
}

// logged is the problem that was logged last.
type logged struct {
	kind, text, err string
	at              time.Time
}

// relogAfter limits the lines about one problem whose text keeps changing.
const relogAfter = 5 * time.Minute

func (r *Reconciler) logProblem() {
	t, last := r.Problem(), r.logged
	switch {
	case t.Kind == KindPending, t.Text == last.text:
		return
	case t.Kind == "" && r.lastRead.Before(last.at):
		return // Only the role has changed. The next read shows whether the problem is over.
	case t.Kind == "":
		r.log(model.Info, "the problem is resolved")
	case t.Kind == last.kind && (last.err != "" || r.err == "") && r.now.Sub(last.at) < relogAfter:
		return
	case t.Critical:
		r.actions = append(r.actions, Log{model.Crit, t.Text})
	default:
		r.actions = append(r.actions, Log{model.Warn, t.Text})
	}
	r.logged = logged{t.Kind, t.Text, r.err, r.now}
}

func (r *Reconciler) log(level model.Level, text string) {
	r.actions = append(r.actions, Log{level, r.prefix() + text})
}
