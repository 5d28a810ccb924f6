package fence

import (
	"regexp"
	"slices"
	"strings"
)

// Hosts reads what `stonith -l`, or gethosts of a plugin, prints: names between blanks.
func Hosts(text string) []Outlet {
	var out []Outlet
	for _, w := range strings.Fields(text) {
		out = append(out, Outlet{Host: w})
	}
	return out
}

const uuid = `[0-9a-fA-F]{8}(?:-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12}`

var (
	// fence_vmware_vcloud prints "[UUID] VAPP\NAME,STATUS", and its plug is the UUID.
	vcloudLine = regexp.MustCompile(`^\[(` + uuid + `)\] .*\\(.+),\w*$`)
	// fence_virt and fence_xvm print "NAME UUID STATUS" in columns, and their plug is the name.
	virtLine = regexp.MustCompile(`^(.+?)\s+` + uuid + `\s+(?i:on|off)$`)
)

// List reads the output of an agent's list action. Most agents print PLUG,LABEL lines, where the label may be empty and
// a status may follow. Each line gives an outlet for the plug and one for the label, because either may be the node's
// name. Output without any such line is a list of names, one in each line.
func List(text string) []Outlet {
	var out, names []Outlet
	seen := map[string]bool{}
	for l := range strings.Lines(text) {
		l = strings.TrimSpace(l)
		if seen[l] {
			continue
		}
		seen[l] = true
		plug, label, ok := listLine(l)
		switch {
		case ok:
			out = append(out, Outlet{Host: plug, Plug: plug})
			if label != "" && !strings.EqualFold(label, plug) {
				out = append(out, Outlet{Host: label, Plug: plug})
			}
		case l != "" && l != "N/A" && !strings.ContainsAny(l, blanks+",:"): // It is not a message.
			names = append(names, Outlet{Host: l, Plug: l})
		}
	}
	if out == nil {
		return names
	}
	return out
}

func listLine(l string) (plug, label string, ok bool) {
	if m := vcloudLine.FindStringSubmatch(l); m != nil {
		return m[1], m[2], true
	}
	if m := virtLine.FindStringSubmatch(l); m != nil {
		return m[1], "", true
	}
	plug, label, ok = strings.Cut(l, ",")
	if name, power, ok := strings.CutLast(label, ","); ok && contains([]string{"on", "off", "unknown"}, strings.TrimSpace(power)) {
		label = name
	}
	plug = strings.TrimSpace(plug)
	return plug, strings.TrimSpace(label), ok && plug != ""
}

// List reads the output of this device's list command.
func (d Device) List(text string) []Outlet {
	switch {
	case !Agent(d.Type):
		return Hosts(text)
	case d.Type == "fence_skalar": // It prints NAME,UUID, and accepts only the UUID as a plug.
		var swapped strings.Builder
		for l := range strings.Lines(text) {
			if first, last, ok := strings.CutLast(l, ","); ok {
				swapped.WriteString(strings.TrimSpace(last) + "," + first + "\n")
			}
		}
		text = swapped.String()
	}
	return List(text)
}

// Ability is what an agent's metadata says. The zero value is a BMC that can reboot its machine and power it off.
type Ability struct {
	Plugs      bool // it has several outlets, and can be told one of them
	Lists      bool // it can list them
	Status     bool // it can report whether an outlet is on
	OffOnly    bool // it has the action off, and not reboot
	RebootOnly bool // it has the action reboot, and not off
	Cycles     bool // the default of its parameter method is cycle
	Fabric     bool // it blocks the node's access to storage or a network until the node is unfenced
	OnTarget   bool // each node must run the action on for itself before it can be fenced
}

var (
	element   = regexp.MustCompile(`(?s)<!--.*?-->|<(parameter|content|action)\s([^>]*)>`)
	attribute = regexp.MustCompile(`([\w-]+)\s*=\s*["']([^"']*)["']`)
)

// Metadata reads the output of an agent's metadata action. The agent of a BMC does not require a plug and has no list
// action. An XML parser is not used, because agents print warnings around the XML and some do not escape their texts.
func Metadata(text string) Ability {
	var a Ability
	var parameter string
	actions := map[string]bool{}
	for _, e := range element.FindAllStringSubmatch(text, -1) {
		attr := map[string]string{}
		for _, m := range attribute.FindAllStringSubmatch(e[2], -1) {
			attr[m[1]] = m[2]
		}
		switch name := attr["name"]; {
		case e[1] == "content":
			a.Cycles = a.Cycles || parameter == "method" && strings.EqualFold(attr["default"], "cycle")
		case e[1] == "parameter":
			parameter = name
			a.Plugs = a.Plugs || (name == "plug" || name == "port") && isTrue(attr["required"])
		case name == "on":
			// Older agents write "required" for "automatic".
			a.Fabric, a.OnTarget = isTrue(attr["automatic"]) || isTrue(attr["required"]), isTrue(attr["on_target"])
		default:
			actions[name] = true
		}
	}
	a.Lists, a.Status = actions["list"], actions["status"]
	a.Plugs = a.Plugs || a.Lists
	a.OffOnly, a.RebootOnly = actions["off"] && !actions["reboot"], actions["reboot"] && !actions["off"]
	return a
}

func isTrue(s string) bool {
	return slices.Contains([]string{"1", "yes", "on", "true"}, strings.ToLower(s))
}
