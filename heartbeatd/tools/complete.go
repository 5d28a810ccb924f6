package tools

import (
	"os"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/admin/verbs"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/network/hetzner"
	"example.org/classicha.git/heartbeatd/network/netaddr"
	"example.org/classicha.git/heartbeatd/node/sysenv"
	"example.org/classicha.git/internal/complete"
	"example.org/classicha.git/internal/getopt"
)

// Lines are the command lines of the commands that people type, for the shells that complete them.
func Lines() map[string]func([]string) complete.Line {
	line := func(options getopt.Table, ways ...string) func([]string) complete.Line {
		return func([]string) complete.Line { return complete.Line{Options: options, Ways: ways} }
	}
	hold := strings.Join(holdClasses, "|")
	return map[string]func([]string) complete.Line{
		"cl_status":    clStatusLine,
		"hb_standby":   line(nil, hold, "GROUP", "--force GROUP"),
		"hb_takeover":  line(nil, hold, "GROUP", "--force GROUP", "--off NODE", "--off NODE --force"),
		"hb_mon":       line(hbmonTable),
		"hb_cleanup":   line(askOptions, "RESOURCE"),
		"hb_maint":     line(askOptions, "on|off"),
		"hb_link":      line(askOptions, "reset LINK"),
		"hb_keygen":    line(keygenOptions),
		"ha_propagate": line(propagateOptions, "NODE..."),
		"hb_timeline":  line(timelineOptions, "FILE..."),
		"hb_init":      line(verbs.InitOptions()),
		"hb_drill":     line(drillOptions, "GROUP"),
		"hb_convert":   line(convertOptions, "FILE..."),
		"hb_ra":        line(raOptions, "list "+strings.Join(raClasses, "|"), "info AGENT", "managed"),
		"hb_check":     line(checkOptions),
		"hb_addnode":   line(nil),
		"hb_delnode":   line(nil, "NODE..."),
		"hb_setweight": line(nil, "NODE"),
		"hb_setsite":   line(nil, "NODE"),
		"hb_whohas":    line(whoHasOptions, "ADDRESS INTERFACE"),
		"hb_hetzner":   line(hetzner.Options),
		"hb_wake":      line(wakeOptions),
	}
}

// clStatusLine: each sub-command has options of its own.
func clStatusLine(words []string) (l complete.Line) {
	for name, c := range clCommands {
		l.Ways = append(l.Ways, name+" "+c.words)
	}
	slices.Sort(l.Ways)
	if len(words) > 0 {
		l.Options = clCommands[words[0]].options
	}
	return l
}

// Kinds find the names that stand in the files of a directory, or of the one that -C names.
func Kinds(dir string) map[string]complete.Kind {
	read := func(given []getopt.Opt) (*config.HA, *config.Haresources) {
		dir := dir
		for _, o := range given {
			if o.Short == 'C' {
				dir = o.Arg
			}
		}
		host, _ := os.Hostname()
		env := config.Env{Hostname: host} // nothing is looked up: TAB must not wait
		files := sysenv.Files(dir)
		ha, _ := config.ParseHA(files.HA.Name, files.HA.Data, env)
		resources, _ := config.ParseHaresources(files.Haresources.Name, files.Haresources.Data, ha.Nodes, env)
		ext, _ := config.ParseExt(files.Ext.Name, files.Ext.Data)
		resources.SetNames(ext, ha.Nodes)
		return ha, resources
	}
	return map[string]complete.Kind{
		"NODE": func(given []getopt.Opt) []string {
			ha, _ := read(given)
			return ha.Nodes
		},
		"LINK": func(given []getopt.Opt) (names []string) {
			ha, _ := read(given)
			for _, m := range ha.Media {
				if !strings.HasPrefix(m.Kind, "ping") {
					names = append(names, m.Link)
				}
			}
			return names
		},
		"GROUP": func(given []getopt.Opt) (names []string) {
			_, r := read(given)
			secrets := (&config.Config{Resources: r}).Secrets()
			for _, g := range r.Groups {
				names = append(names, secrets.Text(g.Label()))
			}
			return names
		},
		"RESOURCE": func(given []getopt.Opt) (names []string) {
			_, r := read(given)
			for _, g := range r.Groups {
				if g.Name != "" {
					names = append(names, g.Name)
				}
				for _, word := range g.Resources {
					script, _, _ := strings.Cut(word.Raw, "::")
					names = append(names, script)
				}
			}
			return names
		},
		"AGENT": func([]getopt.Opt) (names []string) {
			for _, class := range raClasses {
				for _, a := range agents(dir, class) {
					names = append(names, a.name)
				}
			}
			return names
		},
		"PARAMETER": func([]getopt.Opt) (names []string) {
			for _, d := range config.Directives {
				names = append(names, d.Name)
			}
			return names
		},
		"INTERFACE": func([]getopt.Opt) []string {
			names, _ := netaddr.Ethernets()
			return names
		},
	}
}
