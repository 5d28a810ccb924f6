package overview

import (
	"path"
	"slices"

	"example.org/classicha.git/heartbeatd/catalog"
	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/problem"
)

// ActiveParam, followed by a group, is the parameter of the client API whose value is an Activity.
const ActiveParam = "hbd_active:"

// MountsParam, followed by a group, is the parameter whose value has the group's mount points between tabs.
const MountsParam = "hbd_mounts:"

// MountsOf returns that value.
func MountsOf(v cluster.View, group string) string {
	points := "\t" // The client API takes an empty value for a missing one.
	if i, err := FindGroup(v.Groups, group); err == nil {
		for _, word := range v.Groups[i].Resources {
			if dir := catalog.DescribeWord(word).FS.Dir; path.IsAbs(dir) {
				points += dir + "\t"
			}
		}
	}
	return points
}

// Activity says whether a job of a group may begin on a node.
type Activity string

// These are the activities.
const (
	Active      Activity = "yes"
	Inactive    Activity = "no"
	NoSuchGroup Activity = "no such group"
	Undecided   Activity = "unknown"
)

// ActiveHere judges the node of the View.
func ActiveHere(v cluster.View, group string) Activity {
	has := func(kind string) bool {
		return slices.ContainsFunc(v.Troubles, func(t problem.Trouble) bool { return t.Kind == kind && t.Subject == v.Node })
	}
	i, err := FindGroup(v.Groups, group)
	switch {
	case v.Node == "", has("daemon_hung"):
		return Undecided
	case err != nil:
		return NoSuchGroup
	}
	g := v.Groups[i]
	// After a restart of either daemon, the two need a moment to hear each other again.
	lostNode := slices.ContainsFunc(v.Nodes, func(n cluster.NodeView) bool { return n.Type != "ping" && n.Status == "dead" })
	lacksQuorum := v.Quorum != nil && !v.Quorum.Have && v.Quorum.Policy == "stop" && lostNode && v.Now.Sub(v.Started).Milliseconds() >= v.DeadtimeMS
	mustYield := g.Disabled || !v.Maintenance && (v.Shutdown || lacksQuorum)
	if g.Owner != v.Node || g.State != "running" || len(g.AlsoOn)+len(g.Absent) > 0 || mustYield || has("groups_paused") {
		return Inactive
	}
	return Active
}
