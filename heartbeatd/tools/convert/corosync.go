package convert

import (
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/internal/filetext"
)

// corosync reads corosync.conf: sections in braces, and NAME: VALUE in them.
type corosync struct {
	intake
	nodes []Settings
	links []Settings // the sections "interface" of totem
}

func (r *corosync) read(lines []filetext.Line) {
	var path []string
	var open []Settings // of each section in path
	open = append(open, nil)
	for _, l := range lines {
		text := strings.TrimSpace(l.Text)
		switch {
		case text == "" || text[0] == '#':
		case strings.HasSuffix(text, "{"):
			path, open = append(path, strings.TrimSpace(strings.TrimSuffix(text, "{"))), append(open, nil)
		case text == "}" && len(path) > 0:
			r.section(strings.Join(path, "."), open[len(open)-1], l.Num)
			path, open = path[:len(path)-1], open[:len(open)-1]
		default:
			name, value, _ := strings.Cut(text, ":")
			open[len(open)-1] = append(open[len(open)-1], Setting{Name: strings.TrimSpace(name), Value: strings.TrimSpace(value), At: r.at(l.Num)})
		}
	}
	for ; len(path) > 0; path, open = path[:len(path)-1], open[:len(open)-1] {
		r.leave(len(lines), "section "+plain(path[len(path)-1]), "its closing brace is missing, so the file may be incomplete")
		r.section(strings.Join(path, "."), open[len(open)-1], len(lines))
	}
	r.section("", open[0], len(lines))
	r.addresses()
}

// corosyncKnown are the settings of each section that are converted, or that only tune Corosync's own protocol and logs.
var corosyncKnown = map[string]valueTable{
	"": {"compatibility": ""},
	"totem": {"version": "", "cluster_name": "", "cluster_uuid": "", "config_version": "", "token": "", "transport": "knet udp udpu", "crypto_cipher": "none aes128 aes192 aes256 3des",
		"crypto_hash": "", "crypto_model": "", "secauth": yes + " " + no, "keyfile": "", "ip_version": "", "link_mode": "", "rrp_mode": "", "threads": "", "join": "", "consensus": "",
		"max_messages": "", "vsftype": "none", "clear_node_high_bit": "", "token_retransmits_before_loss_const": "", "netmtu": "", "nodeid": "", "window_size": ""},
	"totem.interface": {"ringnumber": "", "linknumber": "", "bindnetaddr": "", "mcastaddr": "", "mcastport": "", "broadcast": "", "ttl": "1",
		"knet_link_priority": "", "knet_transport": "udp"},
	"nodelist.node": {"name": "", "nodeid": "", "quorum_votes": "1", "ring0_addr": "", "ring1_addr": "", "ring2_addr": "", "ring3_addr": "",
		"ring4_addr": "", "ring5_addr": "", "ring6_addr": "", "ring7_addr": ""},
	"quorum.device":         {"model": "", "votes": "1"},
	"logging":               {"syslog_facility": "", "logfile": "", "to_logfile": "", "to_syslog": "", "to_stderr": "", "timestamp": "", "fileline": "", "debug": no, "syslog_priority": "", "logfile_priority": ""},
	"logging.logger_subsys": {"subsys": "", "debug": no, "tags": ""},
	"service":               {"name": "pacemaker", "ver": "", "use_logd": "", "use_mgmtd": ""},
	"amf":                   {"mode": "disabled"},
	"aisexec":               {"user": "root", "group": "root"},
}

// unknownSettings reports the settings of a section that the table does not have.
func (in *intake) unknownSettings(section string, set Settings, known valueTable) {
	for _, s := range set {
		if known.has(s.Name, s.Value) {
			continue
		}
		in.leave(s.At.Line, strings.TrimSpace(section+" "+plain(s.Name)), ignored)
	}
}

// ours adds a setting that has a word of ours.
func (in *intake) ours(name, value, what string, at Place) {
	in.c.Ours = append(in.c.Ours, Setting{Name: name, Value: value, What: what, At: at})
}

// section takes a section when it is closed; line is that of its end.
func (r *corosync) section(name string, set Settings, line int) {
	if name != "quorum" && name != "quorum.device.net" { // quorumOption and quorumDevice check those
		r.unknownSettings(name, set, corosyncKnown[name])
	}
	switch name {
	case "totem":
		r.totemEncryption(set)
		if s, ok := set.Find("cluster_name"); ok {
			r.c.Properties = append(r.c.Properties, Setting{Name: "cluster-name", Value: s.Value, At: s.At})
		}
		if s, ok := set.Find("token"); ok {
			if ms, err := strconv.Atoi(s.Value); err == nil && ms > 0 && ms < int(24*time.Hour/time.Millisecond) {
				r.ours("deadtime", seconds(time.Duration(ms)*time.Millisecond), "token "+s.Value, s.At)
			} else {
				r.leave(s.At.Line, "totem token", "its value cannot be read, so deadtime has its default")
			}
		}
	case "totem.interface":
		r.links = append(r.links, set)
	case "nodelist.node":
		r.nodes = append(r.nodes, set)
	case "quorum":
		for _, s := range set {
			r.quorumOption(s)
		}
	case "quorum.device":
		if model := set.Get("model"); model != "net" { // that one is in a section of its own
			r.quorumDevice(model, set, line)
		}
	case "quorum.device.net":
		r.quorumDevice("net", set, line)
	case "logging":
		if s, ok := set.Find("syslog_facility"); ok {
			r.ours("logfacility", s.Value, "syslog_facility", s.At)
		}
		if s, ok := set.Find("logfile"); ok && set.Is("to_logfile") {
			r.ours("logfile", "/var/log/ha-log", "Corosync logged to a file too", s.At)
		}
	}
}

// addresses adds the nodes and the links between them.
func (r *corosync) addresses() {
	for _, n := range r.nodes {
		name, _ := n.Find("name")
		for i := range 8 { // as many as there can be
			s, ok := n.Find("ring" + strconv.Itoa(i) + "_addr")
			if !ok {
				continue
			}
			if _, err := netip.ParseAddr(s.Value); err != nil && config.IsNodeName(s.Value) && name.Value == "" && i == 0 {
				r.c.hosts = append(r.c.hosts, s.Value)
			}
			r.address(i, s.Value, s.At.Line)
		}
		if name.Value != "" {
			r.node(name.Value, name.At.Line)
		}
	}
	r.c.Links = slices.DeleteFunc(r.c.Links, func(l Link) bool { return len(l.Addrs) == 0 && l.Interface == "" })
	if len(r.nodes) > 0 {
		return
	}
	for i, l := range r.links { // corosync 1: the network of each link
		if net, ok := l.Find("bindnetaddr"); ok {
			r.c.Links = append(r.c.Links, Link{Net: net.Value, What: "interface " + strconv.Itoa(i), At: net.At})
		}
	}
}
