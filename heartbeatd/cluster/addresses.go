package cluster

import (
	"slices"

	"example.org/classicha.git/heartbeatd/cluster/model"
)

// Addresses tells which service addresses of a running group are on no interface any more. The
// daemon says it when that changes, and again when the network has changed.
type Addresses struct {
	Group   int
	Missing []string // none: all are there again
	Place   model.Place
	Routes  []string // words of IPsrcaddr and Route resources that have stopped
}

func (Addresses) event() {}

// Carriers reports what lacks carrier on this node. It replaces the previous report. Until the first one, the node
// sends nothing about carrier to its peers.
type Carriers struct {
	Lost  []model.LostCarrier
	Links []string // heartbeat links of ha.cf
	// Replication lists the groups whose DRBD replication uses an interface without carrier. DRBD itself reports such
	// a connection as established until its own timeout expires.
	Replication []int
	ClientLinks []string // These heartbeat links are on the interface of a virtual IP, whatever their carrier is.
}

func (Carriers) event() {}

func (n *Node) setCarriers(ev Carriers) {
	n.carriers.Set(ev.Lost, ev.Links, ev.Replication)
	n.clientnet.SetLinks(ev.ClientLinks)
	for _, name := range ev.Links {
		if l := n.roster.Self.Link(name); l != nil && l.Up {
			n.links.Down(n.roster.Self, l)
		}
	}
}

// VirtualIPs lists the address resources whose address is on an interface of this host, whoever has put it there.
type VirtualIPs struct{ Present []model.ResourceAt }

func (VirtualIPs) event() {}

// viewVirtualIPs adds the nodes that have a virtual IP of a group, together with another node, to its AlsoOn.
func (n *Node) viewVirtualIPs(v *View) {
	for i := range v.Groups {
		g := &v.Groups[i]
		for _, name := range n.virtualIPs.Sharing(i) {
			if g.State == model.GroupRunning.String() && name != g.Owner && !slices.Contains(g.AlsoOn, name) {
				g.AlsoOn = append(g.AlsoOn, name)
			}
		}
	}
}

// BalancerReached says that the load balancer has just checked this node, or has answered its ping.
type BalancerReached struct{}

func (BalancerReached) event() {}
