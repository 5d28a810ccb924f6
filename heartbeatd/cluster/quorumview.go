package cluster

import (
	"cmp"
	"fmt"

	"example.org/classicha.git/heartbeatd/cluster/arbiter"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/votes"
	"example.org/classicha.git/heartbeatd/cluster/problem"
)

// This file is what people see of quorum, and what they can say about it.

// IsOff is a person's word that a lost node is off, and stays so until it can be heard.
type IsOff struct{ Node string }

func (IsOff) event() {}

// QuorumView is there if no_quorum is not ignore.
type QuorumView struct {
	Have     bool         `json:"have"`
	Votes    int          `json:"votes"`
	Expected int          `json:"expected"`
	Policy   string       `json:"policy"`
	Word     string       `json:"word,omitempty"` // of two nodes: both, alone, out
	Witness  *WitnessView `json:"witness,omitempty"`
}

// WitnessView is the third machine.
type WitnessView struct {
	Host   string `json:"host"`   // set by the daemon
	Status string `json:"status"` // up, dead
	MS     int64  `json:"ms"`     // how long its last answer took
	Baton  string `json:"baton"`  // free, or who has it
}

func (n *Node) viewQuorum(v *View) {
	add := func(t problem.Trouble) {
		t.Node = n.cfg.Node
		v.Troubles, v.Warnings = append(v.Troubles, t), append(v.Warnings, t.Text)
	}
	if n.cfg.NextQuorum != nil {
		add(problem.Trouble{Kind: "quorum_change_pending", Subject: n.cfg.Node, Text: votes.PendingText})
	}
	for _, p := range n.roster.Others {
		if n.life.Joined && n.failover.AwaitsOperator(p) {
			t := problem.Trouble{Kind: "takeover_blocked", Subject: p.Name, Text: arbiter.Unproven.About(p.Name) + ", so there is no failover", Critical: true}
			add(t.Advise(problem.AfterSemicolon, v.advice(p)))
		}
	}
	if !n.votes.Configured() || n.cfg.QuorumImplied && !n.votes.Enforced() {
		return
	}
	q := &QuorumView{Have: n.votes.HaveQuorum(), Votes: 1, Expected: len(n.roster.Nodes), Policy: n.cfg.Quorum.Policy.String()}
	for _, p := range n.roster.Others {
		if p.Alive() {
			q.Votes++
		}
	}
	critical := func(kind, subject, format string, a ...any) problem.Trouble {
		return problem.Trouble{Kind: kind, Subject: subject, Text: fmt.Sprintf(format, a...), Critical: true}
	}
	v.Quorum = q
	p := n.roster.Partner()
	if p != nil {
		w := n.witness.Status()
		q.Word = n.witness.State().Word.String()
		q.Expected++
		q.Witness = &WitnessView{Status: "dead", MS: w.Latency.Milliseconds(), Baton: cmp.Or(w.Holder, "free")}
		if w.Up {
			q.Witness.Status = "up"
		}
		if w.Votes {
			q.Votes++
		}
	}
	switch {
	case n.votes.PeerLacksSupport():
		add(problem.Trouble{Kind: "quorum_not_enforced", Subject: n.cfg.Node, Text: "no_quorum is not enforced: not all nodes support it or have it set"})
	case !n.life.Joined:
	case p == nil && !q.Have:
		add(critical("no_quorum", n.cfg.Node, "%s hears less than half of the nodes: it takes nothing over (no_quorum %s)", n.cfg.Node, q.Policy))
	case p != nil:
		for _, t := range n.witness.Troubles() {
			add(t)
		}
	}
	for _, o := range n.roster.Others {
		switch {
		case !n.life.Joined:
		case !n.votes.AwaitsOperator(o):
			if why := n.storage.CannotServe(); why != "" && !o.FencePending() {
				t := critical("takeover_blocked", o.Name, "there is no failover").Advise(problem.AfterSemicolon, v.advice(o))
				if t.Remedy == "" {
					t.Text += ": " + why
				}
				add(t)
			}
		case n.roster.Recent(n.votes.Of(o).LastStatus): // Declaring it off would make a second owner.
			add(critical("takeover_blocked", o.Name, "%s is running but receives no heartbeats from %s: failover is blocked", o.Name, n.cfg.Node).
				Advise(problem.AfterSemicolon, "check the firewall and the links, and see hb mon and the log on "+o.Name))
		case n.storage.PeerConnected():
			add(critical("takeover_blocked", o.Name, "the drbdd of %s is connected, but its heartbeats do not arrive: failover is blocked", o.Name).
				Advise(problem.AfterSemicolon, "check the firewall and the links, and see hb mon on that node"))
		default:
			add(critical("takeover_blocked", o.Name, "%s, so there is no failover", n.votes.WhyWaiting(o)).Advise(problem.AfterSemicolon, v.advice(o)))
		}
	}
}
