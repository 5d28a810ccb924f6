package verbs

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/admin/change"
	"example.org/classicha.git/heartbeatd/admin/host"
	"example.org/classicha.git/heartbeatd/admin/run"
	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/arbiter"
	"example.org/classicha.git/heartbeatd/status/proof"
	"example.org/classicha.git/internal/getopt"
)

var moveVerb = verb{
	Name: "move", Operands: "GROUP [NODE]", Summary: "switch a group over to another node",
	Details: `This verb switches the group over to NODE, by default to the standby, and waits until its health checks pass there, and clients can reach it.
After an interrupted "hb move", the default is that command's target, so that a repetition does not move the group back.
It refuses a node on which the group is known not to work, that its load balancer cannot reach, or that has failed its standby drill, and with --force too if its disk is disconnected and has no current copy.
It also refuses to leave data behind that a service is known to keep outside its mirror, and a node with another major version or sort order of a database.
Without "failover per-group" in haext.cf, two nodes move all groups
of a preferred node together; the plan names them.`,
	Options: getopt.Table{forceOption},
	Run: func(ctx context.Context, c *call) error {
		err := c.conclude(ctx, c.move(ctx))
		if err == nil && !c.Preview || errors.Is(err, errNotWorking) { // Until the result has been printed, a repetition must not move the group back.
			_ = c.Remember(ctx, "move", nil)
		}
		return err
	},
}

// moveProgress keeps a repeated command from moving the group back.
type moveProgress struct {
	Group, Target string
	Began         time.Time
	Resources     []string `json:",omitempty"` // Several groups may have the key Group. The records of 0.2.0 lack this.
}

func (c *call) move(ctx context.Context) error {
	v, g, err := c.group(ctx)
	if err != nil {
		return err
	}
	var p moveProgress
	_, _ = c.Recall(ctx, "move", &p)
	switch {
	case g.Disabled:
		return fmt.Errorf(`group %s is stopped on purpose; run "hb start %[1]s" first`, g.Label())
	case len(c.Args) > 1:
		p.Target = strings.ToLower(c.Args[1])
	case p.Group == g.Key && (p.Resources == nil || slices.Equal(p.Resources, g.Resources)) && (time.Since(p.Began) < groupTime || c.IsRepetition(ctx)):
		c.Printf(`The last "hb move" of group %s was interrupted, so %s is still the target.`, g.Label(), p.Target)
		if other := bestTarget(v, g); g.Owner == p.Target && other != "" {
			c.Printf(`The group is already there. To move it to %s, run "hb move %s %[1]s".`, other, c.Args[0])
		}
	case g.Owner == "":
		return fmt.Errorf(`group %s runs nowhere; see "hb status"`, g.Label())
	default:
		p.Target = bestTarget(v, g)
	}
	if err := cmp.Or(refuseMaintenance(v), refuseTarget(v, g, p.Target, c.has("force"))); err != nil {
		return err
	}
	c.expected.answerFor(v, g)
	if len(c.Args) == 1 {
		c.Command += " " + p.Target
	}
	steps := c.switchover(v, g, p.Target, func(cluster.View, cluster.GroupView) bool { return c.has("force") })
	request, requested := steps[0].Run, false
	steps[0].Run = func(ctx context.Context) error {
		requested = true
		_ = c.Remember(ctx, "move", moveProgress{g.Key, p.Target, time.Now(), g.Resources}) // A full disk must not prevent a switchover.
		return request(ctx)
	}
	if g.Owner == p.Target && isHealthy(g) {
		c.Printf("Group %s runs on %s.", g.Label(), p.Target)
		return nil
	}
	err = c.timed(ctx, steps...)
	if err != nil && requested && !errors.Is(err, host.ErrCut) { // The operator may now want to move the group back.
		_ = c.Remember(ctx, "move", nil)
	}
	return err
}

// bestTarget prefers a node that is fit, and then one with few groups. It returns "" in a cluster of one.
func bestTarget(v cluster.View, g cluster.GroupView) (best string) {
	cost := func(node string) int {
		if refuseTarget(v, g, node, false) != nil {
			return len(v.Groups) + 1
		}
		return change.GroupsOn(&v, node)
	}
	for _, n := range v.Nodes {
		if n.Type != "ping" && n.Name != g.Owner && (best == "" || cost(n.Name) < cost(best)) {
			best = n.Name
		}
	}
	return best
}

func refuseTarget(v cluster.View, g cluster.GroupView, target string, force bool) error {
	i := slices.IndexFunc(v.Nodes, func(n cluster.NodeView) bool { return n.Name == target && n.Type != "ping" })
	switch {
	case target == "":
		return errors.New(`the cluster has only one node; add another with "hb node add HOST"`)
	case i < 0:
		return usageError("%q is not a node of this cluster", target)
	case v.Nodes[i].Status != "active" || v.Nodes[i].Left:
		return fmt.Errorf(`group %s cannot move, because %s is not active; see "hb status"`, g.Label(), target)
	}
	for _, m := range v.Mirrors {
		disk := m.PeerDisk
		if target == v.Node {
			disk = m.Disk
		}
		moves := m.Group == g.Key || v.Failover == cluster.FailoverPerNode && slices.ContainsFunc(v.Groups, func(o cluster.GroupView) bool {
			return o.Key == m.Group && o.Home == g.Home && !o.Disabled
		})
		if moves && g.Owner != target && !m.Connected() && (disk == "Outdated" || arbiter.NoCopy(disk)) { // No --force promotes it.
			return fmt.Errorf(`group %s cannot move, because the mirror %s is not connected and its disk on %s is %s; see "hb status"`, g.Label(), m.Name, target, disk)
		}
	}
	for _, o := range v.Groups {
		moves := o.Home == g.Home && (o.Key == g.Key || v.Failover == cluster.FailoverPerNode)
		if !moves || force || g.Owner == target {
			continue
		}
		if !isHealthy(g) || o.Key != g.Key { // Even an unfit node may be better for a group that does not work.
			o.Unfit = nil
		}
		if why := v.FailedDrill(o, target); why != "" && isHealthy(g) {
			o.Unfit = append(slices.Clone(o.Unfit), cluster.UnfitView{Node: target, Reason: why})
		}
		if err := proof.ObjectionTo(&v, o, target).Refusal(g); err != nil {
			return err
		}
	}
	return nil
}

// switchover returns the request and the wait. With two nodes, either can make the request, so the target needs neither
// ssh nor heartbeatd. force is asked with the newest status of the node that makes the request.
func (c *call) switchover(v cluster.View, g cluster.GroupView, target string, force func(cluster.View, cluster.GroupView) bool) []run.Step {
	node, switchover, moved := target, host.Switchover{Groups: g.Home + "/" + g.Key}, []string{g.Label()}
	if i, err := findGroup(v.Groups, switchover.Groups); err != nil || !slices.Equal(v.Groups[i].Resources, g.Resources) { // It means the first of several.
		switchover.Groups = cmp.Or(ownResource(v, g), switchover.Groups)
	}
	classic := slices.ContainsFunc(v.Nodes, func(n cluster.NodeView) bool { return n.Name == target && !n.Ours })
	if len(c.Nodes) == 2 && target != c.Local && (classic || c.Unreachable(target) != nil) {
		node, switchover.Away = c.Local, true
	}
	if len(c.Nodes) == 2 && v.Failover != cluster.FailoverPerGroup {
		switchover.Groups = "foreign"
		if g.Home == node {
			switchover.Groups = "local"
		}
		for _, other := range v.Groups {
			if other.Home == g.Home && !slices.Equal(other.Resources, g.Resources) {
				moved = append(moved, other.Label())
			}
		}
	}
	request := func(ctx context.Context) error {
		var refusal error
		refusals := 0 // One refusal may be due to a transition that has begun and ended between two Views.
		return c.AwaitView(ctx, node, groupTime, func(v cluster.View) (string, error) {
			now, _ := groupIn(v, g)
			if now.Owner == target {
				return "", nil
			}
			if i := slices.IndexFunc(v.Health.Problems, func(p cluster.Problem) bool { return p.Kind == "group_moving" && p.Subject == g.Key }); i >= 0 {
				return v.Health.Problems[i].Text, nil
			}
			forced := force(v, now)
			if refusals > 1 && !inTransition(v) && forced == switchover.Force {
				return "", refusal
			}
			switchover.Force = forced
			err := c.On(node).Switchover(ctx, switchover)
			switch {
			case err == nil:
				return "", nil
			case !errors.Is(err, host.ErrCut) && !inTransition(v):
				refusals++
				refusal = err // Its reason may be newer than v.
			}
			return err.Error(), nil
		})
	}
	return []run.Step{
		{Text: "Switch " + change.List(moved) + " over to " + target + ".", Run: request},
		c.awaitGroup(node, g, "is healthy on "+target, func(g cluster.GroupView) bool { return g.Owner == target && isHealthy(g) }),
	}
}

// inTransition reports whether a node refuses a switchover only for the moment.
func inTransition(v cluster.View) bool {
	unstable := func(n cluster.NodeView) bool { return n.Name != v.Node && n.Status == "active" && !n.Left && !n.Stable }
	return !v.Stable || v.Standby != "" || v.Failover == "per-node" && slices.ContainsFunc(v.Nodes, unstable) ||
		slices.ContainsFunc(v.Groups, func(g cluster.GroupView) bool { return g.State == "starting" || g.State == "stopping" })
}
