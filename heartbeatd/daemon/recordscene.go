package daemon

import (
	"slices"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/status/timeline"
)

// sceneOf is as much of a view as hb_sim can set up again.
func sceneOf(v *cluster.View, last *timeline.Scene) *timeline.Scene {
	s := &timeline.Scene{Files: v.Changed, NoWitness: v.Quorum != nil && v.Quorum.Witness != nil && v.Quorum.Witness.Status != "up"}
	for i, g := range v.Groups {
		p := timeline.Placed{Home: g.Home, Key: g.Key, Name: g.Name, Owner: g.Owner}
		// A node stops its groups before it says goodbye: where they came from is what explains the take-over.
		if g.Owner == "" && last != nil && i < len(last.Groups) && last.Groups[i].Owner != "" {
			p.Owner, p.Gone = last.Groups[i].Owner, true
		}
		s.Groups = append(s.Groups, p)
	}
	for _, n := range v.Nodes {
		if n.Maintenance != nil {
			s.Maintenance = append(s.Maintenance, n.Name)
		}
		switch {
		case n.Type != "normal" || n.Name == v.Node:
		case n.Left:
			s.Stopped = append(s.Stopped, n.Name)
		case n.Status == "dead" || n.LastMS < 0:
			s.Dead = append(s.Dead, n.Name)
		case slices.ContainsFunc(n.Links, func(l cluster.LinkView) bool { return l.Status == "up" }): // else it is the node that goes
			for _, l := range n.Links {
				if l.Status != "up" && !slices.Contains(s.Cut, l.Name) {
					s.Cut = append(s.Cut, l.Name)
				}
			}
		}
	}
	return s
}
