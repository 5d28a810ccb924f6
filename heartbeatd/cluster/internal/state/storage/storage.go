// Package storage knows the mirrors: which copy is current, which leases run, and whether a takeover could lose data.
//
// A copy counts as current only with evidence. Otherwise a node that has missed writes could serve old data.
package storage

import (
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/arbiter"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/carrier"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/copies"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/eventlog"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/mirror"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/statecount"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/witnessclient"
	"example.org/classicha.git/heartbeatd/cluster/internal/mutation"
	"example.org/classicha.git/heartbeatd/cluster/internal/settings"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/clientnet"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/groups"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/lifecycle"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/roster"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/votes"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/problem"
)

// Policy is what this package needs of policy.Policy, which documents the methods.
type Policy interface {
	Together(g int) []int
	ReportsRunning(p *roster.Peer, g int) bool
}

// Outlet is what this package can request of the node.
type Outlet interface {
	Connect(resource string)
	Disconnect(resource string)
	Emergency(reason string)
	MayContinue(node int)
	Outdate(resource string)
	StoreCounter(value uint64)
	WatchClients(groups []int)
}

// State is what this node knows about the mirrors.
type State struct {
	Mirrors      mirror.List
	Unassigned   mirror.List
	Copies       *copies.Tracker      // nil without track_copies
	Uses         *copies.Uses         // nil without a mirror, with "track_copies no", and where track_copies has a witness or a fence device
	usesAt       [2]uint64            // The last copies.UseField had this generation and sequence number.
	connectedAt  time.Time            // The last Outlet.Connect was at this time.
	watched      []int                // The daemon looks for clients of these groups.
	Reverted     bool                 // This incarnation has found that its state directory went back in time.
	flaggedAt    time.Time            // Its last status with fieldGivesWay was sent at this time.
	replicatedAt map[string]time.Time // Each DRBD resource was last known to be in sync at this time.
	isolated     map[string]time.Time // Isolate has disconnected these resources, and last had a reason at this time.

	cfg       *settings.Config
	clock     *model.Clock
	log       *eventlog.Log
	life      *lifecycle.State
	roster    *roster.Roster
	groups    *groups.Table
	clientnet *clientnet.Network
	carriers  *carrier.Tracker
	votes     *votes.Tally
	counter   *statecount.Counter
	witness   *witnessclient.Client
	policy    Policy
	out       Outlet
}

type Deps struct {
	Conf      *settings.Config
	Clock     *model.Clock
	Log       *eventlog.Log
	Life      *lifecycle.State
	Roster    *roster.Roster
	Groups    *groups.Table
	ClientNet *clientnet.Network
	Carriers  *carrier.Tracker
	Votes     *votes.Tally
	Counter   *statecount.Counter
	Witness   *witnessclient.Client
	Policy    Policy
	Out       Outlet
}

// New returns the initial state.
func New(d Deps) *State {
	return &State{cfg: d.Conf, clock: d.Clock, log: d.Log, life: d.Life, roster: d.Roster, groups: d.Groups, clientnet: d.ClientNet,
		carriers: d.Carriers, votes: d.Votes, counter: d.Counter, witness: d.Witness, policy: d.Policy, out: d.Out,
		isolated: map[string]time.Time{}}
}

// SoleOwner returns arbiter.Agreement.SoleOwner. A peer with a fence device could still win a group that needs no mirror.
func (st *State) SoleOwner() bool {
	if st.Copies == nil || !st.roster.Other().Failed() || !st.Mirrors.Primary() || st.life.InMaintenance() {
		return false
	}
	for g, h := range st.groups.Here {
		if h.State != model.GroupRunning || st.cfg.Fencing && !st.cfg.Groups[g].MirrorFirst {
			return false
		}
	}
	return !slices.ContainsFunc(st.Mirrors, func(m model.MirrorView) bool {
		return m.Connected() || m.Disk != "UpToDate" || m.PeerDisk != "Outdated"
	})
}

// WritesAlone reports whether a mirror acknowledges writes without its peer.
func (st *State) WritesAlone() bool {
	return slices.ContainsFunc(st.Mirrors, func(m model.MirrorView) bool { return m.Primary && !m.Connected() && m.Suspended == "" })
}

// PeerBarred returns arbiter.Stop.PeerBarred. Once DRBD has resynced, only the failed promotion keeps the peer from starting
// a group, so no other resource may come before the mirror.
func (st *State) PeerBarred() bool {
	for g, h := range st.groups.Here {
		if h.State.Runs() && (h.State != model.GroupRunning || !st.cfg.Groups[g].MirrorFirst) {
			return false
		}
	}
	for _, m := range st.Tracked() {
		if m.Group != "" && (!m.Acknowledged() || m.Peer.Lead == arbiter.Ahead || m.Record.Bars()) {
			return false
		}
	}
	return st.Copies != nil && st.HasPrimary()
}

// PeerConnected reports whether DRBD is connected to the peer. Only with two nodes does a connection identify that peer.
func (st *State) PeerConnected() bool {
	return len(st.roster.Nodes) == 2 && !st.cfg.Mutated(mutation.FenceConnectedPeer) && slices.ContainsFunc(st.Mirrors, model.MirrorView.Connected)
}

func (st *State) MirrorConnected() bool {
	return slices.ContainsFunc(st.Mirrors, model.MirrorView.Connected)
}

func (st *State) InSync(groups []int) bool {
	in := make([]bool, len(st.cfg.Groups))
	for _, g := range groups {
		in[g] = true
	}
	return len(st.Mirrors.Of(st.cfg.Layout, func(g int) bool { return in[g] }).LostRedundancy(st.cfg.Layout)) == 0
}

// PeerReachesClients reports whether the ping nodes give no reason to prefer this node.
func (st *State) PeerReachesClients() bool {
	return len(st.roster.Pings) == 0 || st.Copies.PeerCanServe() || !st.clientnet.ReachesAll()
}

// MirrorsWith returns the mirrors of group g and of the groups that move with it.
func (st *State) MirrorsWith(g int) mirror.List {
	together := st.policy.Together(g)
	return st.Mirrors.Of(st.cfg.Layout, func(o int) bool { return o == g || slices.Contains(together, o) })
}

// PeerHasData reports whether the peer's disk has every acknowledged write, and will still have after a switchover.
func (st *State) PeerHasData(m model.MirrorView) bool {
	switch {
	case !arbiter.NoCopy(m.Disk):
		return m.Whole() && m.Undecided == 0
	case m.Connected():
		return m.PeerDisk == "UpToDate"
	}
	return st.PeerReportsData(m) // This node cannot write alone.
}

// PeerReachesData also accepts a peer that would have to use this node's disk. Only a failed service moves there, and
// only with track_copies, which brings the group back if the connection breaks.
func (st *State) PeerReachesData(m model.MirrorView) bool {
	return st.PeerHasData(m) || st.Copies != nil && m.Connected() && m.Disk == "UpToDate" && m.Undecided == 0 && m.Suspended == "" && arbiter.NoCopy(m.PeerDisk)
}

// PeerReportsData reports whether the peer's heartbeats show a current copy.
func (st *State) PeerReportsData(m model.MirrorView) bool {
	if st.Copies == nil || !st.Copies.PeerHasDisks() {
		return false
	}
	c := st.Copies.Find(m.Resource())
	return c != nil && !c.Peer.Barred && (c.Lead == arbiter.Level || c.Lead == arbiter.LeadUnknown && c.Peer.Lead == arbiter.Ahead)
}

// LacksData reports whether this node is active although only its peer has the data of some mirror. It must then lose a
// tie-break, because the peer can serve more groups.
func (st *State) LacksData() bool {
	return slices.ContainsFunc(st.Mirrors, func(m model.MirrorView) bool {
		return (arbiter.NoCopy(m.Disk) || m.Disk == "Outdated") && (m.Primary || st.groups.RunsSomething())
	})
}

func (st *State) HasPrimary() bool {
	return slices.ContainsFunc(st.Mirrors, func(m model.MirrorView) bool { return m.Primary })
}

// CurrentTroubles returns the problems that p has reported and that may still exist. A node that has stopped cannot
// withdraw its last report, and it counts as alive until deadtime has passed. A mirror that is connected has no split
// brain, whatever was true when p sent its report.
func (st *State) CurrentTroubles(p *roster.Peer) []problem.Trouble {
	if p.ShutDown() {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(p.Report.Troubles), func(t problem.Trouble) bool {
		return t.Kind == model.KindMirrorSplitBrain &&
			slices.ContainsFunc(st.Mirrors, func(m model.MirrorView) bool { return m.Name == t.Subject && m.Connected() })
	})
}

// SetMirrors applies a new state of DRBD.
func (st *State) SetMirrors(list, unassigned mirror.List) {
	st.noteReplication()
	st.Mirrors, st.Unassigned = list, unassigned
	if st.Copies != nil {
		st.observeCopies()
	}
	if st.Uses != nil {
		st.Uses.Observe(st.clock.Now, slices.Concat(list, unassigned))
	}
}

// UnreportedUnassigned returns the Secondaries about which no peer reports, as when it runs Heartbeat 3.0.6.
func (st *State) UnreportedUnassigned() mirror.List {
	return slices.DeleteFunc(slices.Clone(st.Unassigned), func(m model.MirrorView) bool {
		return m.Primary || slices.ContainsFunc(st.roster.Others, func(p *roster.Peer) bool {
			return p.Alive() && slices.ContainsFunc(st.CurrentTroubles(p), func(t problem.Trouble) bool { return t.Subject == m.Name })
		})
	})
}
