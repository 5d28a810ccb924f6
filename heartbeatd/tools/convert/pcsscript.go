package convert

import (
	"path"
	"slices"
	"strings"

	"example.org/classicha.git/internal/filetext"
)

// This file finds the pcs commands in a shell script and accounts for everything else in it.

// pcsWithoutEffect are the commands that do not change the configuration.
var pcsWithoutEffect = []string{"status", "config show", "host auth", "cluster auth", "cluster cib", "cluster cib-push", "cluster start", "cluster stop",
	"cluster enable", "cluster disable", "cluster status", "cluster sync", "cluster verify", "resource cleanup", "resource refresh", "resource restart", "resource describe",
	"resource standards", "resource providers", "resource agents", "stonith describe", "stonith cleanup", "stonith history"}

// pcsQueries are the second words of commands that print something.
var pcsQueries = []string{"show", "config", "status", "list"}

// shellWithoutEffect are the commands of a script that only steer the script itself.
var shellWithoutEffect = []string{"echo", "printf", "set", "sleep", "exit", "true", ":", "cd", "clear"}

// commandAt is where the arguments of pcs begin, -1 if it is not called.
func commandAt(words []string) int { return argumentsAt("pcs", words) }

func argumentsAt(program string, words []string) int {
	for i, w := range words {
		if path.Base(w) == program && i+1 < len(words) {
			return i + 1
		}
		if w != "sudo" && !strings.HasSuffix(w, "#") && !strings.HasSuffix(w, "$") && !strings.HasPrefix(w, "[") { // a prompt
			break
		}
	}
	return -1
}

// isCommand reports whether a line makes something; "pcs config" may stand above what it has printed.
func isCommand(words []string) bool {
	i := slices.IndexFunc(words, func(w string) bool { return path.Base(w) == "pcs" })
	if i < 0 {
		return false
	}
	c, _ := newCall(words[i+1:], 0)
	return slices.ContainsFunc(pcsVerbs, func(v pcsVerb) bool { return v.is(c.args) })
}

// pcsTakes are options of pcs with a value of their own.
var pcsTakes = []string{"-f", "--group", "--before", "--after", "--name", "--corosync_conf", "--transport", "--encryption", "--token"}

// newCall separates the options of a command from its arguments. words are both, as the ledger counts them.
func newCall(args []string, line int) (c *call, words []string) {
	c = &call{line: line, options: map[string]string{}}
	for ; len(args) > 0; args = args[1:] {
		name, value, given := strings.Cut(args[0], "=")
		_, isScore := score(name)
		switch {
		case name == "--":
			continue
		case !strings.HasPrefix(name, "-") || isScore || len(c.args) > 3 && (name == "--clone" || name == "--master"):
			c.args, words = append(c.args, args[0]), append(words, args[0])
			continue
		case slices.Contains(pcsTakes, name) && !given && len(args) > 1:
			args = args[1:]
			value = args[0]
		}
		c.options[name], words = value, append(words, name)
	}
	return c, words
}

func (r *pcsCommands) read(lines []filetext.Line) {
	for _, s := range shellCommands(lines) {
		if i := commandAt(s.words); i >= 0 {
			r.command(s, s.words[i:])
		} else {
			r.shellCommand(s, "pcs")
		}
	}
}

// shellCommand accounts for a command of a script that does not call the program.
func (in *intake) shellCommand(s shellCommand, program string) {
	switch {
	case slices.Contains(shellWithoutEffect, s.words[0]):
	case len(s.words) == 1 && strings.HasSuffix(s.words[0], ")") && !strings.Contains(s.words[0], "("): // A pattern of "case", which is reported.
	case opensBlock(s.words):
		in.leave(s.line, "shell "+plain(strings.TrimRight(s.words[0], "(){")), "the script is not run, so each "+program+" command inside is converted as if it ran once")
	case s.isInput: // The command that reads it is reported, unless it has no effect.
	default:
		name, _, _ := strings.Cut(s.words[0], "=")
		in.leave(s.line, "command "+plain(path.Base(name)), "only "+program+" commands are converted; run it yourself if it is still needed")
	}
}

func (r *pcsCommands) command(s shellCommand, args []string) {
	c, words := newCall(args, s.line)
	i := slices.IndexFunc(pcsVerbs, func(v pcsVerb) bool { return v.is(c.args) })
	if i < 0 {
		r.otherCommand(c)
		return
	}
	v := pcsVerbs[i]
	verb := strings.Fields(v.words)
	switch c.args = c.args[len(verb):]; {
	case s.unknown != "":
		r.leave(c.line, "pcs "+v.words, "the value of "+s.unknown+` is not known, so this command is left out; give the output of "pcs config"`)
	case len(c.args) == 0 || slices.Contains(pcsQueries, c.args[0]) && len(c.args) == 1: // It prints something.
	case len(c.args) < v.needs:
		r.leave(c.line, "pcs "+v.words, "it needs more arguments")
	default:
		r.account(c.line, guarded("pcs "+v.words, words), words, func() {
			r.take(verb...)
			c.set = r.settings(c.args, c.line)
			v.read(r, c)
		})
	}
}

func (r *pcsCommands) otherCommand(c *call) {
	if (pcsVerb{words: "cluster destroy"}).is(c.args) && len(r.c.Resources)+len(r.c.Nodes) == 0 {
		return // Nothing has been configured yet.
	}
	prints := len(c.args) < 2 || slices.Contains(pcsQueries, c.args[1])
	if prints || slices.ContainsFunc(pcsWithoutEffect, func(words string) bool { return pcsVerb{words: words}.is(c.args) }) {
		return
	}
	what := "pcs " + plain(c.args[0]) + " " + plain(c.args[1])
	if len(c.args) > 2 && slices.Contains([]string{"group", "op", "level", "node", "device", "colocation", "recipient", "sbd"}, c.args[1]) {
		what += " " + plain(c.args[2])
	}
	r.leave(c.line, what, `the result does not include this change; give the output of "pcs config"`)
}
