package cluster

import "slices"

// VirtualIPs lists the address resources whose address is on an interface of this host, whoever has put it there.
type VirtualIPs struct{ Present []ResourceAt }

func (VirtualIPs) event() {}

// viewVirtualIPs adds the nodes that have a virtual IP of a group, together with another node, to its AlsoOn.
func (n *Node) viewVirtualIPs(v *View) {
	for i := range v.Groups {
		g := &v.Groups[i]
		for _, name := range n.virtualIPs.Sharing(i) {
			if g.State == GroupRunning.String() && name != g.Owner && !slices.Contains(g.AlsoOn, name) {
				g.AlsoOn = append(g.AlsoOn, name)
			}
		}
	}
}
