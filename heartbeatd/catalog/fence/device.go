package fence

import (
	"cmp"
	"slices"
	"strings"
)

// Param is a parameter of a device with its value.
type Param struct{ Name, Value string }

// Outlet is a machine that a device resets, and what the device calls its plug, if that is
// not its name.
type Outlet struct{ Host, Plug string }

// Device is what is known of a device.
type Device struct {
	Type   string  // external/ipmi, fence_ipmilan, meatware, ...
	User   string  // the node that may use it; "" or "*" is any
	Params []Param // what it is told, in order

	// FromFile: the parameters stood in a file, where not everybody reads them.
	FromFile bool

	// Outlets are the machines that it says it resets; nil: it did not say.
	Outlets []Outlet
	// Asks: it was not asked yet, and can be.
	Asks bool
	// Deaf: it resets its one machine, whatever name it is told.
	Deaf bool
	// Boards: each of its plugs is the address of a board.
	Boards bool
	// Lied: it said that it had reset a node, and that went on.
	Lied bool
	// Listed is set if Outlets came from an agent's list action. Such a list can change at any time.
	Listed bool
	// AsksPower is set for a call that needs the power state, even of a device that has only one machine.
	AsksPower bool
	// Able is what the agent's metadata says.
	Able Ability
}

// Agent reports whether typ is a program of the fence-agents packages.
func Agent(typ string) bool { return strings.HasPrefix(typ, "fence_") }

// Person reports whether the device is somebody who is asked to go there.
func (d Device) Person() bool { return d.Type == "meatware" }

// Passive reports whether the device can only confirm that a node has crashed. It cannot stop a node that hangs or is
// cut off.
func (d Device) Passive() bool { return d.Type == "fence_kdump" }

// New draws from the parameters what they say. names are all that a plugin of cluster-glue has. able is
// what an agent says of itself. Both may be nil.
func New(typ, user string, params []Param, names []string, able func() Ability) Device {
	d := Device{Type: typ, User: strings.ToLower(user), Params: params}
	switch {
	case strings.HasPrefix(typ, "fence_heuristics_"):
		// With Pacemaker it stands before a device, and its success is a leave to use that one. It resets nobody.
		d.Outlets = []Outlet{}
	case Agent(typ):
		d.agent(able)
	default:
		d.plugin(names)
	}
	return d
}

// oneMachine are plugins with a list of hosts, and one outlet: they reset what is there for every name in the list.
var oneMachine = []string{"external/riloe", "apcsmart", "nw_rpc100s", "rcd_serial"}

// plugin is for the types of cluster-glue. Its compiled plugins look for the name that they are
// told among their hosts; of the external ones those do that have a list of hosts.
func (d *Device) plugin(names []string) {
	external := strings.HasPrefix(d.Type, "external/")
	for _, p := range d.Params {
		switch strings.ToLower(p.Name) {
		case "hostname", "nodename":
			d.Deaf = external
			d.Outlets = append(d.Outlets, Outlet{Host: p.Value})
			return
		case "hostlist":
			if strings.EqualFold(p.Value, "auto") { // external/rackpdu asks its outlets
				break
			}
			d.Deaf = slices.Contains(oneMachine, d.Type)
			d.Outlets = append(d.Outlets, hostlist(p.Value)...)
			return
		case "host":
			if d.Type == "drac3" {
				d.Outlets = append(d.Outlets, Outlet{Host: p.Value})
				return
			}
		case "serial_to_targets": // rps10: TTY (HOST OUTLET)...
			d.Outlets = []Outlet{}
			for i, w := range strings.Fields(p.Value) {
				if i%2 == 1 {
					d.Outlets = append(d.Outlets, Outlet{Host: w})
				}
			}
			return
		}
	}
	d.Deaf = external
	// A plugin that wants to be told its host has nothing to say without.
	d.Asks = d.Type != "suicide" && !contains(names, "hostname") && !contains(names, "nodename")
}

// hostlist reads a list as the plugins have it: words between blanks, commas or semicolons, each
// perhaps with what the plugin needs to find the machine (HOST:DOMAIN, HOST=VM).
func hostlist(s string) []Outlet {
	out := []Outlet{}
	for _, w := range strings.FieldsFunc(s, func(r rune) bool { return strings.ContainsRune(" \t\r\n\f,;", r) }) {
		if i := strings.IndexAny(w, ":="); i > 0 {
			w = w[:i]
		}
		out = append(out, Outlet{Host: w})
	}
	return out
}

// agent is for the agents of fence-agents. The parameters of Pacemaker that map hosts to plugs are
// understood, since people copy such lines.
func (d *Device) agent(able func() Ability) {
	if able != nil {
		d.Able = able()
	}
	plug, isAddress := "", false
	for _, p := range d.Params {
		switch p.Name {
		case "plug", "port":
			plug = p.Value
		case "pcmk_host_map":
			mapped, _ := hostMap(p.Value)
			d.Outlets = append(d.Outlets, mapped...)
		case "pcmk_host_list", "hostlist", "hostname", "nodename":
			d.Outlets = append(d.Outlets, hostlist(p.Value)...)
		case "port_as_ip":
			isAddress = isTrue(p.Value)
		}
	}
	switch {
	case plug != "":
		d.Deaf = true // it is always this plug
		if d.Outlets == nil {
			d.Outlets = []Outlet{{Host: plug}}
		}
	case isAddress && slices.ContainsFunc(d.Outlets, func(o Outlet) bool { return o.Plug != "" }):
		d.Boards = true // one for each node, the plug is its address
	case d.Passive():
		d.Deaf = d.Outlets == nil // It waits for a message from whichever node it is told.
	default:
		d.Deaf = !d.Able.Plugs
		d.Asks = d.Able.Plugs && d.Able.Lists && d.Outlets == nil
	}
}

// ForAgent are the parameters that the agent itself gets: those that only say whose it is are
// left out, and with a plug for the node that one is named.
func (d Device) ForAgent(node string) []Param {
	var out []Param
	argument, named := "port", false
	for _, p := range d.Params {
		switch {
		case p.Name == "pcmk_host_argument":
			argument = cmp.Or(p.Value, argument)
			continue
		case strings.HasPrefix(p.Name, "pcmk_"), p.Name == "hostlist", p.Name == "hostname":
			continue
		case p.Name == "separator": // It would change the format of the list.
			continue
		case p.Name == "plug", p.Name == "port":
			named = true
		}
		out = append(out, p)
	}
	given := slices.ContainsFunc(out, func(p Param) bool { return p.Name == argument })
	if node == "" || named || given || argument == "none" {
		return out
	}
	return append(out, Param{argument, d.Plug(node)})
}

// Plug is what an agent calls the node: its plugs with commas between them, or else its name.
func (d Device) Plug(node string) string {
	return cmp.Or(d.param("plug"), d.param("port"), strings.Join(d.plugs(node), ","), node)
}

// plugs are the node's plugs in Outlets. A machine with two power supplies has two.
func (d Device) plugs(node string) (plugs []string) {
	for _, o := range d.Outlets {
		if !strings.EqualFold(o.Host, node) {
			continue
		}
		for plug := range strings.SplitSeq(o.Plug, ",") {
			if plug != "" && !slices.Contains(plugs, plug) {
				plugs = append(plugs, plug)
			}
		}
	}
	return plugs
}

// ChecksPlug reports whether the agent can be asked for the state of a node's plug. The monitor action only logs in, so it
// succeeds with a plug that does not exist.
func (d Device) ChecksPlug() bool { return d.Able.Status && (d.Able.Plugs || d.Boards || d.AsksPower) }

// param is the last value of a parameter.
func (d Device) param(name string) string {
	for _, p := range slices.Backward(d.Params) {
		if p.Name == name {
			return p.Value
		}
	}
	return ""
}
