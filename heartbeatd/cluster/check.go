package cluster

import (
	"fmt"
	"slices"

	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/member"
	"example.org/classicha.git/heartbeatd/cluster/internal/mutation"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/groups"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/roster"
	"example.org/classicha.git/heartbeatd/cluster/model"
)

// checking enables checkInvariants. Only tests set it.
var checking bool

// checkInvariants panics if the state after a Step is inconsistent, or if the Step has taken a forbidden action.
func (n *Node) checkInvariants() {
	// With a rule disabled, the simulation's checkers must notice the fault, and a panic would end their run.
	if !checking || (mutation.Enabled && !n.cfg.Mutated(mutation.None)) {
		return
	}
	if err := firstViolation(n); err != nil {
		panic(fmt.Sprintf("cluster: %s: %v", n.cfg.Node, err))
	}
}

func firstViolation(n *Node) error {
	if l := n.life; l.Stopping() && l.Reloading || !l.Stopping() && (l.Halting || l.LeavingQuorum) {
		return fmt.Errorf("the life cycle has a flag of another phase than %d", l.Phase)
	}
	for _, p := range n.roster.Others {
		if err := checkPeer(n, p); err != nil {
			return err
		}
	}
	for g := range n.groups.Here {
		if err := checkGroup(n, g); err != nil {
			return err
		}
	}
	for _, a := range n.acts {
		if err := checkAction(n, a); err != nil {
			return err
		}
	}
	return nil
}

func checkPeer(n *Node, p *roster.Peer) error {
	state, fence := p.State(), p.Fence()
	switch {
	case state.Dead() && p.Status != model.StatusDead:
		return fmt.Errorf("%s is %s, but has the status %s", p.Name, state, p.Status)
	case state == member.Unknown && p.WasHeard():
		return fmt.Errorf("%s has been heard, but is still unknown", p.Name)
	case fence == nil:
	case n.life.Withdrawn != "":
		return fmt.Errorf("a fence operation against %s is pending on a node that must not fence", p.Name)
	case fence.Running && !p.Fencing.Runs(fence.ID):
		return fmt.Errorf("the fence operation against %s waits for an agent that does not run", p.Name)
	case !fence.Running && fence.RetryAt.IsZero():
		return fmt.Errorf("the fence operation against %s neither runs nor has a retry time", p.Name)
	}
	return nil
}

func checkGroup(n *Node, g int) error {
	h, key := &n.groups.Here[g], n.cfg.Groups[g].Key
	inJob := n.groups.Jobs.Of(g) != nil
	moving := h.State == model.GroupStopping || (h.State == model.GroupStarting && !h.Interrupted)
	switch {
	case moving && !inJob:
		return fmt.Errorf("group %s is %s without a job", key, h.State)
	case n.groups.Jobs.Pending(g) != (inJob || slices.ContainsFunc(n.groups.Jobs.Queue, func(j *groups.Job) bool { return slices.Contains(j.Groups, g) })):
		return fmt.Errorf("the count of the jobs of group %s is wrong", key)
	case n.groups.Here[g].Deferred && h.State == model.GroupRunning:
		return fmt.Errorf("group %s runs, but its start is deferred", key)
	}
	return nil
}

// checkAction checks an action of the last Step. A job is started at the end of a Step, so the state is still the one in
// which that was decided.
func checkAction(n *Node, a Action) error {
	switch a := a.(type) {
	case Fence:
		if !n.cfg.Fencing || a.Node == n.cfg.Node {
			return fmt.Errorf("%s is fenced by itself or without a fence device", a.Node)
		}
		if n.life.InMaintenance() && !n.failover.FenceEvidence(n.roster.ByName[a.Node]).Suspended {
			return fmt.Errorf("%s is fenced in maintenance mode, although no mirror waits for that", a.Node)
		}
	case Run:
		j := n.groups.Jobs.WithID(a.Job)
		if j == nil || slices.ContainsFunc(a.Groups, func(g int) bool { return n.groups.Jobs.Of(g) != j }) {
			return fmt.Errorf("job %d is started, but is not the running one of its groups", a.Job)
		}
		if n.life.JobsSuspended() {
			return fmt.Errorf("a job of the kind %s is started in maintenance mode", a.Kind)
		}
		if a.Kind == model.Acquire && (n.gate.Refuses() || !n.votes.MayStart()) {
			return fmt.Errorf("groups %v are started on a node that is stopping, withdrawn or without quorum", a.Groups)
		}
	}
	return nil
}
