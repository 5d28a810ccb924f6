package cluster

import (
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/arbiter"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/groups"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/quorum"
)

// This file supplies evidence to the proofs behind OK, which decide nothing, and carries their reports to the peers. It also
// answers whether this node may direct a group's clients to itself. Package announce acts on that answer.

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
	Data   string    `json:"data,omitempty"`   // Its services have been seen to write data only to the mirror (mirrored), or elsewhere too (local).
	Ports  []uint16  `json:"ports,omitempty"`  // The proof reachable tests these TCP ports.
	Tested time.Time `json:"tested,omitzero"`  // The proof failover rests on the standby drill that ended at this time.

	// Only the active node has these: the proof storage what its file systems hold, and the proof service when the first
	// certificate of its ports expires.
	Space            []SpaceView `json:"space,omitempty"`
	CertificateUntil time.Time   `json:"certificate_until,omitzero"`

	Sockets []SocketView `json:"sockets,omitempty"` // This is set for the proof failover. A standby drill must find these too.

	// VersionsAgeMS is set for the proof failover on a standby. So long ago, it compared its database versions with the active node's.
	VersionsAgeMS *int64 `json:"versions_age_ms,omitempty"`
}

// SocketView is a port on which a group listens on the active node.
type SocketView struct {
	Port     uint16 `json:"port"`
	Protocol string `json:"protocol"` // tcp or udp
	Address  string `json:"address"`  // This is the widest kind that it has: loopback, specific or any.
}

// CheckedAt returns the time since which all monitors of group g have passed a check on this node.
func (n *Node) CheckedAt(g int) time.Time { return n.services.PassedAt(g) }

// Readiness asks the rules of a failover about the running group g of v, which is this node's View with its fence devices.
func (n *Node) Readiness(v *View, g int) arbiter.Readiness {
	group := &v.Groups[g]
	owner, r := n.roster.ByName[group.Owner], arbiter.Readiness{Now: n.clock.Now}
	for _, p := range n.roster.Nodes {
		if p == owner || !n.roster.Allowed(p, g) || owner != n.roster.Self && p != n.roster.Self {
			continue // A standby speaks only for itself.
		}
		r.Allowed++
		if !p.Available() || p.Leaving() || n.life.InMaintenance() {
			continue
		}
		r.Available++
		if !slices.ContainsFunc(group.Unfit, func(u UnfitView) bool { return u.Node == p.Name }) {
			r.Fit++
		}
	}
	fenceDecides := n.votes.Enforced() && n.roster.Partner() != nil && n.witness.State().Keeps() && n.votes.Loss(n.roster.Other()).CanFence()
	if q := v.Quorum; n.votes.Enforced() {
		r.LacksVote = 2*(q.Votes-1) <= q.Expected && !fenceDecides || n.roster.Partner() != nil && n.witness.State().Word != quorum.Both
	}
	if owner == n.roster.Self {
		moves := n.groups.Monitored(g) && !n.cfg.FailedStay && n.cfg.AutoFailback != model.FailbackLegacy
		r.Barred = moves && facts{n}.FailoverObstacle(g) != ""
		return r
	}
	r.LosesData, r.NeedsFence = group.DataLoss.Text != "", n.cfg.Fencing
	if n.votes.Enforced() {
		r.NeedsFence = fenceDecides || n.votes.StoppedBy(owner).IsZero()
	}
	for _, d := range v.FenceDevices {
		if d.For == owner.Name && d.State == FenceProven && d.Proven.After(r.FenceAnswer) {
			r.FenceAnswer = d.Proven
		}
	}
	return r
}

// Role is what a node does with a group.
type Role uint8

// The roles.
const (
	RoleStandby  Role = iota // The group does not run here, is paused, or is about to be stopped.
	RoleStarting             // The group is being started here.
	RoleActive               // The group runs here.
)

// Serving describes this node's part in serving one group. It is comparable.
type Serving struct {
	Role Role
	// Hold says why an active node must not direct traffic to itself now. It is empty if the node may.
	Hold string
	// ActivePeer is another node that runs the group, or is empty.
	ActivePeer string
	// Membership changes whenever a peer is lost, returns or restarts.
	Membership uint64
}

// AnnouncementView is the state of one announce line on the reporting node.
type AnnouncementView struct {
	Subject  string    `json:"subject"` // the address, or the DNS name
	Method   string    `json:"method"`  // route, dns or program
	Group    string    `json:"group"`
	State    string    `json:"state"`            // standby, pending, announced, unconfirmed or failed
	Target   string    `json:"target,omitempty"` // where the last read on the active node found the traffic to go
	Reason   string    `json:"reason,omitempty"` // the last error
	LastRead time.Time `json:"last_read,omitzero"`
}

// Serving returns this node's part in serving group g, as of the last Step.
func (n *Node) Serving(g int) (s Serving) {
	const prime = 1099511628211 // of the FNV hash
	for _, p := range n.roster.Others {
		s.Membership *= prime
		if p.Alive() {
			s.Membership += p.Generation() + 1
		}
	}
	if p := n.reports.ActivePeer(g); p != nil {
		s.ActivePeer = p.Name
	}
	stopQueued := slices.ContainsFunc(n.groups.Jobs.Queue, func(j *groups.Job) bool { return j.Kind == model.Release && slices.Contains(j.Groups, g) })
	switch state := n.groups.Here[g].State; {
	case stopQueued, n.selfstop.Pause.Stage != arbiter.NotPaused:
	case state == model.GroupStarting:
		s.Role = RoleStarting
	case state == model.GroupRunning:
		s.Role, s.Hold = RoleActive, n.gate.ServingHold(g)
	}
	return s
}

// SpaceView is a file system as df shows it.
type SpaceView struct {
	Mount     string `json:"mount"`
	Used      uint64 `json:"used_bytes"`
	Available uint64 `json:"available_bytes"`
}
