package cluster

import (
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/internal/arbiter"
	"example.org/classicha.git/heartbeatd/quorum"
)

// The proofs behind OK decide nothing. The core gives them its evidence, and carries each daemon's report to the peers.

const fieldProofs = "hbd_proofs"

// ProofReport replaces what this node sends about its proofs. The peers find it in NodeView.ProofReport.
type ProofReport string

func (ProofReport) event() {}

// ProofView is one of the proofs that a running group needs for the status OK.
type ProofView struct {
	Name  string    `json:"name"`             // service, reachable, storage or failover
	State string    `json:"state"`            // passed, failed, missing, stale or off
	At    time.Time `json:"at,omitzero"`      // Its oldest evidence is from this time.
	AgeMS *int64    `json:"age_ms,omitempty"` // It is set together with At.
	Text  string    `json:"text"`             // It never contains the output of a program.

	Mounts []string  `json:"mounts,omitempty"` // The proof storage tests these file systems.
	Ports  []uint16  `json:"ports,omitempty"`  // The proof reachable tests these TCP ports.
	Tested time.Time `json:"tested,omitzero"`  // The proof failover rests on the standby drill that ended at this time.
}

// CheckedAt returns the time since which all monitors of group g have passed a check on this node.
func (n *Node) CheckedAt(g int) time.Time { return n.services.PassedAt(g) }

// Readiness asks the rules of a failover about the running group g of v, which is this node's View with its fence devices.
func (n *Node) Readiness(v *View, g int) arbiter.Readiness {
	group := &v.Groups[g]
	owner, r := n.byName[group.Owner], arbiter.Readiness{Now: n.now}
	for _, p := range n.peers {
		if p == owner || !n.allowed(p, g) || owner != n.self && p != n.self {
			continue // A standby speaks only for itself.
		}
		r.Allowed++
		if !p.available() || p.leaving() || n.handsOff() {
			continue
		}
		r.Available++
		if !slices.ContainsFunc(group.Unfit, func(u UnfitView) bool { return u.Node == p.name }) {
			r.Fit++
		}
	}
	fenceDecides := n.votes() && n.partner() != nil && n.witness.State().Keeps() && n.quorum.loss(n.other()).CanFence()
	if q := v.Quorum; n.votes() {
		r.LacksVote = 2*(q.Votes-1) <= q.Expected && !fenceDecides || n.partner() != nil && n.witness.State().Word != quorum.Both
	}
	if owner == n.self {
		moves := n.monitored(g) && !n.cfg.FailedStay && n.cfg.AutoFailback != FailbackLegacy
		r.Barred = moves && facts{n}.FailoverObstacle(g) != ""
		return r
	}
	r.LosesData, r.NeedsFence = group.DataLoss.Text != "", n.cfg.Fencing
	if n.votes() {
		r.NeedsFence = fenceDecides || n.quorum.stoppedBy(owner).IsZero()
	}
	for _, d := range v.FenceDevices {
		if d.For == owner.name && d.State == FenceProven && d.Proven.After(r.FenceAnswer) {
			r.FenceAnswer = d.Proven
		}
	}
	return r
}
