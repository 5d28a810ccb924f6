package convert

import (
	"cmp"
	"net/netip"
	"path"
	"slices"
	"strconv"
	"strings"

	"example.org/classicha.git/internal/filetext"
)

// keepalived reads keepalived.conf. Each machine has a file of its own, or one file serves all of them, with lines for
// a machine behind @NAME. Only together they say who is preferred; see merge in keepalivedmerge.go.
type keepalived struct {
	options  Options
	machines []*vrrpMachine
}

// vrrpMachine is what one machine reads.
type vrrpMachine struct {
	intake
	name       string // behind the @, or router_id
	instances  []*vrrpInstance
	byAddress  map[string]*vrrpInstance // by their first virtual IP
	together   []Together
	checks     map[string]Operation // of vrrp_script and vrrp_track_process, by their names
	tracked    map[string][]tracked // by the name of a vrrp_sync_group
	weights    map[string]weighting // of the checks
	mails      []Alert
	mailing    bool     // smtp_alert of global_defs or of a sync group
	mailServer []*block // settings that only matter if mail is sent
	alerts     []Alert

	scriptSecurity int     // the line of enable_script_security
	processChecks  int     // how many of the checks run no program of the user
	strict         Setting // vrrp_strict
}

// tracked is a check that an instance or a sync group names.
type tracked struct {
	name string
	line int
	weighting
}

type vrrpInstance struct {
	name, state, link  string
	priority           int
	addresses          []Settings
	own, peers         []string
	tracks             []tracked
	noPreempt, mailing bool
	ignoresCarrier     bool
	delay, advert      Setting
	acceptMode, strict Setting // accept or no_accept, and strict_mode
	line, peersLine    int
}

func (k *keepalived) read(in intake, lines []filetext.Line) {
	from := in.c.Sources[in.source]
	first := newKeepLines("", from, k.options, func(int, string, string) {})
	first.read(lines, 0)
	names := first.names
	if len(names) < 2 {
		names = append(names, "") // the machine for which nothing stands behind an @
	}
	for _, name := range names {
		l := newKeepLines(name, from, k.options, in.leave)
		if l.read(lines, 0); l.budget < 0 {
			in.leave(len(lines), "definitions", "they expand to more lines than hb convert reads, so the rest is ignored; convert the file in parts")
		}
		m := &vrrpMachine{intake: in, name: name, byAddress: map[string]*vrrpInstance{}, checks: map[string]Operation{}, tracked: map[string][]tracked{}, weights: map[string]weighting{}}
		all := blocks(l.out)
		for _, b := range all {
			m.top(b)
		}
		for _, b := range m.mailServer {
			if !m.mailsAlerts() {
				b.useAll()
			}
		}
		m.protections()
		m.leftOverBlocks("", all)
		k.machines = append(k.machines, m)
	}
}

// block is a line, perhaps with others in braces behind it.
type block struct {
	num   int
	text  string
	below []*block
	used  int // how many of its words are converted or reported
}

// words cuts the line as keepalived does: at blanks, and around text in double quotes.
func (b *block) words() (out []string) {
	for s := strings.TrimLeft(b.text, blanks); s != ""; s = strings.TrimLeft(s, blanks) {
		var word string
		if quoted, ok := strings.CutPrefix(s, `"`); ok {
			word, s, _ = strings.Cut(quoted, `"`)
		} else {
			n := strings.IndexAny(s, blanks+`"`)
			if n < 0 {
				n = len(s)
			}
			word, s = s[:n], s[n:]
		}
		out = append(out, word)
	}
	return append(out, "", "") // so that a missing word is empty
}

// behind is the text behind the first word.
func (b *block) behind() string {
	n := strings.IndexAny(b.text, blanks)
	if n < 0 {
		return ""
	}
	return strings.Trim(b.text[n:], blanks)
}

func blocks(lines []keepLine) []*block {
	top := &block{}
	path := []*block{top}
	for _, l := range lines {
		for text := l.text; text != ""; {
			n, quoted := 0, false
			for n < len(text) && (quoted || text[n] != '{' && text[n] != '}') {
				quoted = quoted != (text[n] == '"')
				n++
			}
			here := path[len(path)-1]
			if line := strings.Trim(text[:n], blanks); line != "" {
				here.below = append(here.below, &block{num: l.num, text: line})
			}
			if n == len(text) {
				break
			}
			switch {
			case text[n] == '{' && len(here.below) > 0:
				path = append(path, here.below[len(here.below)-1])
			case text[n] == '{':
				here.below = append(here.below, &block{num: l.num, text: "{"})
				path = append(path, here.below[0])
			case len(path) > 1:
				path = path[:len(path)-1]
			}
			text = text[n+1:]
		}
	}
	return top.below
}

// notVRRP are parts of a keepalived.conf that heartbeat has nothing to do with.
var notVRRP = map[string]string{
	"virtual_server": balancing, "virtual_server_group": balancing, "SSL": balancing,
	"static_ipaddress": network, "static_routes": network, "static_rules": network, "track_group": network,
	"bfd_instance":       "BFD is not supported; to detect the loss of a router, add ping with its address, and respawn ipfail, to ha.cf",
	"garp_group":         "virtual IPs are announced at once, and again as arp_repeat in haext.cf says",
	"track_file":         "the file is not tracked; add a monitor line with a program that reads it",
	"vrrp_track_file":    "the file is not tracked; add a monitor line with a program that reads it",
	"static_track_group": network,
}

const (
	balancing = "heartbeatd does no load balancing; keep keepalived for that, without a vrrp_instance, or add ldirectord as a resource"
	network   = "static addresses, routes and rules are not set; add them to the network configuration of the node"
)

func (m *vrrpMachine) top(b *block) {
	w := b.words()
	switch w[0] {
	case "global_defs":
		m.globals(b)
	case "vrrp_script":
		m.script(b.use(2)[1], b)
	case "vrrp_track_process":
		m.process(b.use(2)[1], b)
	case "vrrp_sync_group":
		m.sync(b.use(2)[1], b)
	case "vrrp_instance":
		m.instance(b.use(2)[1], b)
	default:
		if why := notVRRP[w[0]]; why != "" {
			m.refuseBlock(b, strings.TrimSpace(w[0]+" "+w[1]), why)
		}
	}
}

// silent are the words of VRRP itself, and of how keepalived does what heartbeat does its own way.
var silent = []string{"virtual_router_id", "version", "authentication", "auth_hmac", "native_ipv6", "check_unicast_src",
	"unicast_ttl", "unicast_fault_no_peer", "mcast_src_ip", "mcast_dst_ip", "track_src_ip", "old_unicast_checksum", "v3_checksum_as_v2", "skip_check_adv_addr",
	"preempt", "promote_secondaries", "no_virtual_ipaddress", "debug", "lower_prio_no_advert", "higher_prio_send_advert", "owner_ignore_adverts", "kernel_rx_buf_size",
	"linkbeat_use_polling", "vmac_xmit_base", "use_vmac_addr", "notify_priority_changes", "down_timer_adverts", "timer_expired_backup", "thread_timer_expired", "global_tracking",
	"sync_group_tracking_weight", "vmac_garp_intvl"}

func (m *vrrpMachine) instance(name string, b *block) {
	i := &vrrpInstance{name: name, priority: 100, line: b.num}
	what := "vrrp_instance " + name
	for _, x := range b.below {
		w := x.words()
		set := Setting{Name: w[0], Value: w[1], What: w[0] + " " + w[1], At: m.at(x.num)}
		switch w[0] {
		case "state":
			i.state = strings.ToUpper(x.use(2)[1])
		case "interface":
			i.link = x.use(2)[1]
		case "priority":
			if n, err := strconv.Atoi(w[1]); err == nil { // else keepalived takes 100, too
				i.priority = n
				x.use(2)
			}
		case "advert_int":
			if _, ok := span(w[1]); ok {
				i.advert = set
				x.use(2)
			}
		case "nopreempt":
			i.noPreempt = true
			x.use(1)
		case "dont_track_primary":
			i.ignoresCarrier = true
			x.use(1)
		case "accept", "no_accept":
			i.acceptMode = set
			x.use(1)
		case "strict_mode":
			i.strict = set
			i.strict.Value = cmp.Or(x.use(2)[1], "on")
		case "preempt_delay":
			i.delay = set
			x.use(2)
		case "unicast_src_ip":
			i.own = append(i.own, withoutPrefix(x.use(2)[1]))
		case "unicast_peer":
			i.peersLine = x.num
			x.use(1)
			for _, p := range x.below {
				i.peers = append(i.peers, withoutPrefix(p.use(1)[0]))
			}
		case "virtual_ipaddress", "virtual_ipaddress_excluded":
			x.use(1)
			for _, a := range x.below {
				if set, ok := m.address(a); ok {
					i.addresses = append(i.addresses, set)
				} else {
					m.refuseBlock(a, what+" "+w[0], "the line has no valid address, so it is left out; inside a word, write a parameter as ${NAME}")
				}
			}
		case "track_script", "track_process":
			i.tracks = append(i.tracks, tracks(x)...)
		case "smtp_alert":
			i.mailing = x.use(2)[1] == "" || set.On()
		default:
			m.other(what, x)
		}
	}
	m.instances = append(m.instances, i)
	if len(i.addresses) > 0 && m.byAddress[i.addresses[0].Get("ip")] == nil {
		m.byAddress[i.addresses[0].Get("ip")] = i
	}
}

// withoutPrefix removes the prefix length, which keepalived tolerates after the address of a node.
func withoutPrefix(address string) string {
	address, _, _ = strings.Cut(address, "/")
	return address
}

// other is for words that instances and sync groups share.
func (m *vrrpMachine) other(what string, x *block) {
	w := x.words()
	x.useAll() // Each case below converts or reports the line, unless it has no effect.
	switch {
	case w[0] == "notify":
		if i := slices.IndexFunc(w[2:], func(user string) bool { return user != "" && user != "root" }); i >= 0 {
			m.leave(x.num, what+" notify as "+plain(w[2+i]), runsAsRoot)
		}
		text := x.behind()
		if !strings.HasPrefix(text, `"`) {
			text = w[1] // a user and a group may follow
		}
		if words := cutWords(command(text)); len(words) > 0 && path.IsAbs(words[0]) {
			m.alerts = append(m.alerts, Alert{Program: words[0], Args: words[1:], What: "notify; it gets HA_alert_event and related variables instead of MASTER or BACKUP", At: m.at(x.num)})
			m.leave(x.num, what+" notify", "it is now an alert program, which gets no MASTER, BACKUP or FAULT argument and is not called on each node; if it starts or stops something, remove the alert line and add a resource to haresources")
			return
		}
		m.leave(x.num, what+" notify", "this is not an absolute path, so the program is not called; add an alert line with its absolute path")
	case strings.HasPrefix(w[0], "notify_"):
		m.leave(x.num, what+" "+w[0], "this program is not called; to start and stop something with the virtual IP, add it as a resource after the virtual IP in haresources")
	case w[0] == "track_interface":
		m.leave(x.num, what+" "+w[0], "only the interface of a monitored virtual IP causes a failover; for another one, write ping with the address of its router, and respawn ipfail, into ha.cf")
	case w[0] == "track_bfd":
		m.leave(x.num, what+" "+w[0], notVRRP["bfd_instance"])
	case w[0] == "track_file":
		m.leave(x.num, what+" "+w[0], notVRRP["track_file"])
	case strings.HasPrefix(w[0], "lvs_sync_"):
		m.leave(x.num, what+" "+w[0], balancing)
	case w[0] == "use_vmac" || w[0] == "use_ipvlan":
		m.leave(x.num, what+" "+w[0], "virtual MAC addresses are not supported; the virtual IP uses the MAC address of the active node, which announces it after a failover")
	case w[0] == "virtual_routes" || w[0] == "virtual_rules":
		m.leave(x.num, what+" "+w[0], "these are not set; write a script in /etc/ha.d/resource.d that sets them, and add it after the virtual IP in haresources")
	case !slices.Contains(silent, w[0]) && !strings.HasPrefix(w[0], "garp_"):
		m.leave(x.num, what+" "+w[0], "it has no equivalent, so the result ignores it")
	}
}

// addressOptions are the parameters of IPaddr2 for the words after an address.
var addressOptions = map[string]string{"dev": "nic", "brd": "broadcast", "broadcast": "broadcast", "label": "label"}

// address reads IP[/MASK] [brd IP] [dev NAME] [label NAME] ...
func (m *vrrpMachine) address(a *block) (Settings, bool) {
	w := a.words()
	ip, mask, _ := strings.Cut(w[0], "/")
	if _, err := netip.ParseAddr(ip); err != nil {
		return nil, false
	}
	out := Settings{{Name: "ip", Value: ip, At: m.at(a.num)}}
	add := func(name, value string) {
		if value != "" {
			out = append(out, Setting{Name: name, Value: value, At: m.at(a.num)})
		}
	}
	add("cidr_netmask", mask)
	a.use(len(w))
	for rest := w[1:]; len(rest) > 1 && rest[0] != ""; rest = rest[1:] {
		switch name := addressOptions[rest[0]]; {
		case name != "" && rest[1] != "":
			add(name, rest[1])
			rest = rest[1:]
		case rest[0] == "scope" && rest[1] == "global":
			rest = rest[1:]
		default:
			m.leave(a.num, "virtual IP "+ip+" "+plain(rest[0]), ignored)
		}
	}
	return out, true
}

func (m *vrrpMachine) sync(name string, b *block) {
	t := Together{ID: name, name: name, Score: infinity, What: "vrrp_sync_group " + name, At: m.at(b.num)}
	for _, x := range b.below {
		switch w := x.words(); w[0] {
		case "group":
			x.use(1)
			for _, i := range x.below {
				i.useAll()
				for _, name := range strings.Fields(i.text) {
					t.Refs = append(t.Refs, Ref{ID: name})
				}
			}
		case "track_script", "track_process":
			m.tracked[name] = append(m.tracked[name], tracks(x)...)
		case "smtp_alert":
			m.mailing = x.use(2)[1] == "" || Setting{Value: w[1]}.On()
		default:
			if w[1] == "" && len(x.below) == 0 && !slices.Contains(silent, w[0]) {
				t.Refs = append(t.Refs, Ref{ID: x.use(1)[0]}) // keepalived 1 needed no "group" around the names
				continue
			}
			m.other(t.What, x)
		}
	}
	m.together = append(m.together, t)
}

// script reads a vrrp_script.
func (m *vrrpMachine) script(name string, b *block) {
	op := Operation{Name: "monitor", What: "track_script " + name, At: m.at(b.num)}
	interval, timeout, fall, ok := "1", "", "1", false
	for _, x := range b.below {
		switch w := x.words(); w[0] {
		case "script":
			op.Check, ok = question(x.behind())
			if x.use(2); !strings.HasPrefix(x.behind(), `"`) || strings.Contains(x.text, `\"`) {
				x.use(len(w))
			}
		case "weight":
			m.weights[name] = readWeighting(x, 0)
		case "rise", "user":
			if w[1] == map[string]string{"rise": "1", "user": "root"}[w[0]] {
				x.useAll()
			}
		case "interval":
			interval = x.use(2)[1]
		case "timeout":
			timeout = x.use(2)[1]
		case "fall":
			fall = x.use(2)[1]
		}
	}
	if !ok {
		m.refuseBlock(b, "vrrp_script "+name, "it has no usable program, so the check is not run; add a monitor line with an absolute path to haext.cf")
		return
	}
	timeout = cmp.Or(timeout, interval)
	op.Options = Settings{{Name: "interval", Value: interval}, {Name: "timeout", Value: timeout}, {Name: "fall", Value: fall}, {Name: "restarts", Value: "0"}}
	m.checks[name] = op
}

// process reads a vrrp_track_process.
func (m *vrrpMachine) process(name string, b *block) {
	op := Operation{Name: "monitor", What: "track_process " + name, At: m.at(b.num), Options: Settings{{Name: "interval", Value: "1"}, {Name: "restarts", Value: "0"}}}
	for _, x := range b.below {
		switch w := x.words(); w[0] {
		case "process":
			op.Check, _ = question("pidof " + x.use(2)[1])
		case "weight":
			m.weights[name] = readWeighting(x, 0)
		case "quorum", "quorum_max", "param_match":
			if w[0] == "quorum" && w[1] == "1" { // the default
				x.use(2)
				continue
			}
			m.refuseBlock(x, "vrrp_track_process "+name+" "+w[0], "the converted check only tests whether the process exists; for more, monitor with a program of your own")
		}
	}
	if op.Check.Target == "" {
		m.refuseBlock(b, "vrrp_track_process "+name, "it names no process")
		return
	}
	m.processChecks++
	m.checks[name] = op
}
