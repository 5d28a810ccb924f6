package tools

import (
	"context"
	"fmt"
	"io"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/node/ctl"
)

var maintUsageText = `usage: hb maint [on [REASON] | off]
Turns maintenance mode on or off for this node. In maintenance mode, heartbeat does not start, stop, monitor
or take over anything on this node. The mode lasts until "hb maint off", which starts the resources that
the node holds and that are not running. Without an argument, hb maint lists the nodes in maintenance mode.

` + askOptions.Help(24) + `
Exit code: 0 success; 1 refused; 2 usage error; 3 heartbeat is not running or does not answer.
Without an argument: 0 this node is not in maintenance mode; 1 it is.
`

// Exit codes of hb_maint.
const (
	maintDone = 0
	maintNot  = 1
)

// maintPatience is how long "on" waits for scripts that run and for the other nodes; maintAgain between two tries.
var maintPatience, maintAgain = time.Minute, 500 * time.Millisecond

// HbMaint is hb_maint [on [REASON] | off]. args is without the program's name. It returns the exit code.
func HbMaint(args []string, stdout, stderr io.Writer) int {
	return asking("hb maint", maintUsageText, args, stdout, stderr, maintCommand)
}

func maintCommand(socket string, words []string, stdout, stderr io.Writer) int {
	switch {
	case len(words) == 0:
		return showMaintenance(socket, stdout, stderr)
	case words[0] == "on":
		return maintain(socket, true, strings.Join(words[1:], " "), stdout, stderr)
	case words[0] == "off" && len(words) == 1:
		return maintain(socket, false, "", stdout, stderr)
	case words[0] == "off":
		_, _ = fmt.Fprintf(stderr, "hb maint: unexpected argument %q; \"off\" takes no reason\n", words[1])
	default:
		_, _ = fmt.Fprintf(stderr, "hb maint: unknown argument %q; use hb maint on [REASON] or hb maint off\n", words[0])
	}
	return askUsage
}

func maintain(socket string, on bool, reason string, stdout, stderr io.Writer) int {
	var done cluster.MaintainDone
	for end := time.Now().Add(maintPatience); ; time.Sleep(maintAgain) {
		var err error
		if done, err = ctl.Maintain(context.Background(), socket, on, reason); err != nil {
			return unanswered("hb maint", socket, err, stderr)
		}
		if unconfirmed := on && done.Unconfirmed && done.Refused == ""; !done.Busy && !unconfirmed || time.Now().After(end) {
			break
		}
	}
	switch {
	case done.Refused != "":
		_, _ = fmt.Fprintf(stderr, "hb maint: %s\n", done.Refused)
		return maintNot
	case done.Busy:
		_, _ = fmt.Fprintln(stderr, "hb maint: heartbeat is starting or stopping resources; try again when hb mon shows that it has finished")
		return maintNot
	case on && done.Unconfirmed:
		_, _ = fmt.Fprintln(stderr, "hb maint: this node is in maintenance, but the other nodes have not confirmed it: if heartbeat is stopped now, "+
			"no_quorum stops the services too; check the links with hb mon, then repeat hb maint on")
		return maintNot
	case !on && !done.Changed:
		_, _ = fmt.Fprintln(stdout, "this node is not in maintenance")
		return maintDone
	case !on:
		_, _ = fmt.Fprintln(stdout, "maintenance mode has ended: starting the resources that this node holds and that are not running")
		for _, n := range done.Unchecked {
			_, _ = fmt.Fprintf(stdout, "the resources on %s could not all be checked: make sure that nothing was started there by hand\n", n)
		}
		return maintDone
	}
	_, _ = fmt.Fprintln(stdout, "this node is in maintenance: heartbeat manages no resources here until you run \"hb maint off\"")
	for _, n := range done.Unaware {
		_, _ = fmt.Fprintf(stdout, "%s does not support maintenance mode (Heartbeat 3.0.6, or an earlier heartbeatd): hb_standby on that node has no effect, and if heartbeat is stopped here, "+
			"the services stop too and %s takes them over\n", n, n)
	}
	return maintDone
}

func showMaintenance(socket string, stdout, stderr io.Writer) int {
	v, err := ctl.View(context.Background(), socket)
	if err != nil {
		return unanswered("hb maint", socket, err, stderr)
	}
	none := true
	for _, n := range v.Nodes {
		if m := n.Maintenance; m != nil {
			none = false
			text := fmt.Sprintf("%s: in maintenance since %s", n.Name, m.Since.Local().Format("Mon Jan _2 15:04:05 2006"))
			if m.Left {
				text += ", heartbeat is stopped there"
			}
			if m.Reason != "" {
				text += ": " + m.Reason
			}
			_, _ = fmt.Fprintln(stdout, text)
		}
	}
	if none {
		_, _ = fmt.Fprintln(stdout, "no node is in maintenance")
	}
	if v.Maintenance {
		return maintNot
	}
	return maintDone
}

// refusedByMaintenance says why a hand-over comes to nothing; "": nothing is in its way, as far as known.
func refusedByMaintenance(v *cluster.View) string {
	if v.Maintenance {
		return v.Node + " is in maintenance: it neither releases nor takes over groups; run \"hb maint off\" to end maintenance mode"
	}
	others, away := 0, ""
	for _, n := range v.Nodes {
		if n.Type == "ping" || n.Name == v.Node || n.Status != "active" {
			continue
		}
		if others++; n.Maintenance != nil {
			away = n.Name
		}
	}
	if others == 1 && away != "" {
		return away + " is in maintenance: it neither releases nor takes over groups; run \"hb maint off\" on that node to end maintenance mode"
	}
	return ""
}
