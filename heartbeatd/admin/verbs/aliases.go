package verbs

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/admin/run"
	"example.org/classicha.git/internal/getopt"
)

// These verbs are older commands with the conventions of hb. They act on the local daemon and take no lock, so they
// work in any failure. Without a terminal and without -n or -y, they do exactly what the command does.

var (
	forceOption  = getopt.Row{Name: "force", Help: "switch over even to a node that is known to be unfit"}
	socketOption = getopt.Row{Name: "socket", Value: "PATH", Help: "the daemon's control socket", Hidden: true}
)

const classesText = `"all" is the default. "local" means the groups that prefer this node, and "foreign" those that prefer the peer.
The verb does not wait for the result; "hb move GROUP" does, and works on any node.`

var standbyVerb = verb{
	Name: "standby", Operands: "[GROUP|CLASS]", Summary: "switch this node's groups over to the peer", Command: "hb_standby", Access: actsAtOnce,
	Details: "This verb gives groups of the node on which you run it to the peer. CLASS is all, local or foreign. " + classesText,
	Options: getopt.Table{forceOption},
	Plan:    planSwitchover,
}

var takeoverVerb = verb{
	Name: "takeover", Operands: "[GROUP|CLASS]", Summary: "take groups over, also from a dead node", Command: "hb_takeover", Access: actsAtOnce,
	Details: "This verb moves groups to the node on which you run it. CLASS is all, local or foreign. " + classesText + `

Use --off only if you have made sure that NODE is powered off. Otherwise both nodes run the services, and their data diverges.`,
	Options: getopt.Table{
		{Name: "off", Value: "NODE", Help: "declare that the unreachable NODE is powered off"},
		{Name: "force", Help: "take over even if this node is known to be unfit,\nor if acknowledged writes are lost"},
	},
	Plan: planSwitchover,
}

func planSwitchover(p Program, v verb, c *call) (string, error) {
	return p.PlanSwitchover(v.Command, v.commandLine(c), p.Err)
}

var maintVerb = verb{
	Name: "maint", Operands: "[on|off] [REASON...]", Summary: "turn maintenance mode on or off", Command: "hb_maint", Access: actsAtOnce,
	Details: `In maintenance mode, heartbeat does not start, stop, monitor or take over anything on the node on which you run
this verb. The mode lasts until "hb maint off", which starts the resources that the node holds and that are not running.
Without an operand, the verb lists the nodes in maintenance mode.`,
	Options: getopt.Table{socketOption},
	Lists:   func(operands []string) bool { return len(operands) == 0 },
	Plan: func(_ Program, _ verb, c *call) (string, error) {
		switch {
		case len(c.Args) > 0 && c.Args[0] == "on":
			return "Turn maintenance mode on for " + c.Local + ". It then neither repairs its services nor takes over from a dead peer.", nil
		case slices.Equal(c.Args, []string{"off"}):
			return "Turn maintenance mode off for " + c.Local + ", and start the resources that it holds and that are not running.", nil
		}
		return "", nil
	},
}

var cleanupVerb = verb{
	Name: "cleanup", Operands: "[GROUP|RESOURCE]", Summary: "forget failures and try again", Command: "hb_cleanup", Access: actsAtOnce,
	Details: `This verb clears the recorded failures of a group, of a resource or of all groups, on all nodes.
A group that has failed is started again, and one that has left a node after a failure may run there again.`,
	Options: getopt.Table{socketOption},
	Plan: func(_ Program, _ verb, c *call) (string, error) {
		what := "all groups"
		if len(c.Args) > 0 {
			what = quoted(c.Args[0])
		}
		return "Clear the failures of " + what + " on all nodes. A group may then start, or return to its preferred node.", nil
	},
}

var linkVerb = verb{
	Name: "link", Operands: "[reset] [LINK]", Summary: "show the quality of the heartbeat links", Command: "hb_link", Access: actsAtOnce,
	Details: `This verb shows the state, the lost packets and the longest delay of each heartbeat link.
"reset" clears the FAULTY marks and the counters on all nodes, for one link or for all.`,
	Options: getopt.Table{socketOption},
	Lists:   func(operands []string) bool { return len(operands) == 0 || operands[0] != "reset" },
	Plan: func(_ Program, v verb, c *call) (string, error) {
		if v.Lists(c.Args) {
			return "", nil
		}
		return "Clear the FAULTY marks and the counters on all nodes.", nil
	},
}

var drillVerb = verb{
	Name: "drill", Operands: "[GROUP]", Summary: "rehearse a failover on the standby", Command: "hb_drill", Access: actsAtOnce,
	Details: `Run this verb on the standby. It checks that the cluster is ready, takes the group over, and reports the outage.
With -n, or without a terminal and without -y, it only checks.

With --standby, nothing moves: the node starts and checks an isolated copy of the group on a snapshot of its data.
Add --before to rehearse a change, such as an upgrade or a schema migration, on that copy.

With --fence, the verb cuts the power of the peer through its fence device, and waits until the status is OK again.
Run it on the active node. Then run it with --active on the standby, which interrupts the services.

With --watchdog, the standby stops feeding its watchdog, which resets it, and the verb reports the delay.
Run it on the active node. See hb-drill(8).`,
	Options: getopt.Table{
		{Name: "url", Value: "URL", Help: "measure the outage by fetching URL"},
		{Name: "tcp", Value: "[HOST:]PORT", Help: "measure the outage by connecting to PORT"},
		{Name: "wait", Value: "TIME", Help: "how long to wait for the service [1m]"},
		{Name: "back", Help: "switch the group back afterwards"},
		{Name: "standby", Help: "start a copy of the group in a sandbox"},
		{Name: "forget", Help: "with --standby: only delete the last result"},
		{Name: "quick", Help: "with --standby: do not check the whole file system"},
		{Name: "confirm", Help: "with --standby: repeat a failed drill"},
		{Name: "before", Value: "COMMAND", Help: "with --standby: first run COMMAND on the copy"},
		{Name: "scratch", Value: "SIZE", Help: "with --before: room for its writes [4G]"},
		{Name: "json", Help: "with --standby: print the last line as JSON"},
		{Name: "fence", Help: "fence the peer for real"},
		{Name: "active", Help: "with --fence: fence a peer that runs groups"},
		{Name: "watchdog", Help: "let the watchdog of the standby reset it"},
		socketOption,
	},
	Run: runPeerDrill, RunWith: []string{"fence", "active", "watchdog"},
	Confirmed: "--yes",
	Plan: func(p Program, v verb, c *call) (string, error) {
		switch {
		case c.has("standby") && c.has("forget"):
			return "Delete the result of the last standby drill on " + c.Local + ".", nil
		case c.has("standby"):
			return "Take a snapshot on " + c.Local + ", and start and check an isolated copy of the group on it.", nil
		}
		if !c.Yes || c.Preview { // Without --yes, the command shows what would move and what is in the way.
			if code := p.Commands[v.Command](v.commandLine(c)); code != 0 {
				return "", exitCode(code)
			}
		}
		text := "Switch the group over to " + c.Local
		if c.has("back") {
			text += " and back"
		}
		return text + ", which interrupts its service.", nil
	},
}

// commandLine returns the arguments for the verb's Command.
func (v verb) commandLine(c *call) (args []string) {
	for _, o := range v.Options {
		for _, value := range c.options[o.Name] {
			args = append(args, "--"+o.Name)
			if o.Value != "" {
				args = append(args, value)
			}
		}
	}
	if slices.ContainsFunc(c.Args, isOption) {
		args = append(args, "--")
	}
	return append(args, c.Args...)
}

func isOption(word string) bool { return strings.HasPrefix(word, "-") }

// usesConventions reports whether a command line has -n, -y or -h.
func (v verb) usesConventions(args []string) bool { return v.uses(args, "nyh", nil) }

// uses reports whether a command line has an option with one of these letters or names.
func (v verb) uses(args []string, letters string, names []string) bool {
	parser := v.allOptions().Parse("", args)
	parser.Stderr = io.Discard
	for o, ok := parser.Next(); ok; o, ok = parser.Next() {
		if o.Err == nil && (strings.IndexByte(letters, o.Short) >= 0 || slices.Contains(names, o.Long)) {
			return true
		}
	}
	return false
}

// choosesProgram reports whether an argument may be --before or --socket, in any abbreviation. The first runs a command as
// root, and the second makes root believe another daemon.
func choosesProgram(arg string) bool {
	return strings.HasPrefix(arg, "--be") || strings.HasPrefix(arg, "--so")
}

// alias runs a verb that has a Plan.
func (p Program) alias(ctx context.Context, v verb, args []string) error {
	if i := slices.IndexFunc(args, choosesProgram); i >= 0 && p.HasLimitedSudo != nil && p.HasLimitedSudo(ctx) {
		option, _, _ := strings.Cut(args[i], "=")
		return fmt.Errorf("%s needs an account that sudo allows to run any command; in a root shell, unset SUDO_USER", option)
	}
	command := func(s *run.Session, args []string) error {
		code := p.Commands[v.Command](args)
		if s.NoteEnded(ctx, code != 0); code != 0 {
			return exitCode(code)
		}
		return nil
	}
	direct := !p.Terminal && !v.usesConventions(args) && (p.record == nil || v.Confirmed != "")
	if direct { // The command reports a wrong usage in its own words.
		p.Out, p.Err = io.Discard, io.Discard
	}
	c, o, err := p.parse(v, args)
	s := run.New(p.Network, p.Dir, o)
	if direct && (err != nil || v.Confirmed != "") { // Without -y, a command that needs it only checks.
		return command(s, args)
	} else if err != nil {
		return err
	}
	c.Session = s
	if c.Preview || c.Interactive() || c.Record != nil {
		plan, err := v.Plan(p, v, c)
		if err == nil && plan != "" {
			err = c.Announce(ctx, plan)
		}
		if err != nil {
			return err
		}
	} else if v.Lists == nil || !v.Lists(c.Args) {
		c.NoteBegun(ctx)
	}
	if !direct {
		args = v.commandLine(c)
	}
	if v.Confirmed != "" {
		args = append([]string{v.Confirmed}, args...)
	}
	return command(s, args)
}
