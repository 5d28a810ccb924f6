// Package offer has what the commands of DRBD offer to the shells that complete their command lines: options of
// drbd.conf, and the names that stand in it.
package offer

import (
	"fmt"
	"strconv"
	"strings"

	"example.org/classicha.git/drbdd/config"
	"example.org/classicha.git/drbdd/control/sysenv"
	"example.org/classicha.git/internal/complete"
	"example.org/classicha.git/internal/getopt"
)

// Option is one that drbd.conf has as well; def is nil if it does not.
func Option(name string, arg getopt.ArgKind, def *config.OptionDef) getopt.Row {
	r := getopt.Row{Name: name, May: arg == getopt.Optional}
	if arg != getopt.None {
		r.Value = "VALUE"
	}
	if def == nil {
		return r
	}
	r.Help, _, _ = strings.Cut(def.Meaning, ";")
	switch def.Type {
	case config.Bool:
		r.Of = "yes|no"
	case config.Enum:
		r.Of = strings.Join(def.Words, "|")
	}
	return r
}

// Kinds find names in drbd.conf, or in the file that -c names.
func Kinds() map[string]complete.Kind {
	return map[string]complete.Kind{
		"RESOURCE": func(given []getopt.Opt) (names []string) {
			for _, r := range here(given) {
				names = append(names, r.Name)
			}
			return names
		},
		// Of a resource with several, those can be named alone.
		"VOLUME": func(given []getopt.Opt) (names []string) {
			for _, r := range here(given) {
				for _, v := range r.Me.Volumes {
					if !v.Implicit {
						names = append(names, fmt.Sprintf("%s/%d", r.Name, v.Number))
					}
				}
			}
			return names
		},
		"MINOR": func(given []getopt.Opt) (names []string) {
			for _, r := range here(given) {
				for _, v := range r.Me.Volumes {
					names = append(names, strconv.Itoa(v.Minor))
				}
			}
			return names
		},
		"PEER": func(given []getopt.Opt) (names []string) {
			for _, r := range here(given) {
				for _, h := range r.Hosts {
					if h != r.Me {
						names = append(names, h.Names...)
					}
				}
			}
			return names
		},
	}
}

// here are the resources of this machine.
func here(given []getopt.Opt) (out []*config.Resource) {
	file := sysenv.MainFile()
	for _, o := range given {
		if o.Short == 'c' && o.Arg != "-" {
			file = o.Arg
		}
	}
	conf, _ := sysenv.Load(file, nil, sysenv.System())
	if conf == nil {
		return nil
	}
	for _, r := range conf.Resources {
		if !r.Ignored && r.Me != nil {
			out = append(out, r)
		}
	}
	return out
}
