// Package carrier tracks, for every node, whether the interfaces of the virtual IPs have carrier, and finds the groups
// that should fail over for lack of it. The daemon reports the interfaces of this node, also for groups that run
// elsewhere, and the nodes send each other one letter for each group.
//
// The package only proposes a failover. The policy performs it as an ordinary switchover, so it cannot create a second owner.
package carrier

import (
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/monitor"
)

// Field has one letter for each group in a status or a resource report.
const Field = "hbd_carrier"

const (
	up   = 'u' // also for a group without a virtual IP
	down = 'd'

	// Settle is how long a change of carrier must last before a group moves because of it. A port needs up to
	// about four seconds to renegotiate, and the ports of a switch that reboots do not return at the same moment.
	Settle = 5 * time.Second
)

// noResource is the Resource of an announced address that is not a virtual IP. Every monitor of its group covers it.
const noResource = -1

// Cluster is what a Tracker can find out.
type Cluster interface {
	Now() time.Time
	Maintenance() bool
	JobsIdle() bool
	Running(group int) bool
	// Watched reports that the group runs here and stays, and that it has no job.
	Watched(group int) bool
	// Together returns the groups that move together with a group, including itself.
	Together(group int) []int
	// PeerHasData reports that the peer has all data of those groups.
	PeerHasData(group int) bool
	// FailoverForbidden reports that the configuration never lets a failure move a group.
	FailoverForbidden() bool
	// CanSwitch reports that the policy can hand a group to a chosen node.
	CanSwitch() bool
	// SwitchTarget returns the best of the acceptable nodes that can take the group now.
	SwitchTarget(group int, acceptable func(node int) bool) (node int, ok bool)

	Alive(node int) bool
	Active(node int) bool
	InMaintenance(node int) bool
	Allowed(node, group int) bool
	// Marked reports that a node has given the group up because a service failed there.
	Marked(node, group int) bool
	// LastStatus returns when the last status of a node arrived, and whether all its messages before have arrived.
	LastStatus(node int) (at time.Time, complete bool)
}

// Tracker holds the carrier of all nodes.
type Tracker struct {
	*model.Layout
	keepalive time.Duration
	cluster   Cluster
	log       model.Logger

	nodes      []nodeCarrier
	links      []string      // heartbeat links without carrier
	lost       map[int]*loss // by group
	ended      map[int]*loss // by group: the last loss that has ended
	regainedAt time.Time     // when the last of those has ended
	lookAt     time.Time     // a failover is not considered again before
}

type nodeCarrier struct {
	letters  string            // as in Field; "" if they are unknown, or the node has another haresources
	regained map[int]time.Time // of a peer, by group: when its letter last changed from down to up
	unsteady bool              // The last status of the peer had unsteadyField.
}

// loss lasts from the moment that a group loses carrier on this node until all its interfaces have it again.
type loss struct {
	addresses    []model.LostCarrier
	monitors     []monitor.Rule // of those addresses
	unreplicated bool           // The replication of the group, or of one that moves with it, has no carrier either.
	since, until time.Time      // until is zero while the loss lasts.
	flaps        int            // how many losses came just before this one
	earlier      time.Duration  // how long carrier was missing in those
	tries        int            // failovers that were attempted
	retryAt      time.Time      // the next one is not attempted earlier
}

// has reports whether a resource is a virtual IP on a known interface without carrier.
func (l *loss) has(resource int) bool {
	return slices.ContainsFunc(l.addresses, func(a model.LostCarrier) bool { return a.Resource == resource && a.Interface != "" })
}

// New returns a Tracker that knows nothing yet.
func New(layout *model.Layout, keepalive time.Duration, cluster Cluster, log model.Logger) *Tracker {
	return &Tracker{Layout: layout, keepalive: keepalive, cluster: cluster, log: log, ended: map[int]*loss{}, nodes: make([]nodeCarrier, len(layout.Nodes))}
}

// Set replaces what lacks carrier on this node: virtual IPs, heartbeat links, and the replication of groups.
func (t *Tracker) Set(addresses []model.LostCarrier, links []string, replication []int) {
	letters := []byte(strings.Repeat(string(up), len(t.Groups)))
	lost := map[int]*loss{}
	for _, a := range addresses {
		if a.Group < 0 || a.Group >= len(t.Groups) {
			continue
		}
		if lost[a.Group] == nil {
			l := loss{since: t.cluster.Now()}
			if old := t.lost[a.Group]; old != nil {
				l.since, l.flaps, l.earlier, l.tries, l.retryAt = old.since, old.flaps, old.earlier, old.tries, old.retryAt
			} else if old := t.endedWithin(a.Group, FlapMemory); old != nil {
				l.flaps, l.earlier, l.tries, l.retryAt = old.flaps+1, old.earlier+old.until.Sub(old.since), old.tries, old.retryAt
			}
			l.unreplicated = slices.ContainsFunc(t.cluster.Together(a.Group), func(g int) bool { return slices.Contains(replication, g) })
			lost[a.Group], letters[a.Group] = &l, down
		}
		lost[a.Group].addresses = append(lost[a.Group].addresses, a)
	}
	for _, m := range t.Monitors {
		if l := lost[m.Group]; l != nil && (l.has(m.Resource) || l.has(noResource)) {
			l.monitors = append(l.monitors, m.Rule)
		}
	}
	for g, old := range t.lost {
		if lost[g] == nil {
			t.regainedAt = t.cluster.Now()
			old.until, t.ended[g] = t.regainedAt, old
		}
	}
	t.nodes[t.Self].letters = string(letters)
	t.links, t.lost, t.lookAt = links, lost, time.Time{}
}

// Receive takes a peer's letters. They mean nothing unless both nodes have the same haresources.
func (t *Tracker) Receive(node int, letters string, sameGroups bool) {
	c := &t.nodes[node]
	if !sameGroups || len(letters) != len(t.Groups) {
		letters = ""
	}
	for g := range min(len(letters), len(c.letters)) {
		if c.letters[g] != up && letters[g] == up {
			if c.regained == nil {
				c.regained = map[int]time.Time{}
			}
			c.regained[g] = t.cluster.Now()
		}
	}
	c.letters = letters
}

// PeerRestarted discards what the previous incarnation of a node has sent.
func (t *Tracker) PeerRestarted(node int) { t.nodes[node] = nodeCarrier{} }

// Letters returns the value of Field for this node, or "" before the daemon's first report.
func (t *Tracker) Letters() string { return t.nodes[t.Self].letters }

// Known reports whether the carrier of a node is known.
func (t *Tracker) Known(node int) bool { return t.nodes[node].letters != "" }

// AllKnown reports whether the choice of a group's next owner may depend on carrier. All nodes must choose alike, or two
// of them would wait for each other.
func (t *Tracker) AllKnown() bool {
	return t.Known(t.Self) && !slices.ContainsFunc(t.Others, func(node int) bool { return t.cluster.Alive(node) && !t.Known(node) })
}

// Lacks reports whether a node is known to lack carrier for one of the groups.
func (t *Tracker) Lacks(node int, groups ...int) bool {
	letters := t.nodes[node].letters
	return letters != "" && slices.ContainsFunc(groups, func(g int) bool { return letters[g] != up })
}

// regained returns when a node last regained carrier for any of the groups, or the zero time.
func (t *Tracker) regained(node int, groups []int) (at time.Time) {
	for _, g := range groups {
		at = model.Later(at, t.nodes[node].regained[g])
	}
	return at
}

// AllowsFailback is false while the preferred node lacks carrier, and until that has stayed for a while.
func (t *Tracker) AllowsFailback(preferred int, groups []int) bool {
	return !t.Lacks(preferred, groups...) && !t.Settling(preferred, groups) && !t.PeerUnsteady(preferred)
}

// Settling reports whether a peer has only just regained carrier. If a switch has returned, this node will follow.
func (t *Tracker) Settling(peer int, groups []int) bool {
	return t.cluster.Now().Before(t.regained(peer, groups).Add(Settle))
}

// LinkDown reports whether a heartbeat link lacks carrier. The kernel loops our own broadcasts back even then.
func (t *Tracker) LinkDown(name string) bool { return slices.Contains(t.links, name) }

// unreachable returns the virtual IPs of a running group that clients cannot reach.
func (t *Tracker) unreachable(g int) []model.LostCarrier {
	if l := t.lost[g]; l != nil && t.cluster.Running(g) {
		return l.located()
	}
	return nil
}

// located omits the addresses without a known interface: their script has started them, so it has put them somewhere
// that we do not know.
func (l *loss) located() []model.LostCarrier {
	return slices.DeleteFunc(slices.Clone(l.addresses), func(a model.LostCarrier) bool { return a.Interface == "" })
}

// GroupUnreachable reports whether clients cannot reach some virtual IP of a group that runs here.
func (t *Tracker) GroupUnreachable(g int) bool { return len(t.unreachable(g)) > 0 }

// Unreachable reports whether a resource is such a virtual IP.
func (t *Tracker) Unreachable(r model.ResourceAt) bool {
	l := t.lost[r.Group]
	return l != nil && t.cluster.Running(r.Group) && l.has(r.Resource)
}

// LostAt returns when a group lost carrier on this node, or the zero time if it has carrier.
func (t *Tracker) LostAt(g int) time.Time {
	if l := t.lost[g]; l != nil {
		return l.since
	}
	return time.Time{}
}
