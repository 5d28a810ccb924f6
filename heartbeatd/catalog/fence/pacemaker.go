package fence

import (
	"fmt"
	"strings"
)

// Instead explains a parameter of Pacemaker's fencer that has no effect here, and names what to use instead. It returns
// "" for a parameter that is understood, and for one that belongs to the agent.
func Instead(typ string, p Param) string {
	name, pacemaker := strings.CutPrefix(p.Name, "pcmk_")
	switch {
	case p.Name == "stonith-timeout", pacemaker && strings.HasSuffix(name, "_timeout"):
		return "write stonith_timeout in haext.cf, which applies to all actions"
	case p.Name == "provides":
		return "heartbeatd does not unfence nodes; remove it"
	case !pacemaker:
		return ""
	case name == "delay_base", name == "delay_max":
		return "write stonith_delay in haext.cf, which lets the active node win a fencing race"
	case strings.HasSuffix(name, "_retries"):
		return "failed fencing is retried every 5 s until it succeeds; remove it"
	case name == "action_limit":
		return "heartbeatd has no such setting; remove it"
	case !Agent(typ):
		return "it is understood only for fence_* agents; a plugin of cluster-glue takes hostname or hostlist, and always reboots"
	}
	switch name {
	case "host_list", "host_map", "host_argument":
		return ""
	case "host_check":
		if p.Value == "static-list" || p.Value == "dynamic-list" {
			return ""
		}
		return "a device fences the nodes in pcmk_host_list or pcmk_host_map, or else those that it lists; name the nodes there"
	case "reboot_action":
		if p.Value == "reboot" || p.Value == "off" {
			return ""
		}
		return "a node is fenced with reboot or off; write action=off, or remove it"
	case "off_action", "on_action", "list_action", "monitor_action", "status_action":
		if action := strings.TrimSuffix(name, "_action"); p.Value != action {
			return "the agent always gets action=" + action + "; remove it"
		}
		return ""
	}
	return "Pacemaker has no such parameter; check the spelling (pcmk_host_list and pcmk_host_map name the nodes)"
}

// hostMap reads pcmk_host_map, such as "serv-a:1;serv-b=2,3". Semicolons or spaces separate the nodes, commas separate
// the plugs of one node, and a backslash escapes the next character. bad lists the entries that were left out.
func hostMap(s string) (out []Outlet, bad []string) {
	var entry []byte
	for i := 0; i <= len(s); i++ {
		switch {
		case i+1 < len(s) && s[i] == '\\' && strings.IndexByte(" \t;", s[i+1]) >= 0:
			i++
			entry = append(entry, s[i])
		case i < len(s) && strings.IndexByte(" \t;", s[i]) < 0:
			entry = append(entry, s[i])
		case len(entry) > 0:
			if o, ok := mapEntry(string(entry)); ok {
				out = append(out, o)
			} else {
				bad = append(bad, string(entry))
			}
			entry = entry[:0]
		}
	}
	return out, bad
}

func mapEntry(entry string) (o Outlet, ok bool) {
	i := strings.IndexAny(entry, ":=")
	if i <= 0 || i == len(entry)-1 || strings.ContainsAny(entry, `"'`) {
		return o, false
	}
	// In "serv-a:1,serv-b:2" the comma was meant to separate nodes. Plugs such as "1:3,1:4" all have the same form.
	first, others, _ := strings.Cut(entry[i+1:], ",")
	for plug := range strings.SplitSeq(others, ",") {
		if at := strings.IndexAny(plug, ":="); at >= 0 && (!strings.ContainsAny(first, ":=") || strings.Count(plug, ":") > strings.Count(first, ":") && !strings.Contains(first, "::")) {
			return o, false
		}
	}
	return Outlet{Host: entry[:i], Plug: entry[i+1:]}, true
}

// parameterProblems reports the parameters of Pacemaker that have no effect or cannot be read.
func (d Device) parameterProblems() (problems []Problem) {
	for _, p := range d.Params {
		if remedy := Instead(d.Type, p); remedy != "" {
			problems = append(problems, Problem{Ignored, p.Name + " has no effect", remedy})
		}
		if p.Name != "pcmk_host_map" || !Agent(d.Type) {
			continue
		}
		if _, bad := hostMap(p.Value); len(bad) > 0 {
			problems = append(problems, Problem{Ignored, fmt.Sprintf("pcmk_host_map: %q is not a valid NODE:PLUG entry and is not used", bad[0]),
				`separate the nodes with semicolons, as in pcmk_host_map="serv-a:1;serv-b:2,3"`})
		}
	}
	return problems
}
