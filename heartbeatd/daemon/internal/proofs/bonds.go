package proofs

import (
	"slices"
	"time"

	"github.com/vishvananda/netlink"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/problem"
	"example.org/classicha.git/heartbeatd/network/nic"
	"example.org/classicha.git/internal/pace"
)

const bondInterval = 5 * time.Second

// watchBonds reports bonds that have lost redundancy. exclude has the words of proofs_exclude.
func (s *Prober) watchBonds(node string, exclude []string) {
	var previous, reported []problem.Trouble
	for pace.Sleep(s.Loop.Context(), bondInterval) {
		links, err := netlink.LinkList()
		if err != nil {
			continue
		}
		list := bondTroubles(node, links, exclude)
		// A state must be seen twice, because the ports of a bond come up one after the other.
		if slices.Equal(list, previous) && !slices.Equal(list, reported) {
			for _, t := range list {
				s.Log.Warnf("%s", t.Text)
			}
			s.Loop.Post(cluster.HostTroubles{Source: "bonds", List: slices.Clone(list)})
			reported = list
		}
		previous = list
	}
}

func bondTroubles(node string, links []netlink.Link, exclude []string) (list []problem.Trouble) {
	for _, p := range nic.DeadPorts(links) {
		if !slices.Contains(exclude, "bond:"+p.Bond) && !slices.Contains(exclude, "bond:"+p.Name) {
			list = append(list, problem.Trouble{Kind: "bond_port_dead", Subject: p.Name, Text: "port " + p.Name + " of " + p.Bond + " on " + node + " has no link"})
		}
	}
	return list
}
