package arbiter

import "example.org/classicha.git/heartbeatd/cluster/quorum"

// Mirror is the evidence for the fence-peer handler: DRBD has no connection, and wants to write alone or be promoted.
type Mirror struct {
	Dead, Left  bool
	Fenced      bool // The peer was fenced so recently that it cannot have booted.
	FenceDevice bool
	Right       quorum.Right
	Promotes    bool // The resource is Secondary.
	Local
}

// Local is the part of Mirror that comes from this node's view of the resource.
type Local struct {
	Outvoted  bool      // The resource is Primary here, and the peer can get neither the vote nor a majority.
	Unproven  bool      // This is Failover.Unproven.
	PeerWaits bool      // The resource is Primary here, and the peer takes nothing over on silence.
	Tracking  *Tracking // It is nil without track_copies.
}

// MirrorVerdict is the answer to the handler.
type MirrorVerdict uint8

// These are the verdicts.
const (
	Refuse      MirrorVerdict = iota // DRBD waits, and asks again.
	AskPeer                          // The peer must outdate its disk.
	AwaitFence                       // The peer must be fenced.
	Unreachable                      // DRBD may use a disk that is UpToDate.
	PeerFenced                       // The same.
	PeerBarred                       // DRBD may also use a disk that is Consistent.
)

// Allows reports whether DRBD may write alone after this answer.
func (v MirrorVerdict) Allows() bool { return v >= Unreachable }

// Decide returns the answer.
func (m Mirror) Decide() Decision[MirrorVerdict] {
	gone, t := m.Dead || m.Left, m.Tracking
	switch {
	case gone && m.Right == quorum.Nothing && (t == nil || !t.Claims() || !t.Acknowledged() || t.Peer.Lead != Level):
		return because(Refuse, m.status()+": this node has no quorum to continue without it yet (no_quorum)")
	case m.Dead && !m.Left && m.Unproven && m.Promotes:
		return because(Refuse, m.status()+": "+Unproven)
	case t == nil:
	case t.Disk == PeerUpToDate:
		return because(Refuse, "the mirror is connected again, so DRBD no longer needs an answer")
	case t.Record == Reverted:
		return because(Refuse, t.Obstacle())
	case t.Record == Stale && (gone || !t.Primary):
		return because(Refuse, "the local copy is out of date, because PEER has continued without it")
	case t.Released: // The handler has outlived a demotion, and would outdate the target of the switchover.
		return because(Refuse, "PEER is not outdated, because this node does not run the group")
	case t.Yields:
		return because(Refuse, "PEER is not outdated, because it reaches the network of the clients and this node has not done so since")
	case t.Claims():
		if why := m.barred(); why != "" {
			return because(PeerBarred, why)
		}
		if t.PeerLate && !gone {
			return because(Refuse, "PEER is not outdated while its heartbeats are late")
		}
	case gone && t.Obstacle() != "":
		return because(Refuse, t.Obstacle())
	case gone && t.Disk == NeverMet && m.Right == quorum.Inherits:
		return because(PeerBarred, "the local copy is current, because the witness had not given its vote to PEER")
	}
	return m.byPeerState()
}

// barred returns the proof that the peer will not be promoted, or "" if there is none.
func (m Mirror) barred() Reason {
	switch t := m.Tracking; {
	case t.Acknowledged() && t.Peer.Lead == Level:
		return "PEER has recorded that its copy is out of date"
	case m.Outvoted:
		return "PEER cannot be promoted, because this node has the vote of the witness"
	case m.PeerWaits:
		return "PEER cannot be promoted, because it takes over only what this node hands over"
	case due(t.Now, t.PeerLeaseEnd()):
		return "PEER cannot be promoted, because its failover_lease has expired"
	}
	return ""
}

func (m Mirror) byPeerState() Decision[MirrorVerdict] {
	switch {
	case m.Dead && m.FenceDevice && m.Fenced:
		return because(PeerFenced, m.status()+", and it was fenced")
	case (m.Dead || m.Left) && m.FenceDevice && m.Outvoted:
		return because(Unreachable, m.status()+": it cannot be promoted, because this node has quorum")
	case m.Left && m.FenceDevice && !m.Promotes:
		// A DRBD that disconnects from a Primary outdates itself. This one has not, and heartbeat may be started there again.
		return because(Refuse, `Cluster node: PEER: heartbeat was stopped on that node, but drbd may still run: stop drbd or run "drbdadm outdate RESOURCE" there; if that machine is off, run "drbdadm resume-io RESOURCE" here, which risks a split brain if it is not`)
	case m.Left, m.Dead && (!m.FenceDevice || m.Right == quorum.Inherits):
		return because(Unreachable, m.status()+": its data cannot be outdated")
	case m.Dead:
		return because(AwaitFence, "")
	}
	return because(AskPeer, "")
}

// status begins a line as the dopd of Heartbeat does.
func (m Mirror) status() Reason {
	if m.Dead {
		return "Cluster node: PEER: status: dead"
	}
	return "Cluster node: PEER: status: active"
}

// GivesWay is why a node resets itself when Tracking.Yields has lasted. Its suspended mirror would block a switchover.
const GivesWay Reason = "this node has lost both its clients and the replication of RESOURCE, so PEER must take over"

// Isolation is the evidence about a node that may be able to send but not to receive.
type Isolation struct {
	PeerSilent, ClientsLost bool
	Primary                 bool // This node is Primary for all mirrors.
	Leased                  bool // No mirror is connected, and the peer may be waiting for the end of this node's lease.
}

// Mutes reports whether the node stops its heartbeats, which would keep its peer from fencing it. Only a Primary does so
// without a time limit, so that two nodes never wait for each other.
func (i Isolation) Mutes() bool { return i.PeerSilent && i.ClientsLost && (i.Primary || i.Leased) }
