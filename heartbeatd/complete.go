package main

import (
	"maps"
	"slices"

	"example.org/classicha.git/heartbeatd/admin/verbs"
	"example.org/classicha.git/heartbeatd/daemon"
	"example.org/classicha.git/heartbeatd/tools"
	"example.org/classicha.git/heartbeatd/tools/rehearse/hbsim"
	"example.org/classicha.git/internal/complete"
	"example.org/classicha.git/internal/getopt"
)

// completion answers the shells (heartbeatd --complete).
func completion() complete.Program {
	lines := tools.Lines()
	lines["hb_sim"] = hbsim.Line
	lines["hb"] = func(words []string) complete.Line { return verbs.Line(words, lines) }
	lines["heartbeatd"] = func(words []string) complete.Line {
		if slices.Contains(words, "--check") {
			return lines["hb_check"](words)
		}
		l := complete.Line{Options: slices.Clone(daemon.Options), Ways: slices.Sorted(maps.Keys(commands))}
		for _, m := range modes {
			l.Options = append(l.Options, getopt.Row{Name: m.option[2:], Help: m.about})
		}
		return l
	}
	return complete.Program{Name: "heartbeatd", Commands: lines, Kinds: tools.Kinds(daemon.DefaultPaths().Conf)}
}
