package tools

import (
	"context"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/wire/message"
)

// HbStandby is hb_standby [all|foreign|local|failback]: this node gives
// resources to the other one (heartbeat-behaviour 4). args is without the
// program's name. It returns the exit code: 0 as soon as the daemon has the
// request.
func HbStandby(args []string, stdout, stderr io.Writer) int {
	if switchoverHelp("hb_standby", "from this node to the peer", args, stdout) {
		return 0
	}
	request, args := newSwitchover("hb_standby", args)
	if namesGroup(args) {
		return moveGroup(request, args[0], stdout, stderr)
	}
	class, ok := classArgument("hb_standby", args, stdout, stderr)
	if !ok {
		return 1
	}
	if err := request.check(class, stderr); err != nil {
		return fail(stderr, "hb standby", err)
	}
	if class == "failback" {
		class = "foreign"
	}
	f, err := openFIFO()
	if err != nil {
		return fail(stderr, "hb standby", err)
	}
	defer f.Close()
	scriptLog("hb_standby", fmt.Sprintf("Going standby [%s].", class), stderr)
	if err := writeMessage(f, message.New("t", "ask_resources", "rsc_hold", class, "info", "me")); err != nil {
		return fail(stderr, "hb standby", err)
	}
	return 0
}

// HbTakeover is hb_takeover [all|foreign|local|failback]: the other node gives
// resources to this one.
func HbTakeover(args []string, stdout, stderr io.Writer) int {
	if switchoverHelp("hb_takeover", "from the peer to this node", args, stdout) {
		return 0
	}
	request, args := newSwitchover("hb_takeover", args)
	if isPerson(os.Stdin) {
		request.ask = func(question string) bool { return confirm(context.Background(), os.Stdin, stderr, question) }
	}
	if len(args) > 0 && args[0] == "--off" {
		return request.takeoverFromOff(args[1:], stderr)
	}
	if namesGroup(args) {
		return moveGroup(request, args[0], stdout, stderr)
	}
	class, ok := classArgument("hb_takeover", args, stdout, stderr)
	if !ok {
		return 1
	}
	if err := request.check(class, stderr); err != nil {
		return fail(stderr, "hb takeover", err)
	}
	if err := clusterMessage(message.New("t", "hb_takeover", "rsc_hold", class)); err != nil {
		return fail(stderr, "hb takeover", err)
	}
	return 0
}

// refusedByFencing refuses a switchover if every node that could get the groups is being fenced.
func refusedByFencing(v *cluster.View, toThisNode bool) (why string) {
	for _, n := range v.Nodes {
		switch {
		case n.Type == "ping" || (n.Name == v.Node) != toThisNode:
		case n.FencedBy != "":
			why = n.Name + " is being fenced by " + n.FencedBy + " and cannot take over; try again when the fencing has ended"
		case n.Status == "active":
			return ""
		}
	}
	return why
}

// switchoverHelp prints the help if the arguments ask for it.
func switchoverHelp(name, direction string, args []string, stdout io.Writer) (asked bool) {
	if !slices.Contains(args, "--help") && !slices.Contains(args, "-h") {
		return false
	}
	classArgument(name, []string{"--help"}, stdout, stdout)
	_, _ = fmt.Fprintf(stdout, switchoverText, direction)
	return true
}

const switchoverText = `
Requests a switchover of resource groups %s.
"all" is the default. "local" means the groups that prefer this node, and
"foreign" those that prefer the peer. The command does not wait for the result;
"hb move GROUP" does.
`

// holdClasses are the parts of the resources that can be moved.
var holdClasses = []string{"all", "foreign", "local", "failback"}

// classArgument reads the only argument. The complaint and the word "usage:" go
// to standard output, the usage itself to standard error, as in the original.
func classArgument(name string, args []string, stdout, stderr io.Writer) (class string, ok bool) {
	prog := scriptName(name)
	class = "all"
	switch {
	case len(args) > 1:
		fmt.Fprintf(stdout, "%s: too many arguments\n", prog)
	case len(args) == 0:
		return class, true
	default:
		if class = args[0]; slices.Contains(holdClasses, class) {
			return class, true
		}
		if class != "--help" {
			_, _ = fmt.Fprintf(stdout, "%s: wrong resources(%s).\n", prog, class)
		}
	}
	fmt.Fprintln(stdout, "usage:")
	_, _ = fmt.Fprintf(stderr, "%s [%s]\n", prog, strings.Join(holdClasses, "|"))
	_, _ = fmt.Fprintf(stderr, "%s GROUP   (a group's name, or a resource or virtual IP that only it has)\n    --force moves groups even to a node that is known to be unfit\n", prog)
	if name == "hb_takeover" {
		_, _ = fmt.Fprintf(stderr, "%s --off NODE   (declares that the unreachable NODE is powered off)\n    --force takes over even if that loses acknowledged writes\n", prog)
	}
	return "", false
}
