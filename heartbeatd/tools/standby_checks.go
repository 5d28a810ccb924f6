package tools

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/problem"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/status/overview"
	"example.org/classicha.git/heartbeatd/status/proof"
)

// switchover is a request of hb_standby or hb_takeover.
type switchover struct {
	command    string // Heartbeat's own texts have this name.
	toThisNode bool
	force      bool
	socket     string
	ask        func(question string) bool // It is nil without a terminal.
}

// newSwitchover returns the request, and the arguments without its option.
func newSwitchover(command string, args []string) (switchover, []string) {
	rest := slices.DeleteFunc(slices.Clone(args), func(arg string) bool { return arg == "--force" })
	return switchover{command: command, toThisNode: command == "hb_takeover", force: len(rest) < len(args), socket: config.ControlSocket}, rest
}

// verb is the prefix of our messages.
func (s switchover) verb() string { return strings.Replace(s.command, "_", " ", 1) }

// check returns why the daemon would drop the request for a class or a group, or why that would cause an outage. If no
// reason is known, it warns about the problems of the node that would get the groups.
func (s switchover) check(what string, stderr io.Writer) error {
	v, err := s.view()
	if err != nil {
		return nil //nolint:nilerr // The FIFO may still work, and its error is the clearer one.
	}
	return s.judge(v, what, stderr)
}

func (s switchover) judge(v cluster.View, what string, stderr io.Writer) error {
	if why := s.refusal(v, what); why != "" {
		return errors.New(why)
	}
	for _, text := range receiverProblems(&v, s.toThisNode) {
		_, _ = fmt.Fprintf(stderr, "%s: warning: the groups may not start: %s\n", s.verb(), text)
	}
	if !s.toThisNode {
		return nil
	}
	taken := slices.DeleteFunc(s.meant(v, what), func(g cluster.GroupView) bool { return g.Owner == v.Node && g.State == "running" })
	if awaitsTakeover(&v) { // The end of that wait starts all groups, whichever were named.
		taken = v.Groups
	}
	return s.acceptLoss(cluster.WorstLoss(taken), "let the mirror connect to the peer first", stderr)
}

// meant returns the groups that a class or a name selects.
func (s switchover) meant(v cluster.View, what string) []cluster.GroupView {
	if !slices.Contains(holdClasses, what) {
		i, err := overview.FindGroup(v.Groups, what)
		if err != nil {
			return nil
		}
		return []cluster.GroupView{v.Groups[i]}
	}
	return slices.DeleteFunc(slices.Clone(v.Groups), func(g cluster.GroupView) bool {
		all := what == "all" || what == "failback" && s.toThisNode
		return !all && (what == "local") != (g.Home == v.Node)
	})
}

func (s switchover) refusal(v cluster.View, what string) string {
	meant := s.meant(v, what)
	if v.Failover == cluster.FailoverPerGroup {
		v.Groups = meant // The scripts of other groups are no obstacle.
	}
	why := cmp.Or(refusedByMaintenance(&v), refusedByFencing(&v, s.toThisNode), refusedByState(&v, s.toThisNode))
	for _, g := range meant {
		if why == "" && !s.force && (g.Owner == v.Node) != s.toThisNode && g.Check != model.CheckFailed {
			why = s.unfitTarget(&v, g)
		}
	}
	return why
}

// unfitTarget refuses to move a working group if every node that could get it is known to be unfit, or would lack its data.
func (s switchover) unfitTarget(v *cluster.View, g cluster.GroupView) (why string) {
	for _, n := range v.Nodes {
		if n.Status != "active" || (n.Name == v.Node) != s.toThisNode {
			continue
		}
		err := proof.ObjectionTo(v, g, n.Name).Refusal(g)
		if err == nil {
			return ""
		}
		why = err.Error()
	}
	return why
}

// refusedByState covers the states in which the daemon drops the request. With three or more nodes, groups move one by
// one, and a request has an effect even if no other node is active.
func refusedByState(v *cluster.View, toThisNode bool) string {
	peers := slices.DeleteFunc(slices.Clone(v.Nodes), func(n cluster.NodeView) bool { return n.Type == "ping" || n.Name == v.Node })
	const later = "; try again when hb mon shows that it has finished"
	switch {
	case v.Shutdown:
		return "heartbeat is stopping on " + v.Node
	case toThisNode && awaitsTakeover(v), len(peers) > 1, v.ResState == "unmanaged":
		return ""
	case !slices.ContainsFunc(peers, func(n cluster.NodeView) bool { return n.Status == "active" && !n.Left }):
		return "no other node is active, so no switchover is possible"
	case v.ResState == "legacy":
		return "a switchover is not possible with auto_failback legacy; set auto_failback to on or off in ha.cf"
	case v.Standby != "":
		return "a switchover is already under way" + later
	case !v.Stable || runsScripts(v):
		return "a start or stop of groups is under way on " + v.Node + later
	case !toThisNode && !peers[0].Stable:
		return "a start or stop of groups is under way on " + peers[0].Name + later
	}
	return ""
}

// awaitsTakeover reports whether hb_takeover has a meaning without an active peer: it ends the wait for a node that was
// never heard, and takes the groups of a node whose heartbeat was stopped in maintenance mode.
func awaitsTakeover(v *cluster.View) bool {
	return !v.CommUp || slices.ContainsFunc(v.Troubles, func(t problem.Trouble) bool { return t.Kind == "waiting_for_peer" }) ||
		slices.ContainsFunc(v.Nodes, func(n cluster.NodeView) bool { return n.Maintenance != nil && n.Maintenance.Left })
}

// runsScripts reports whether this node is starting or stopping a group. An incomplete group is starting without a script.
func runsScripts(v *cluster.View) bool {
	return !slices.ContainsFunc(v.Troubles, func(t problem.Trouble) bool { return t.Kind == "group_incomplete" }) &&
		slices.ContainsFunc(v.Groups, func(g cluster.GroupView) bool {
			return g.Owner == v.Node && (g.State == "starting" || g.State == "stopping")
		})
}

func receiverProblems(v *cluster.View, toThisNode bool) (texts []string) {
	for _, t := range v.Troubles {
		obstacle := problem.Of(t.Kind).Is(problem.Obstacle | problem.OfMirror)
		if obstacle && (t.Node == v.Node) == toThisNode && !slices.Contains(texts, t.Text) {
			texts = append(texts, t.Text)
		}
	}
	return texts
}
