package tools

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/cluster"
)

// PlanSwitchover says what hb_standby or hb_takeover would do with these arguments, or why it would refuse. It changes nothing.
func PlanSwitchover(command string, args []string, stderr io.Writer) (string, error) {
	request, args := newSwitchover(command, args)
	v, err := request.view()
	if err != nil {
		return "", err
	}
	return request.plan(v, args, stderr)
}

func (s switchover) plan(v cluster.View, args []string, stderr io.Writer) (string, error) {
	if len(args) > 1 && args[0] == "--off" {
		node := args[1]
		if len(args) > 2 || !slices.ContainsFunc(v.Nodes, func(n cluster.NodeView) bool { return n.Name == node && n.Type != "ping" && n.Name != v.Node }) {
			return "", fmt.Errorf("--off takes only the name of another node")
		}
		return fmt.Sprintf("Declare that %s is powered off, and take its groups over to %s. If it is still running, both nodes run the services.", node, v.Node),
			s.acceptLoss(cluster.WorstLoss(v.Groups), "start "+node+" or reconnect it", stderr)
	}
	what := "all"
	if len(args) > 0 {
		what = publicName(args[0])
	}
	groups := s.meant(v, what)
	if len(groups) == 0 && !slices.Contains(holdClasses, what) {
		return "", fmt.Errorf("unknown group %q; the groups are %s", what, groupLabels(&v))
	}
	if err := s.judge(v, what, stderr); err != nil {
		return "", err
	}
	var labels []string
	for _, g := range v.Groups {
		moves := slices.ContainsFunc(groups, func(o cluster.GroupView) bool {
			return o.Home == g.Home && (o.Key == g.Key || v.Failover == cluster.FailoverPerNode)
		})
		if (moves || s.toThisNode && awaitsTakeover(&v)) && !g.Disabled && (g.Owner == v.Node) != s.toThisNode {
			labels = append(labels, g.Label())
		}
	}
	direction := "from " + v.Node + " to its peer"
	if s.toThisNode {
		direction = "to " + v.Node
	}
	if len(labels) == 0 {
		return "Request a switchover " + direction + ". No group would move now.", nil
	}
	return "Switch " + strings.Join(labels, ", ") + " over " + direction + ".", nil
}
