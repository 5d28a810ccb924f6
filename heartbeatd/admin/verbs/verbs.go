// Package verbs is the command hb, with one verb for each task in the life of a cluster. The help, the completion and the manual
// page are made from the table of verbs.
package verbs

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"example.org/classicha.git/internal/complete"
	"example.org/classicha.git/internal/getopt"
)

// verb is one task.
type verb struct {
	Name     string // It has one or two words.
	Operands string // This is a usage text, such as "GROUP [NODE]" or "[COMMAND...]". It also sets how many are allowed.
	Summary  string // It has at most 46 characters.
	Details  string // This is the manual: paragraphs with an empty line between them. Indented lines are examples.
	Options  getopt.Table
	Access   access
	Run      func(context.Context, *call) error
	Synonyms map[string]string // These are further names of its options.
	Command  string            // If it is set, the verb is another name of this command.

	// SkipsFenced is for a verb that edits files, and whose work a node can catch up on. After any other one, a node that
	// returns with its old files could start a service that has left the cluster, or be locked out.
	SkipsFenced bool

	// Plan says in one sentence what Command is about to do, or returns "" if it changes nothing.
	Plan      func(Program, verb, *call) (string, error)
	Lists     func(operands []string) bool // If it is set, Command only reports with these operands.
	Confirmed string                       // Command gets this option when the plan has been accepted.
	RunWith   []string                     // With one of these options, the verb changes the cluster with Run, and not with Command.

	// With one of these options, the access is actsUnlocked, and the verb has those operands.
	UnlockedWith     []string
	UnlockedOperands string
}

// access says what a verb gets before it runs.
type access uint8

const (
	changesCluster access = iota // It runs as root with a locked session, and has -n, -y and --without.
	readsCluster                 // It runs as root with a session.
	readsNode                    // It runs as the caller, and its session has only Dir, In, Out and Printf.
	actsUnlocked                 // It is like readsCluster, but has -n and -y, and asks on a terminal.
	actsAtOnce                   // It is like actsUnlocked, but is a Command with a Plan, and contacts no other node.
)

// verbs returns the table in the order of the help.
func verbs() []verb {
	return []verb{
		statusVerb,
		activeVerb,

		initVerb,
		applyVerb,
		undoVerb,

		addVerb,
		removeVerb,

		stopVerb,
		startVerb,
		restartVerb,
		moveVerb,

		nodeAddVerb,
		diskGrowVerb,
		diskReplaceVerb,
		diskDiscardVerb,

		witnessVerb,
		tuneVerb,
		rekeyVerb,
		rollingVerb,

		backupVerb,
		restoreVerb,
		reportVerb,

		{Name: "check", Summary: "check the configuration and the setup", Command: "hb_check"},
		drillVerb,
		{Name: "mon", Summary: "watch the status and its details", Command: "hb_mon", Access: readsNode},
		{Name: "timeline", Summary: "show what has happened, and who did it", Command: "hb_timeline"},
		cleanupVerb,
		maintVerb,
		standbyVerb,
		takeoverVerb,
		linkVerb,
		{Name: "sim", Summary: "predict the effect of a failure", Command: "hb_sim", Access: readsNode},
		{Name: "ra", Summary: "list and describe the resource agents", Command: "hb_ra", Access: readsNode},
		{Name: "convert", Summary: "convert the configuration of another product", Command: "hb_convert", Access: readsNode},
	}
}

var commonOptions = getopt.Table{
	{Letter: 'n', Name: "dry-run", Help: "show the plan and change nothing"},
	{Letter: 'y', Name: "yes", Help: "do not ask for confirmation"},
	{Name: "without", Value: "NODE", Help: "do not contact NODE, because it is down"},
}

func (v verb) allOptions() getopt.Table {
	help := getopt.Table{{Letter: 'h', Name: "help", Help: "show this help"}}
	switch v.Access {
	case changesCluster:
		return slices.Concat(v.Options, commonOptions, help)
	case actsUnlocked, actsAtOnce:
		return slices.Concat(v.Options, commonOptions[:2], help)
	}
	return slices.Concat(v.Options, help)
}

// shownOptions are those of the help.
func (v verb) shownOptions() getopt.Table {
	own := v.allOptions()
	if v.Access == readsNode || slices.ContainsFunc(own, func(o getopt.Row) bool { return o.Name == "json" }) {
		return own
	}
	return slices.Insert(own, len(own)-1, scriptOptions...)
}

func (v verb) translate(args []string) (own []string) {
	for _, arg := range args {
		name, _, _ := strings.Cut(arg, "=")
		own = append(own, cmp.Or(v.Synonyms[name], name)+arg[len(name):])
	}
	return own
}

func (v verb) usage() string { return strings.TrimSpace("hb " + v.Name + " " + v.Operands) }

func (v verb) accepts(operands int) bool {
	places := strings.Fields(v.Operands)
	required := slices.DeleteFunc(slices.Clone(places), func(p string) bool { return strings.HasSuffix(p, "]") || strings.Contains(p, "|--") })
	return operands >= len(required) && (operands <= len(places) || strings.Contains(v.Operands, "..."))
}

// lookup returns the verb with which args begin, and the rest.
func lookup(args []string) (v verb, rest []string, ok bool) {
	for _, v := range verbs() {
		if name := strings.Fields(v.Name); len(args) >= len(name) && slices.Equal(args[:len(name)], name) {
			rest = args[len(name):]
			if v.uses(rest, "", v.RunWith) {
				v.Access, v.Command, v.Plan = changesCluster, "", nil
			} else if v.uses(rest, "", v.UnlockedWith) {
				v.Access, v.Operands = actsUnlocked, v.UnlockedOperands
			}
			return v, rest, true
		}
	}
	return verb{}, nil, false
}

// Line says how a command line can continue. commands has the same for the other commands.
func Line(words []string, commands map[string]func([]string) complete.Line) (l complete.Line) {
	v, rest, ok := lookup(words)
	switch {
	case !ok:
		for _, v := range verbs() {
			l.Ways = append(l.Ways, v.Name, "help "+v.Name)
		}
	case v.Command != "":
		own := commands[v.Command](rest)
		l.Options = own.Options
		if v.Plan != nil {
			l.Options = v.allOptions()
		}
		for _, way := range own.Ways {
			l.Ways = append(l.Ways, v.Name+" "+way)
		}
	default:
		l.Options, l.Ways = v.shownOptions(), []string{v.Name + " " + strings.NewReplacer("[", "", "]", "").Replace(v.Operands)}
	}
	return l
}
