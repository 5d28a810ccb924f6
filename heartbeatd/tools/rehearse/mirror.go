package rehearse

import (
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/catalog"
	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/arbiter"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/config"
)

// This file simulates DRBD and dopd on two nodes. The disks work, the service writes all the time, and a resync takes no time.

const (
	pollInterval = 50 * time.Millisecond
	peerTimeout  = 5 * time.Second        // DRBD drops a silent peer after this time.
	pingTimeout  = 500 * time.Millisecond // It needs only this long after a hint from the daemon.
)

// These are DRBD's disk states.
const (
	upToDate   = "UpToDate"
	consistent = "Consistent"
	outdated   = "Outdated"
	unknown    = "DUnknown"
)

// replica is one node's side of a mirror.
type replica struct {
	m               *machine
	peer            *replica
	conf            config.Mirror
	link            string // If it is unknown, replication fails together with the last heartbeat link.
	group, resource int

	disk, peerDisk string
	primary        bool
	ahead          bool          // It has written without its peer.
	waits          bool          // Writes do not complete.
	dropAt         time.Duration // If the peer is silent, the connection ends at this time. Otherwise it is 0.
}

func (w *World) addMirrors() {
	for g, group := range w.s.Config.Groups {
		for i, word := range group.Resources {
			spec := w.s.specOf(g, i, word)
			if spec.Kind != catalog.Mirror || len(w.nodes) != 2 {
				continue
			}
			a := replica{group: g, resource: i, disk: upToDate, peerDisk: upToDate}
			a.conf = config.Mirror{Name: spec.MirrorName(), Outdater: w.s.Config.TrackCopies, Freezes: w.s.Config.TrackCopies}
			if found := slices.IndexFunc(w.s.Mirrors, func(m config.Mirror) bool { return spec.Promotes(m.Name) }); found >= 0 {
				a.conf = w.s.Mirrors[found]
			}
			if w.s.LinkOf != nil {
				a.link = w.s.LinkOf(a.conf)
			}
			b := a
			a.m, a.peer, b.m, b.peer = w.nodes[0], &b, w.nodes[1], &a
			a.m.replicas, b.m.replicas = append(a.m.replicas, &a), append(b.m.replicas, &b)
		}
	}
	if len(w.nodes[0].replicas) > 0 {
		w.pollMirrors()
	}
}

func (w *World) pollMirrors() {
	for _, m := range w.nodes {
		for _, r := range m.replicas {
			if m.runs() {
				r.updateConnection()
				r.updateWrites()
			}
		}
		m.reportMirrors()
	}
	w.After(pollInterval, w.pollMirrors)
}

func (r *replica) connected() bool { return r.peerDisk == upToDate }

// suspended is true until the fence-peer handler has answered. A handler other than dopd's is assumed to succeed at once.
func (r *replica) suspended() bool {
	return r.primary && r.peerDisk == unknown && r.conf.Freezes && r.conf.Outdater
}

func (r *replica) updateConnection() {
	w, p := r.m.w, r.peer
	answers := p.m.runs() && w.connects(r.link, 0, 1) && (r.link != "" || r.m.reaches(p.m))
	splitBrain := (r.ahead || r.primary) && (p.ahead || p.primary)
	switch {
	case !r.connected():
		if answers && !p.connected() && !splitBrain {
			r.disk, r.peerDisk, r.ahead = upToDate, upToDate, false
			p.disk, p.peerDisk, p.ahead = upToDate, upToDate, false
		}
	case answers && p.connected():
		r.dropAt = 0
	case r.dropAt == 0:
		r.dropAt = w.Now() + peerTimeout
	case answers || w.Now() >= r.dropAt:
		r.peerDisk, r.dropAt = unknown, 0
	}
}

func (r *replica) updateWrites() {
	if r.primary && r.peerDisk == unknown && r.conf.Outdater {
		r.fencePeer()
	}
	if r.primary && !r.connected() && !r.suspended() && !r.ahead {
		r.ahead = true
		r.m.w.tell(r.m, false, "the mirror %s continues without %s", r.conf.Name, r.peer.m.name)
	}
	if waits := r.suspended() || r.primary && r.dropAt != 0; waits != r.waits {
		r.waits = waits
		r.m.w.changed(r.group)
	}
}

// fencePeer is one request to dopd. If it succeeds, the peer's disk counts as Outdated.
func (r *replica) fencePeer() {
	m, p := r.m, r.peer
	m.reportMirrors()
	if m.core == nil {
		return
	}
	nodes := m.core.View().Nodes
	n := nodes[slices.IndexFunc(nodes, func(n cluster.NodeView) bool { return n.Name == p.m.name })]
	verdict := arbiter.Mirror{
		Dead: n.Status == model.StatusDead.String(), Left: n.Left, Fenced: n.Reset, FenceDevice: m.w.s.Config.Fencing,
		Right: n.Without, Promotes: !r.primary, Local: m.core.MirrorEvidence(r.conf.Name),
	}.Decide().Verdict
	switch {
	case verdict == arbiter.AwaitFence:
		m.event(cluster.WantReset{Node: n.Name})
	case verdict == arbiter.AskPeer && p.m.runs() && m.reaches(p.m) && !p.primary:
		r.disk, r.peerDisk, p.disk = upToDate, outdated, outdated
	case verdict == arbiter.PeerBarred, verdict.Allows() && r.disk == upToDate:
		r.disk, r.peerDisk = upToDate, outdated
	}
}

// promote is one attempt to become Primary.
func (r *replica) promote() bool {
	switch {
	case r.connected():
		r.primary = !r.peer.primary && r.dropAt == 0
	case r.disk == outdated:
	case r.conf.Outdater && r.peerDisk == unknown:
		r.fencePeer()
		r.primary = r.peerDisk == outdated
	default:
		r.primary = true
	}
	return r.primary
}

// powerOff leaves the state that DRBD will read from its metadata.
func (r *replica) powerOff() {
	r.primary, r.waits, r.dropAt = false, false, 0
	if r.peerDisk == outdated {
		return
	}
	r.peerDisk = unknown
	if r.disk == upToDate && r.conf.Outdater {
		r.disk = consistent
	}
}

// hintMirrors makes DRBD drop a silent peer within that time.
func (m *machine) hintMirrors(within time.Duration) {
	for _, r := range m.replicas {
		r.dropAt = min(r.dropAt, m.w.Now()+within)
	}
}

// replicaAt returns nil if the resource is not a mirror.
func (m *machine) replicaAt(group, resource int) *replica {
	for _, r := range m.replicas {
		if r.group == group && r.resource == resource {
			return r
		}
	}
	return nil
}

func (m *machine) writesWait(group int) bool {
	return slices.ContainsFunc(m.replicas, func(r *replica) bool { return r.group == group && r.waits })
}

func (m *machine) mirrors() (list []model.MirrorView) {
	for _, r := range m.replicas {
		v := model.MirrorView{Group: m.w.s.Config.Groups[r.group].Key, Name: r.conf.Name, Connection: "WFConnection", Disk: r.disk, PeerDisk: r.peerDisk, Primary: r.primary}
		if r.connected() {
			v.Connection = "Connected"
		}
		if r.suspended() {
			v.Suspended = model.SuspendedFencing
		}
		list = append(list, v)
	}
	return list
}

func (m *machine) reportMirrors() {
	if list := m.mirrors(); m.runs() && !slices.Equal(list, m.reported) {
		m.reported = list
		m.event(cluster.Mirrors{List: list})
	}
}
