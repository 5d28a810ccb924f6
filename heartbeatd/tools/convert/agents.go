package convert

import (
	"cmp"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/internal/redact"
)

// agent is an OCF agent that has a script in resource.d.
type agent struct {
	// args are the arguments of the script; nil: it cannot do this.
	args func(p Settings) []string
	// says are the parameters that are in the arguments. Those that only say how the agent does its work are its own
	// affair, and are named in a remark. With any other the agent itself is used.
	says, own []string
}

// agents are those of resource-agents, by their types.
var agents = map[string]agent{
	"IPaddr2": {address, []string{"ip", "cidr_netmask", "nic", "iflabel", "label", "broadcast"}, announcing},
	"IPaddr":  {address, []string{"ip", "cidr_netmask", "nic", "iflabel", "label", "broadcast"}, announcing},
	"IPv6addr": {func(p Settings) []string {
		return address(Settings{{Name: "ip", Value: p.Get("ipv6addr")}, {Name: "cidr_netmask", Value: p.Get("cidr_netmask")}, {Name: "nic", Value: p.Get("nic")}})
	}, []string{"ipv6addr", "cidr_netmask", "nic"}, nil},
	"IPsrcaddr": {words("ipaddress"), []string{"ipaddress", "cidr_netmask"}, nil},
	"SendArp": {func(p Settings) []string {
		return []string{p.Get("ip") + "/" + p.Get("nic")}
	}, []string{"ip", "nic"}, []string{"background"}},
	"Filesystem": {filesystem, []string{"device", "directory", "fstype", "options"},
		[]string{"run_fsck", "fast_stop", "force_unmount", "signal_delay", "term_signals", "kill_signals", "statusfile_prefix", "force_clones"}},
	"apache":    {words("configfile"), []string{"configfile", "statusurl"}, []string{"httpd", "port", "envfiles", "client"}},
	"LVM":       {words("volgrpname"), []string{"volgrpname"}, []string{"exclusive", "partial_activation"}},
	"MailTo":    {words("email", "subject"), []string{"email", "subject"}, nil},
	"Delay":     {words("startdelay", "stopdelay"), []string{"startdelay", "stopdelay"}, []string{"mondelay"}},
	"portblock": {words("protocol", "portno", "action"), []string{"protocol", "portno", "action"}, nil},
}

var announcing = []string{"arp_interval", "arp_count", "arp_count_refresh", "arp_bg", "arp_sender", "run_arping", "send_arp_opts", "flush_routes", "noprefixroute", "nodad"}

// words are the values of parameters in this order. One in the middle must not be empty: it would vanish.
func words(names ...string) func(Settings) []string {
	return func(p Settings) (out []string) {
		for _, n := range names {
			out = append(out, p.Get(n))
		}
		for len(out) > 0 && out[len(out)-1] == "" {
			out = out[:len(out)-1]
		}
		if slices.Contains(out, "") {
			return nil
		}
		return append([]string{}, out...)
	}
}

// address writes ADDRESS[/MASK[/INTERFACE[:LABEL][/BROADCAST]]].
func address(p Settings) []string {
	ip, err := netip.ParseAddr(p.Get("ip"))
	if err != nil || ip.Zone() != "" {
		return nil
	}
	text, mask := ip.String(), p.Get("cidr_netmask")
	if ip.Is6() { // "::" separates arguments in haresources
		part := make([]string, 8)
		for i, b := 0, ip.As16(); i < len(part); i++ {
			part[i] = strconv.FormatUint(uint64(b[2*i])<<8|uint64(b[2*i+1]), 16)
		}
		text = strings.Join(part, ":")
	}
	if mask != "" {
		a, err := config.ParseIPAddress(ip.String() + "/" + mask)
		if err != nil || !a.Prefix.IsValid() {
			return nil
		}
		_, mask, _ = strings.Cut(a.Prefix.String(), "/")
	}
	nic, alias, _ := strings.Cut(p.Get("nic"), ":")
	switch label := cmp.Or(p.Get("label"), p.Get("iflabel"), alias); {
	case label != "" && nic == "":
		return nil // The script takes a label only after an interface.
	case label != "" && strings.HasPrefix(label, nic+":"):
		nic = label
	case label != "":
		nic += ":" + label
	}
	word := strings.TrimRight(strings.Join([]string{text, mask, nic, p.Get("broadcast")}, "/"), "/")
	return []string{word}
}

// filesystem joins "-U uuid" and "-L label" to one word.
func filesystem(p Settings) []string {
	device := p.Get("device")
	if strings.HasPrefix(device, "-U ") || strings.HasPrefix(device, "-L ") {
		device = device[:2] + strings.TrimLeft(device[2:], " ")
	}
	all := words("device", "directory", "fstype", "options")(p)
	if len(all) < 2 {
		return nil
	}
	all[0] = device
	return all
}

// plain is a text that can stand as one word in the files, in a command and in a remark, else what it is.
func plain(s string) string {
	if isPlain(s) {
		return s
	}
	return "NAME"
}

// isPlain reports whether a text is one word of haresources that neither a shell nor a reader takes for something else.
func isPlain(s string) bool {
	return s != "" && !strings.ContainsFunc(s, func(r rune) bool { return r <= ' ' || r > '~' || strings.ContainsRune("#\\\"'`$;&|<>(){}*?!", r) }) &&
		strings.Trim(s, ",") == s
}

// word is what haresources calls a resource. Parameters that cannot stand there, or should not be read by everybody, go
// into a file of the script OCF.
func (w *writer) word(r *Resource) (string, bool) {
	switch r.Class {
	case "systemd", "lsb", "service", "upstart":
		name := strings.TrimSuffix(r.Type, ".service")
		if !isPlain(name) || strings.Contains(name, "::") || strings.Contains(name, "/") {
			w.leave(r.At, r.What, "its name contains characters that haresources does not allow, so it is left out")
			return "", false
		}
		return name, true
	case "heartbeat": // its parameters have numbers
		return w.scriptWord(r, words("1", "2", "3", "4", "5")(r.Params), nil)
	case "ocf":
	default:
		w.leave(r.At, r.What, "only scripts, systemd units and OCF agents can be resources, so it is left out; its class is "+plain(r.Class))
		return "", false
	}
	if r.isMirror() {
		return w.scriptWord(&Resource{Type: "drbddisk", What: r.What, At: r.At}, words("drbd_resource")(r.Params), nil)
	}
	a, has := agents[r.Type]
	var own []string
	for _, p := range r.Params {
		if p.Name == "preferred_lft" && p.Value == "0" {
			continue // Our scripts do that for IPv6, and it has no effect on IPv4. Any other value needs the OCF agent.
		}
		has = has && (slices.Contains(a.says, p.Name) || slices.Contains(a.own, p.Name))
		if slices.Contains(a.own, p.Name) {
			own = append(own, p.Name)
		}
	}
	if has && r.Provider == "heartbeat" && len(r.Hidden) == 0 {
		if args := a.args(r.Params); args != nil && !slices.ContainsFunc(args, func(s string) bool { return !isPlain(s) || strings.Contains(s, "::") }) {
			return w.scriptWord(r, args, own)
		}
	}
	return w.ocfWord(r)
}

// scriptWord is SCRIPT::ARGUMENT...
func (w *writer) scriptWord(r *Resource, args, own []string) (string, bool) {
	word := strings.Join(append([]string{r.Type}, args...), "::")
	if !isPlain(word) {
		w.leave(r.At, r.What, "its parameters cannot be written in haresources, so it is left out; wrap it in a script in /etc/ha.d/resource.d")
		return "", false
	}
	if i := slices.Index(own, "exclusive"); i >= 0 {
		if own = slices.Delete(own, i, i+1); r.Params.Is("exclusive") {
			w.leave(r.At, r.What+" exclusive", "the script LVM takes no lock and sets no tag, so only fencing keeps both nodes from activating the volume group; check that volume_list in lvm.conf allows it")
		}
	}
	if len(own) > 0 {
		w.leave(r.At, r.What+" "+strings.Join(own, " "), "the script "+r.Type+" has no such parameter and uses its built-in behaviour")
	}
	return word, true
}

// ocfWord is OCF::PROVIDER:AGENT::ID::NAME=VALUE...
func (w *writer) ocfWord(r *Resource) (string, bool) {
	out := []string{"OCF", r.Provider + ":" + r.Type, r.ID}
	if r.Provider == "" {
		out[1] = r.Type
	}
	if !isPlain(strings.Join(out, "")) || strings.Contains(strings.Join(out[1:], ""), "::") || strings.ContainsAny(r.Type+r.ID, "/:=") || strings.Contains(r.Type+r.ID, "..") {
		w.leave(r.At, r.What, "its name contains characters that haresources does not allow, so it is left out")
		return "", false
	}
	conf := ""
	for _, p := range r.Params {
		name := strings.Trim(p.Name, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_")
		switch quoted, ok := confValue(p.Value); {
		case name != "" || p.Name == "":
			w.leave(r.At, r.What+" "+plain(p.Name), "this is not a valid parameter name, so the agent does not get it")
		case isPlain(p.Name+"="+p.Value) && !strings.Contains(p.Value, "::") && !strings.HasSuffix(p.Value, ":") && !isSecret(p.Name) && !redact.IsSecret(p.Name, p.Value):
			out = append(out, p.Name+"="+p.Value)
		case ok:
			conf += p.Name + "=" + quoted + "\n"
		default:
			w.leave(r.At, r.What+" "+p.Name, "the value has several lines or both kinds of quotes, so the agent does not get it; wrap the agent in a script in /etc/ha.d/resource.d")
		}
	}
	if conf != "" {
		w.more = append(w.more, File{Name: "conf/OCF/" + r.Type + "/" + r.ID, Text: conf, Private: true})
	}
	for _, h := range r.Hidden {
		w.leave(r.At, r.What+" "+plain(h), "the input hides the value; write "+plain(h)+"=VALUE into /etc/ha.d/conf/OCF/"+r.Type+"/"+r.ID)
	}
	return strings.Join(out, "::"), true
}

// confValue writes a value as the files of the script OCF have it.
func confValue(v string) (string, bool) {
	switch {
	case strings.ContainsAny(v, "\n\r\x00"):
		return "", false
	case !strings.Contains(v, "'"):
		return "'" + v + "'", true
	case !strings.ContainsAny(v, `"\`):
		return `"` + v + `"`, true
	}
	return "", false
}

// isSecret: the value is nothing for a file that everybody reads, and for the list of processes.
func isSecret(name string) bool {
	name = strings.ToLower(name)
	return slices.ContainsFunc([]string{"pass", "pwd", "secret", "token", "credential", "community", "private"}, func(s string) bool { return strings.Contains(name, s) })
}
