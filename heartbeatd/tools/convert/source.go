package convert

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/internal/filetext"
)

// Source is a file to convert.
type Source struct {
	Name string
	Data []byte
}

// Options say what the sources do not.
type Options struct {
	Kind  string   // one of Kinds; "": each source is recognised
	Nodes []string // their names, where no source has them
	// Include reads what a keepalived.conf includes; from is the name of the file that does.
	Include func(from, pattern string) ([]Source, error)
}

// Kinds are the formats, by the program that they belong to.
var Kinds = []string{"crm", "pcs", "keepalived", "corosync"}

// signs are words with which lines of a format begin. The kind with the most lines is it.
var signs = map[string][]string{
	"crm": {"node", "primitive", "group", "clone", "ms", "master", "colocation", "collocation", "order", "location", "property", "rsc_defaults", "op_defaults", "rsc_template", "fencing_topology", "fencing-topology"},
	"pcs": {"Cluster Name:", "Corosync Nodes:", "Pacemaker Nodes:", "Resources:", "Resource:", "Group:", "Clone:", "Master:", "Operations:", "Attributes:", "Meta Attrs:", "Meta Attributes:",
		"Stonith Devices:", "Location Constraints:", "Cluster Properties:"},
	"keepalived": {"vrrp_instance", "vrrp_script", "vrrp_sync_group", "virtual_ipaddress", "global_defs", "virtual_router_id", "virtual_server", "include"},
	"corosync":   {"totem {", "nodelist {", "quorum {", "interface {", "cluster_name:", "ring0_addr:", "nodeid:", "transport:", "version:", "provider:", "bindnetaddr:"},
}

// recognise tells a format by its lines.
func recognise(lines []filetext.Line) string {
	points := map[string]int{}
	for _, l := range lines {
		text := strings.TrimSpace(l.Text)
		if !strings.HasPrefix(text, "#") && commandAt(strings.Fields(text)) > 0 { // It may follow sudo or a prompt, or have a path.
			points["pcs"]++
			continue
		}
		if configuresCRM(l) {
			points["crm"]++
		}
		for kind, words := range signs {
			if slices.ContainsFunc(words, func(w string) bool {
				rest, ok := strings.CutPrefix(text, w)
				return ok && (rest == "" || strings.HasSuffix(w, ":") || strings.ContainsAny(rest[:1], " \t{"))
			}) {
				points[kind]++
			}
		}
	}
	best := ""
	for _, kind := range Kinds {
		if points[kind] > points[best] {
			best = kind
		}
	}
	return best
}

// Read takes the sources in. What is odd about their characters is in the second result.
func Read(sources []Source, opt Options) (*Cluster, []string, error) {
	for _, n := range opt.Nodes {
		if !config.IsNodeName(n) {
			return nil, nil, fmt.Errorf("%q is not a valid node name; use the name that uname -n prints on the node", n)
		}
	}
	c := &Cluster{}
	var odd []string
	k := &keepalived{options: opt}
	for i, s := range sources {
		c.Sources = append(c.Sources, s.Name)
		f := filetext.Read(s.Data, filetext.Quoted)
		if f.Unreadable {
			return nil, nil, fmt.Errorf("%s %s; %s", s.Name, f.Marks[0].Text, f.Marks[0].Remedy)
		}
		for _, m := range f.Marks {
			odd = append(odd, fmt.Sprintf("%s:%d:%d: %s", s.Name, m.Line, m.Col, m.Text))
		}
		kind := opt.Kind
		if kind == "" {
			kind = recognise(f.Lines)
		}
		in := intake{c: c, source: i}
		switch kind {
		case "crm":
			(&crm{intake: in}).read(f.Lines)
		case "pcs":
			(&pcs{intake: in}).read(f.Lines)
		case "corosync":
			(&corosync{intake: in}).read(f.Lines)
		case "keepalived":
			k.read(in, f.Lines)
		default:
			return nil, nil, fmt.Errorf("%s: %s", s.Name, notKnown(f.Lines))
		}
	}
	if len(c.Nodes) == 0 && len(opt.Nodes) == 0 {
		c.Nodes = lower(c.hosts)
	}
	k.merge(c)
	if len(opt.Nodes) > 0 && len(c.Nodes) > 0 && !slices.Equal(lower(opt.Nodes), c.Nodes) {
		return nil, nil, fmt.Errorf("the input already names the nodes %s; leave out --node", strings.Join(c.Nodes, " and "))
	}
	if len(c.Nodes) == 0 {
		c.Nodes = lower(opt.Nodes)
	}
	if len(c.Resources) == 0 && len(c.Nodes) == 0 && len(c.Links) == 0 && len(c.Properties) == 0 {
		return nil, nil, errors.New("the input defines neither a node nor a resource")
	}
	return c, odd, nil
}

func lower(names []string) (out []string) {
	for _, n := range names {
		out = append(out, strings.ToLower(n))
	}
	return out
}

// notKnown says what to give instead.
func notKnown(lines []filetext.Line) string {
	for _, l := range lines {
		switch text := strings.TrimSpace(l.Text); {
		case text == "":
			continue
		case strings.HasPrefix(text, "<"):
			return `XML is not supported; pass the output of "crm configure show" or "pcs config"`
		case strings.HasPrefix(text, "{"):
			return `JSON is not supported; pass the output of "pcs config"`
		}
		return "the format is not recognised; if it is a supported one, select it with -t " + strings.Join(Kinds, "|")
	}
	return "the file is empty"
}
