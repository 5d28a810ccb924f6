package convert

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"example.org/classicha.git/heartbeatd/cluster/monitor"
	"example.org/classicha.git/heartbeatd/config"
)

// Cluster is what the sources say together.
type Cluster struct {
	Sources []string // their names
	Nodes   []string // in lower case, in the order in which they were named
	Links   []Link

	Resources  []*Resource
	Groups     []*Group
	Clones     []*Clone
	Locations  []Location
	Together   []Together
	Orders     []Order
	Levels     []Level
	Alerts     []Alert
	Properties Settings // of the whole cluster, with the names of Pacemaker
	Defaults   Settings // meta attributes of all resources
	Operations Settings // options of all operations
	Ours       Settings // what a source says in so many words: deadtime, witness, ...

	Left []Left

	hosts        []string // names in place of addresses, which may be those of the nodes
	failbackNote string   // explains auto_failback on, if Pacemaker's scores are not the reason
}

// Place is a line of a source.
type Place struct{ Source, Line int }

// Setting is NAME=VALUE. What is how the source says it, if not so.
type Setting struct {
	Name, Value, What string
	At                Place
}

func (s Setting) String() string {
	if s.What != "" || s.Name == "" {
		return s.What
	}
	return s.Name + "=" + s.Value
}

// Settings are in the order of the source.
type Settings []Setting

// Find is the first setting of that name. Pacemaker writes some names with _ or with -.
func (s Settings) Find(name string) (Setting, bool) {
	for _, x := range s {
		if strings.EqualFold(strings.ReplaceAll(x.Name, "_", "-"), strings.ReplaceAll(name, "_", "-")) {
			return x, true
		}
	}
	return Setting{}, false
}

// find is the first setting of that name in any of them.
func find(name string, of ...Settings) Setting {
	for _, s := range of {
		if x, ok := s.Find(name); ok {
			return x
		}
	}
	return Setting{}
}

// Get is its value, or nothing.
func (s Settings) Get(name string) string {
	x, _ := s.Find(name)
	return x.Value
}

// Is reports whether a setting is there and switched on.
func (s Settings) Is(name string) bool {
	x, _ := s.Find(name)
	return x.On()
}

// On reports whether it is switched on.
func (s Setting) On() bool {
	switch strings.ToLower(s.Value) {
	case "true", "on", "yes", "y", "1":
		return true
	}
	return false
}

// Link is a way on which the nodes hear each other. Without addresses it is a broadcast on an interface, or in a network.
type Link struct {
	Interface string // "": not named
	Net       string
	Addrs     []string
	What      string
	At        Place
}

// Resource is one thing that is started.
type Resource struct {
	ID, Class, Provider, Type string
	Params, Meta              Settings
	Hidden                    []string // parameters whose values the source keeps to itself
	Operations                []Operation
	What                      string // how the source calls it: "primitive vip"
	At                        Place

	agentTimeouts bool // pcs adds the operations and timeouts that the agent's metadata suggests
	// checksGroup means that Operations test the whole group, and not this resource.
	checksGroup bool
}

// Operation is an action of a resource with its options. Check is what a monitor asks instead of the agent.
type Operation struct {
	Name    string
	Options Settings
	Check   monitor.Check
	What    string
	At      Place
}

// Group is a list of resources that run together, in this order.
type Group struct {
	ID      string
	Members []string
	Meta    Settings
	What    string
	At      Place

	name string // for operators, if that is not the ID
}

// Clone runs a resource or a group on several nodes. One that is Promoted has a master among them.
type Clone struct {
	ID, Of   string
	Meta     Settings
	Promoted bool
	What     string
	At       Place
}

// Ref names a resource in a constraint, with its role or action.
type Ref struct{ ID, Role string }

// Location says how gladly a resource runs on a node, or with Except on all others. With Attribute the node is one that
// has a value, such as that of a resource ping.
type Location struct {
	ID, Resource, Node string
	Except             bool
	Attribute          string
	Score              int
	What               string
	At                 Place

	rule    string // the expression that tests Attribute
	byValue bool   // the score is the value of Attribute
}

// Together says that resources run on one node. Each one needs those before it.
type Together struct {
	ID    string
	Refs  []Ref
	Score int
	What  string
	At    Place

	name string // for the resulting group, if the constraint is a VRRP sync group
}

// Order says that what is in a step comes after the steps before.
type Order struct {
	ID    string
	Steps [][]Ref
	What  string
	At    Place
}

// Level are the devices that reset a node together, if those of lower levels could not.
type Level struct {
	Index   int
	Devices []string
	At      Place
}

// Alert is who is told of changes: an address, or a program.
type Alert struct {
	Address string
	Program string
	Args    []string
	What    string
	At      Place
}

// Left is what has no counterpart.
type Left struct {
	What, Why string
	At        Place
}

// intake is what the parsers share: the cluster that they fill, and the number of their source.
type intake struct {
	c      *Cluster
	source int
	ledger *ledger // nil outside account
}

func (in *intake) at(line int) Place { return Place{in.source, line} }

func (in *intake) leave(line int, what, why string) {
	if l := (Left{what, why, in.at(line)}); !slices.Contains(in.c.Left, l) { // several machines may read a keepalived.conf
		in.c.Left = append(in.c.Left, l)
	}
}

// named is what a constraint is called: pcs begins their names with their kind.
func named(kind, id string) string {
	if id == "" || strings.HasPrefix(id, kind) {
		return cmp.Or(id, kind)
	}
	return kind + " " + id
}

// node adds a node, once.
func (in *intake) node(name string, line int) {
	name = strings.ToLower(name)
	if !config.IsNodeName(name) {
		in.leave(line, "node "+plain(name), "this is not a valid node name; use the name that uname -n prints on the node")
	} else if !slices.Contains(in.c.Nodes, name) {
		in.c.Nodes = append(in.c.Nodes, name)
	}
}

// infinity is the score that outweighs every sum.
const infinity = 1000000

// score reads a number, INFINITY, or one of the words that old releases have.
func score(s string) (int, bool) {
	s = strings.ToLower(s)
	digits := strings.TrimLeft(s, "+-")
	n, err := strconv.Atoi(digits)
	switch {
	case digits == "inf" || digits == "infinity" || digits == "mandatory":
		n = infinity
	case digits == "advisory" || digits == "optional":
		n = 0
	case err != nil:
		return 0, false
	}
	n = min(n, infinity)
	if strings.HasPrefix(s, "-") {
		n = -n
	}
	return n, true
}
