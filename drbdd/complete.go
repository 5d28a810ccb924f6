package main

import (
	"example.org/classicha.git/drbdd/daemon"
	"example.org/classicha.git/drbdd/tools/drbdadm"
	"example.org/classicha.git/drbdd/tools/drbdmeta"
	"example.org/classicha.git/drbdd/tools/drbdsetup"
	"example.org/classicha.git/drbdd/tools/offer"
	"example.org/classicha.git/internal/complete"
	"example.org/classicha.git/internal/getopt"
)

// completion answers the shells (drbdd --complete).
func completion() complete.Program {
	return complete.Program{Name: "drbdd", Kinds: offer.Kinds(), Commands: map[string]func([]string) complete.Line{
		"drbdadm": drbdadm.Line, "drbdsetup": drbdsetup.Line, "drbdmeta": drbdmeta.Line,
		"drbdd": func([]string) complete.Line {
			return complete.Line{Ways: onPath[1:], Options: append(daemon.Options(),
				getopt.Row{Name: "install", Help: "install this program with its links, scripts and units"}, getopt.Row{Name: "uninstall", Help: "remove the installed files"})}
		},
	}}
}
