package metrics

import (
	"cmp"
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
)

// History is what a single view does not tell: how long groups were away, and why they came here. It follows the views of
// a node, and writes into each what was until then.
type History struct {
	groups    map[string]*course
	takeovers []cluster.TakeoverView
}

// course is how a group went.
type course struct {
	owner  string    // who ran it last
	died   bool      // and was dead since
	away   time.Time // since when nobody runs it; zero: somebody does, or nobody ever did
	outage time.Duration
	began  time.Time // The last outage began then. It is zero once a check has confirmed its end.
}

// See takes the next view.
func (h *History) See(v *cluster.View) {
	if h.groups == nil {
		h.groups = map[string]*course{}
	}
	for i := range v.Groups {
		g := &v.Groups[i]
		c := h.groups[g.Home+" "+g.Key]
		if c == nil {
			c = &course{}
			h.groups[g.Home+" "+g.Key] = c
		}
		h.follow(c, v, g)
		g.OutageMS = c.outage.Milliseconds()
	}
	v.Takeovers = slices.Clone(h.takeovers)
}

func (h *History) follow(c *course, v *cluster.View, g *cluster.GroupView) {
	last := nodeOf(v, c.owner)
	dead := last != nil && last.Status == "dead"
	c.died = c.died || dead && !last.Left
	runs := g.State == "running" && g.Owner != "" && (g.Owner != c.owner || !dead)
	switch {
	case !runs && c.owner != "" && c.away.IsZero():
		if c.away = v.Now; dead && last.LastMS > 0 { // it was heard last then
			c.away = v.Now.Add(-time.Duration(last.LastMS) * time.Millisecond)
		}
	case runs:
		if !c.away.IsZero() {
			c.began = cmp.Or(c.began, c.away)
			c.outage, c.away = v.Now.Sub(c.began), time.Time{}
		}
		if v.Recovering(*g) {
			c.began = cmp.Or(c.began, v.Now)
			c.outage = v.Now.Sub(c.began)
		} else if g.Check != model.CheckPending && g.Check != model.CheckRetrying {
			c.began = time.Time{}
		}
		if c.owner != "" && c.owner != v.Node && g.Owner == v.Node {
			h.count(g.Key, cause(c, v, g))
		}
		c.owner, c.died = g.Owner, false
	}
}

// cause is why a group came to this node.
func cause(c *course, v *cluster.View, g *cluster.GroupView) string {
	failed := func(k model.CheckView) bool {
		return k.Group == g.Key && k.Node == c.owner && (k.State == "moved" || k.State == "leaving")
	}
	switch {
	case c.died:
		return "dead"
	case slices.ContainsFunc(v.Checks, failed):
		return "monitor"
	case g.Home == v.Node && v.AutoFailback == "on":
		return "failback"
	}
	return "standby"
}

func (h *History) count(group, cause string) {
	same := func(a, b cluster.TakeoverView) int {
		return cmp.Or(cmp.Compare(a.Group, b.Group), cmp.Compare(a.Cause, b.Cause))
	}
	t := cluster.TakeoverView{Group: group, Cause: cause}
	i, found := slices.BinarySearchFunc(h.takeovers, t, same)
	if !found {
		h.takeovers = slices.Insert(h.takeovers, i, t)
	}
	h.takeovers[i].Count++
}

func nodeOf(v *cluster.View, name string) *cluster.NodeView {
	i := slices.IndexFunc(v.Nodes, func(n cluster.NodeView) bool { return n.Name == name })
	if i < 0 {
		return nil
	}
	return &v.Nodes[i]
}
