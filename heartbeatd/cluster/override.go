package cluster

import (
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/cluster/arbiter"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/roster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/problem"
)

// Override is what the operator can run on this node, if the lost node cannot be brought back.
type Override struct {
	Commands []string       `json:"commands"` // They are run in this order, and only when the lost node is powered off.
	DataLoss model.DataLoss `json:"data_loss"`
}

func (n *Node) viewOverrides(v *View) {
	loss := WorstLoss(v.Groups)
	for i := range v.Nodes {
		p := n.roster.OtherNode(v.Nodes[i].Name)
		if p == nil {
			continue
		}
		if p.AwaitsBoot() {
			v.Nodes[i].PoweredOn = true
		} else if commands := n.failover.OverrideCommands(p, loss.Answer); len(commands) > 0 {
			v.Nodes[i].Override = &Override{commands, loss}
		}
	}
}

// advice returns the risk, the safe way and the commands for the lost node p. It is empty if no
// command would help.
func (v *View) advice(p *roster.Peer) string {
	o := v.Nodes[slices.IndexFunc(v.Nodes, func(n NodeView) bool { return n.Name == p.Name })].Override
	if o == nil {
		return ""
	}
	ways := "start " + p.Name + " or reconnect it, or make sure that it is powered off and "
	commands := `"` + strings.Join(o.Commands, `" and then "`) + `"`
	commands = strings.ReplaceAll(commands, "hb_takeover", "hb takeover") // Commands keeps the name that programs match.
	if o.DataLoss.Answer == arbiter.NoLoss {
		return ways + "run " + commands + ", which loses no data"
	}
	return o.DataLoss.Text + "; " + ways + "accept the loss of its last writes with " + commands
}

// withAdvice adds the way out to the problem of a mirror whose writes wait for a lost peer.
func (n *Node) withAdvice(v *View, t problem.Trouble) problem.Trouble {
	waits := func(m model.MirrorView) bool { return m.Name == t.Subject && m.AwaitsFencing() }
	if i := slices.IndexFunc(n.roster.Others, func(p *roster.Peer) bool { return v.advice(p) != "" }); i >= 0 &&
		t.Kind == model.KindMirrorSuspended && slices.ContainsFunc(n.storage.Mirrors, waits) {
		t = t.Advise(problem.AfterSemicolon, v.advice(n.roster.Others[i]))
	}
	return t
}

// WorstLoss returns the answer for a takeover of all these groups.
func WorstLoss(groups []GroupView) model.DataLoss {
	loss := model.DataLoss{Answer: arbiter.NoLoss}
	for _, g := range groups {
		loss = loss.Worse(g.DataLoss)
	}
	return loss
}

func (n *Node) viewDataLoss(v *View) {
	for _, m := range n.storage.Mirrors {
		if g := n.cfg.Layout.GroupIndex(m.Group); g >= 0 && len(n.roster.Others) > 0 {
			if loss := n.storage.DataLoss(g, m.Resource()); loss.Answer != arbiter.NoLoss {
				v.Groups[g].DataLoss = v.Groups[g].DataLoss.Worse(loss)
			}
		}
	}
}
