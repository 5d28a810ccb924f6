package config

import (
	"path"
	"strings"
)

// HandlerProgram is the program with which the command of a handler begins. It is empty where only a shell can
// tell, and for what is looked for in PATH, or is a part of the shell.
func HandlerProgram(command string) string {
	word := command
	if i := strings.IndexAny(command, " \t\n;&|<>"); i >= 0 {
		word = command[:i]
	}
	if !path.IsAbs(word) || strings.ContainsAny(word, "$`'\"\\*?[]{}()") {
		return ""
	}
	return word
}

// outdater is the handler fence-peer for a cluster of Heartbeat.
const outdater = "drbd-peer-outdater"

// managers are the cluster managers that some handlers ask, by the begin of the handler's name, and a program of each.
var managers = []struct{ handler, name, program string }{
	{"crm-fence-peer", "Pacemaker", "/usr/sbin/cibadmin"},
	{"stonith_admin-fence-peer", "Pacemaker", "/usr/sbin/stonith_admin"},
	{"rhcs_fence", "cman", "/usr/sbin/fence_node"},
}

// missingManager is the cluster manager that a handler asks, if it is not there.
func (p *parser) missingManager(prog string) string {
	for _, m := range managers {
		if strings.HasPrefix(path.Base(prog), m.handler) && !p.env.HasProgram(m.program) {
			return m.name
		}
	}
	return ""
}

// checkHandlers looks whether the programs of handlers are there, and the cluster managers that they ask.
func (p *parser) checkHandlers(r *Resource) {
	if p.env.HasProgram == nil {
		return
	}
	for _, h := range mergedOptions(p.cfg.Common, r, SectionHandlers) {
		prog := HandlerProgram(h.Value)
		// Another drbd-peer-outdater may be found in its place.
		if prog == "" || path.Base(prog) == outdater || p.handlerSaid[h.Pos] {
			continue
		}
		manager := ""
		if p.env.HasProgram(prog) {
			if manager = p.missingManager(prog); manager == "" {
				continue
			}
		}
		if p.handlerSaid == nil {
			p.handlerSaid = map[Pos]bool{}
		}
		p.handlerSaid[h.Pos] = true
		f := Finding{Level: Warn, Pos: h.Pos, Text: "the program of the handler " + h.Name + " does not exist: " + prog, Remedy: "install the program or remove the handler"}
		if manager != "" {
			f.Text = "the handler " + h.Name + " needs " + manager + ", which is not installed: " + prog
		}
		switch h.Name {
		case "fence-peer":
			f.Text += "; with fencing enabled, a node cannot become Primary after its peer has failed"
			f.Remedy = `in a Heartbeat cluster, write fence-peer "/usr/lib/heartbeat/drbd-peer-outdater -t 20"; and add a respawn line for dopd to ha.cf`
		case "before-resync-target", "before-resync-source":
			f.Text += "; a resync will start without running this handler"
		}
		p.add(f)
	}
}
