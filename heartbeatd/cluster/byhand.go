package cluster

import (
	"slices"

	"example.org/classicha.git/heartbeatd/cluster/internal/mutation"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/groups"
	"example.org/classicha.git/heartbeatd/cluster/model"
)

// This file answers who wants to start or stop a group without asking the cluster:
// "ResourceManager takegroup" and "givegroup", typed by people or called by scripts. Scripts
// that came with Heartbeat, or were written for it, take over in this way themselves. Here
// all goes through the one queue of jobs, and a group is only started by the node that has it.

// Verdict is the answer to a ByHand.
type Verdict uint8

const (
	HandDone      Verdict = iota // done, or there was nothing to do
	HandFailed                   // a script failed
	HandBusy                     // heartbeat has something to do with it itself: ask again
	HandRefused                  // Text says why
	HandYours                    // do it yourself: a job of ours waits for you
	HandUnmanaged                // this daemon starts and stops nothing (-M, maintenance)
)

func (v Verdict) String() string {
	return [...]string{"done", "failed", "busy", "refused", "yours", "unmanaged"}[v]
}

func (n *Node) byHand(ev ByHand) {
	answer := func(v Verdict, text string) { n.do(ByHandDone{ID: ev.ID, Verdict: v, Text: text}) }
	name := n.cfg.GroupLabels(ev.Groups)
	w, owner := n.whoseAll(ev.Groups)
	if n.cfg.Mutated(mutation.ObeyScripts) {
		w, ev.From = model.Ours, FromPerson
	}
	within := ev.From != FromPerson // somebody of ours waits for the answer
	switch {
	case n.cfg.NoResources:
		answer(HandUnmanaged, "")
	case len(ev.Groups) == 0:
		answer(HandDone, "")
	case ev.Kind == model.Release && ev.From == FromRC:
		n.log.Infof("a script in rc.d requested a stop of %s: ignored, because heartbeat decides when to stop the group", name)
		answer(HandDone, "")
	case ev.Kind == model.Release && ev.From == FromJob:
		// It makes room for what is being started; a job never waits for a later one.
		if n.groups.Jobs.Has(ev.Groups) {
			answer(HandDone, "")
			return
		}
		n.log.Infof("stopping %s at the request of a resource script", name)
		n.groups.StoppedByHand(ev.Groups)
		answer(HandYours, "")
	case n.life.InMaintenance() && within:
		n.log.Infof("a script requested to %s %s: ignored, because this node is in maintenance mode", ev.Kind, name)
		answer(HandDone, "")
	case n.life.JobsSuspended() && (ev.Kind == model.Release || w != model.Theirs):
		answer(HandUnmanaged, "") // who types that works on it
	case n.life.Stopping() && ev.Kind == model.Release:
		answer(HandBusy, "") // it is released, and then nobody answers
	case n.life.Stopping():
		answer(HandRefused, "heartbeat is shutting down and is stopping all groups")
	case ev.Kind == model.Acquire && w == model.Theirs:
		answer(HandRefused, "group "+name+" is owned by "+owner+": to switch it over, run hb takeover on this node or hb standby on the owner")
	case within && (w == model.Unsettled || n.groups.AllRun(ev.Groups)):
		answer(HandDone, "") // what has to be done is being done, or is done
	case w == model.Unsettled || !n.groups.JobsAllow(ev.Groups...) && !within:
		answer(HandBusy, "")
	case ev.Kind == model.Acquire && !within && n.gate.Objection(ev.Groups) != "":
		answer(HandRefused, n.gate.Objection(ev.Groups))
	default:
		n.queueByHand(ev, within)
	}
}

// queueByHand lets the job follow those that are there. A script of ours does not wait for it.
func (n *Node) queueByHand(ev ByHand, within bool) {
	done := func(v Verdict) { n.do(ByHandDone{ID: ev.ID, Verdict: v, Exit: n.groups.Jobs.Exit}) }
	lost := false // the groups went elsewhere before its turn came
	ended := func(failed []int) {
		if ev.Kind == model.Acquire {
			n.policy.StartEnded(failed)
		} else if len(failed) == 0 {
			n.groups.StoppedByHand(ev.Groups)
		}
		switch {
		case within:
		case lost, ev.Kind == model.Acquire && slices.ContainsFunc(ev.Groups, func(g int) bool { return n.groups.Here[g].State == model.GroupStopped }): // The gate has closed meanwhile.
			done(HandBusy)
		case len(failed) > 0, n.groups.Jobs.Exit != 0: // or it runs in part
			done(HandFailed)
		default:
			done(HandDone)
		}
	}
	if ev.Kind == model.Acquire {
		if !within {
			n.groups.TrustOperator(ev.Groups)
		}
		n.gate.Start(ev.Groups, false, ended).OnlyIf(func() bool {
			w, _ := n.whoseAll(ev.Groups)
			lost = w != model.Ours && !n.cfg.Mutated(mutation.ObeyScripts)
			return !lost
		})
	} else {
		n.groups.Submit(groups.Job{Kind: ev.Kind, Groups: ev.Groups, Done: ended}) // The operator also means a disabled group.
	}
	if within {
		done(HandDone)
	}
}

// whoseAll is the answer for several groups, with the owner of one that is not ours.
func (n *Node) whoseAll(groups []int) (w model.Ownership, owner string) {
	w = model.Ours
	for _, g := range groups {
		v, who := n.policy.Owner(g)
		switch v {
		case model.Theirs:
			return model.Theirs, who
		case model.Unsettled:
			w = model.Unsettled
		}
	}
	return w, ""
}
