package cluster

import (
	"slices"
	"strings"
)

// This file finds a virtual IP that is on two nodes while one of them is in maintenance mode. The state of a group says
// nothing then, because the operator may have moved it by hand. So the nodes report which virtual IPs they really have.

// VirtualIPs lists the address resources whose address is on an interface of this host, whoever has put it there.
type VirtualIPs struct{ Present []ResourceAt }

func (VirtualIPs) event() {}

// fieldVirtualIPs is a bitmap of VirtualIPs over all resources in the order of haresources. Each hex digit stands for
// four resources, the first in its lowest bit. It is only sent while a node is in maintenance mode.
const (
	fieldVirtualIPs = "hbd_vips"
	bitmapDigits    = "0123456789abcdef"
)

func (n *Node) setVirtualIPs(ev VirtualIPs) {
	first, total := make([]int, len(n.cfg.Groups)), 0
	for g, group := range n.cfg.Groups {
		first[g], total = total, total+len(group.Resources)
	}
	digits := make([]byte, total/4+1)
	for _, r := range ev.Present {
		i := first[r.Group] + r.Resource
		digits[i/4] |= 1 << (i % 4)
	}
	for i, d := range digits {
		digits[i] = bitmapDigits[d]
	}
	n.virtualIPs = string(digits)
}

func hasBit(bitmap string, i int) bool {
	return i/4 < len(bitmap) && max(strings.IndexByte(bitmapDigits, bitmap[i/4]), 0)&(1<<(i%4)) != 0
}

// virtualIPsToSend is the value of fieldVirtualIPs, or "" if no node is in maintenance mode.
func (n *Node) virtualIPsToSend() string {
	if n.maint.On() || slices.ContainsFunc(n.others, (*peer).inMaintenance) {
		return n.virtualIPs
	}
	return ""
}

// viewVirtualIPs adds the nodes that have a virtual IP of a group, together with another node, to its AlsoOn.
func (n *Node) viewVirtualIPs(v *View) {
	if n.virtualIPsToSend() == "" {
		return
	}
	bit := 0
	for i := range v.Groups {
		g := &v.Groups[i]
		for range g.Resources {
			for _, name := range n.sharedBy(i, bit) {
				if g.State == GroupRunning.String() && name != g.Owner && !slices.Contains(g.AlsoOn, name) {
					g.AlsoOn = append(g.AlsoOn, name)
				}
			}
			bit++
		}
	}
}

// sharedBy returns the nodes that have a virtual IP of group g, if there are several and one is in maintenance mode.
// A peer that sends no bitmap has the virtual IP if it runs the group outside maintenance mode.
func (n *Node) sharedBy(g, bit int) (nodes []string) {
	unmanaged := false
	for _, p := range n.peers {
		bitmap, maintained := p.picture.virtualIPs, p.inMaintenance()
		if p == n.self {
			bitmap, maintained = n.virtualIPs, n.maint.On()
		} else if !p.alive() {
			continue
		}
		if hasBit(bitmap, bit) || bitmap == "" && n.manages(p, g) {
			nodes, unmanaged = append(nodes, p.name), unmanaged || maintained
		}
	}
	if len(nodes) < 2 || !unmanaged {
		return nil
	}
	return nodes
}

// manages reports whether peer p runs group g outside maintenance mode, so that any other copy is a second one.
func (n *Node) manages(p *peer, g int) bool {
	return !p.inMaintenance() && n.groupAt(p, g) == GroupRunning
}
