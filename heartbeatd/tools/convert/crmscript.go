package convert

import (
	"slices"
	"strings"

	"example.org/classicha.git/internal/filetext"
)

// This file finds the "crm configure" commands in a shell script and accounts for everything else in it.

// crmWithoutEffect are the commands of crm that do not change the configuration.
var crmWithoutEffect = []string{"show", "status", "verify", "commit", "end", "up", "quit", "exit", "bye"}

// crmArguments returns what follows "crm [OPTION...] [configure]".
func crmArguments(words []string) (args []string, isCRM, configures bool) {
	i := argumentsAt("crm", words)
	if i < 0 {
		return words, false, false
	}
	for args = words[i:]; len(args) > 0 && strings.HasPrefix(args[0], "-"); {
		args = args[1:]
	}
	if len(args) > 0 && len(args[0]) >= len("conf") && strings.HasPrefix("configure", args[0]) {
		return args[1:], true, true
	}
	return args, true, false
}

// configuresCRM reports whether a line is a command that defines something. "crm configure show" may precede its output.
func configuresCRM(l filetext.Line) bool {
	words := strings.Fields(l.Text)
	args, _, configures := crmArguments(words)
	return configures && words[0][0] != '#' && len(args) > 0 && (crmStatements[args[0]] != nil || args[0] == `\`)
}

// statements returns the statements of a configuration or of a script.
func (r *crm) statements(lines []filetext.Line) (out []statement) {
	if !slices.ContainsFunc(lines, configuresCRM) {
		return statements(lines)
	}
	readsInput := false // The last command takes its statements from a here-document.
	for _, s := range shellCommands(lines) {
		args, isCRM, configures := crmArguments(s.words)
		if !s.isInput {
			if readsInput = configures && len(args) > 0 && strings.HasPrefix(args[0], "<<"); readsInput {
				continue
			}
		} else if readsInput {
			isCRM, configures = true, true
		}
		switch {
		case isCRM && (len(args) == 0 || slices.Contains(crmWithoutEffect, args[0])):
		case configures && s.unknown != "":
			r.leave(s.line, "crm configure "+plain(args[0]), "the value of "+s.unknown+` is not known, so this command is left out; give the output of "crm configure show"`)
		case configures, !isCRM && !s.isInput && crmStatements[args[0]] != nil:
			out = append(out, statement{s.line, args})
		case isCRM:
			r.leave(s.line, "crm "+plain(args[0]), `the result does not include this change; give the output of "crm configure show"`)
		default:
			r.shellCommand(s, "crm")
		}
	}
	return out
}
