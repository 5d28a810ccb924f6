package drbdadm

import (
	"cmp"
	"slices"
	"strings"

	"example.org/classicha.git/drbdd/config"
	"example.org/classicha.git/drbdd/tools/offer"
	"example.org/classicha.git/internal/complete"
	"example.org/classicha.git/internal/getopt"
)

// generalHelp is what the general options mean, and what their values can be: the original's help says neither.
var generalHelp = map[string]struct{ about, value string }{
	"stacked":        {"operate on stacked resources", ""},
	"dry-run":        {"print the commands without running them", ""},
	"verbose":        {"print each command before running it", ""},
	"config-file":    {"read FILE instead of /etc/drbd.conf", complete.Files},
	"config-to-test": {"with dump: also read and check FILE", complete.Files},
	"drbdsetup":      {"use FILE as drbdsetup", complete.Files},
	"drbdmeta":       {"use FILE as drbdmeta", complete.Files},
	"peer":           {"select the peer if there are several", "PEER"},
	"setup-option":   {"pass an option to drbdsetup", ""},
	"version":        {"print the version", ""},
	"help":           {"print the usage", ""},
}

// Line is the command line, for the shells that complete it. As the help, it tells of the commands for people only.
func Line(words []string) complete.Line {
	l := complete.Line{Options: generalTable()}
	var names []string
	for _, c := range commands {
		typed := slices.Contains(words, c.name)
		if c.group == general || c.group == ours {
			names = append(names, c.name)
		} else if !typed {
			continue
		}
		l.Ways = append(l.Ways, c.name+c.words())
		if !typed {
			continue
		}
		if c.name == splitReport.name {
			c = splitReport
		}
		for _, o := range c.options {
			arg := getopt.Required
			if o.flag {
				arg = getopt.Optional
			}
			def := cmp.Or(config.Lookup(config.SectionDisk, o.name), config.Lookup(config.SectionNet, o.name), config.Lookup(config.SectionOptions, o.name))
			l.Options = append(l.Options, offer.Option(o.name, arg, def))
		}
	}
	l.Ways = append(l.Ways, "help "+strings.Join(names, "|"))
	return l
}

func generalTable() (t getopt.Table) {
	for _, o := range generalOptions {
		help := generalHelp[o.Name]
		r := getopt.Row{Letter: o.Short, Name: o.Name, Help: help.about, Hidden: help.about == ""} // what has no effect
		if o.Arg != getopt.None {
			r.Value = cmp.Or(help.value, "VALUE")
		}
		t = append(t, r)
	}
	return t
}

// words are what can stand behind the command.
func (c *command) words() string {
	switch {
	case c.names == ignored:
		return ""
	case c.operands > 0:
		return " RESOURCE"
	case c.scope == whole:
		return " all|RESOURCE..."
	}
	return " all|RESOURCE|VOLUME..."
}
