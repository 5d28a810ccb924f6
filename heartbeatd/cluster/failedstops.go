package cluster

import (
	"fmt"
	"slices"

	"example.org/classicha.git/heartbeatd/message"
)

// This file keeps a failed stop visible after the group has left the state GroupStuck. That happens in two ways: the
// group is started again on the same node, where the next stop will probably fail too, or the daemon of that node ends,
// and a peer takes over although the group may still run there.

const kindLastStopFailed = "last_stop_failed"

// SavedFailedStop is a failed stop that is still reported after a restart in place.
type SavedFailedStop struct {
	Node string
	SavedStuck
}

// noteStops records the results of the stops in a job that has ended.
func (n *Node) noteStops(j *job, ev JobDone) {
	failed := ev.Stuck
	if j.kind == Release {
		failed = ev.Failed
		for _, g := range j.groups {
			n.here[g].lastStop = nil
		}
	}
	for _, g := range failed {
		if g < 0 || g >= len(n.here) {
			continue
		}
		n.here[g].lastStop = &failure{n.now, ev.Reason}
		if n.shutdown.phase != running { // alertTimers compares nothing on a node that is stopping
			n.alerts.RaiseFailure(n.alertSnapshot(), g)
		}
	}
}

// notePeerStops records the groups that p reports as not stoppable. A further attempt to stop one changes nothing.
func (n *Node) notePeerStops(p *peer) {
	pic := &p.picture
	before := pic.unstopped
	pic.unstopped = nil
	for g := range pic.runs {
		if s := n.stateThere(p, g); s == GroupStuck || s == GroupStopping && slices.Contains(before, g) {
			pic.unstopped = append(pic.unstopped, g)
		}
	}
}

// fencingEndsStops handles the message by which any node, also this one, reports the result of a fencing.
func (n *Node) fencingEndsStops(m *message.Message) {
	if p := n.byName[m.Get("node")]; p != nil && m.Get("result") == "OK" {
		p.picture.unstopped = nil
	}
}

// runsAfterFailedStop reports whether group g was started again here after its last stop had failed.
func (n *Node) runsAfterFailedStop(g int) bool {
	return n.here[g].lastStop != nil && n.here[g].state == GroupRunning
}

func (n *Node) failedStopTroubles() (list []Trouble) {
	for g := range n.here {
		if key := n.cfg.Groups[g].Key; n.runsAfterFailedStop(g) {
			list = append(list, Trouble{Kind: kindLastStopFailed, Subject: key,
				Text: fmt.Sprintf("the last stop of group %s failed on %s, so a switchover may fail (fix the cause, then run hb_cleanup)", key, n.cfg.Node)})
		}
	}
	return list
}

// viewFailedStops adds the failed stops that the states of the groups no longer show.
func (n *Node) viewFailedStops(v *View) {
	for g := range n.here {
		if f := n.here[g].lastStop; n.runsAfterFailedStop(g) {
			v.Failures = append(v.Failures, FailureView{Time: f.at, Node: n.cfg.Node, Group: n.cfg.Groups[g].Key, Op: "stop", Reason: f.reason})
		}
	}
	for _, p := range n.others {
		if p.alive() {
			for _, t := range p.picture.ails {
				if t.Kind == kindLastStopFailed {
					v.Failures = append(v.Failures, FailureView{Node: p.name, Group: t.Subject, Op: "stop"})
				}
			}
			continue
		}
		for _, g := range p.picture.unstopped {
			key := n.cfg.Groups[g].Key
			v.Failures = append(v.Failures, FailureView{Node: p.name, Group: key, Op: "stop"})
			v.addTrouble(Trouble{Node: n.cfg.Node, Kind: "group_may_still_run", Subject: key, Critical: true,
				Text: fmt.Sprintf("group %s may still run on %s, where its stop failed (stop it there or power that node off, then run hb_cleanup)", key, p.name)})
		}
	}
}

// forgetFailedStops is hb_cleanup for the groups that contain a resource.
func (n *Node) forgetFailedStops(resource string) (list []Forgotten) {
	for g, group := range n.cfg.Groups {
		if resource != "" && !slices.ContainsFunc(group.Resources, func(r string) bool { return meant(resource, r) }) {
			continue
		}
		if n.runsAfterFailedStop(g) {
			n.here[g].lastStop = nil
			list = append(list, Forgotten{group.Key, n.cfg.Node, 1})
		}
		for _, p := range n.others {
			pic := &p.picture
			reported := func(t Trouble) bool { return t.Kind == kindLastStopFailed && t.Subject == group.Key }
			if i := slices.Index(pic.unstopped, g); i >= 0 && !p.alive() {
				pic.unstopped = slices.Delete(pic.unstopped, i, i+1)
			} else if !p.alive() || !slices.ContainsFunc(pic.ails, reported) {
				continue
			}
			pic.ails = slices.DeleteFunc(pic.ails, reported)
			list = append(list, Forgotten{group.Key, p.name, 1})
		}
	}
	for _, f := range list {
		n.log(Info, "the failed stop of group %s on %s has been cleared", f.Resource, f.Node)
	}
	return list
}

func (n *Node) savedFailedStops() (list []SavedFailedStop) {
	for g := range n.here {
		if f := n.here[g].lastStop; n.runsAfterFailedStop(g) {
			list = append(list, SavedFailedStop{n.cfg.Node, SavedStuck{Group: n.cfg.Groups[g].Key, Time: f.at, Reason: f.reason}})
		}
	}
	for _, p := range n.others {
		for _, g := range p.picture.unstopped {
			list = append(list, SavedFailedStop{p.name, SavedStuck{Group: n.cfg.Groups[g].Key}})
		}
	}
	return list
}

func (n *Node) initFailedStops(saved Saved) {
	list := slices.Clone(saved.FailedStops)
	for _, s := range saved.Stuck {
		list = append(list, SavedFailedStop{n.cfg.Node, s})
	}
	for _, s := range list {
		p, g := n.byName[s.Node], slices.IndexFunc(n.cfg.Groups, func(g Group) bool { return g.Key == s.Group })
		switch {
		case p == nil || g < 0:
		case p == n.self:
			n.here[g].lastStop = &failure{s.Time, s.Reason}
		default:
			p.picture.unstopped = append(p.picture.unstopped, g)
		}
	}
}
