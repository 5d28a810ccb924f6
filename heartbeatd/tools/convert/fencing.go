package convert

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/catalog/fence"
	"example.org/classicha.git/heartbeatd/config"
)

// noDevice are devices that reset nobody by themselves.
var noDevice = map[string]string{
	"fence_sbd": sharedDisk, "external/sbd": sharedDisk,
	"fence_scsi": "storage fencing is not supported, so this device fences nothing; add a stonith_host line for a device that cuts the power", "fence_mpath": "storage fencing is not supported, so this device fences nothing; add a stonith_host line for a device that cuts the power",
	"fence_watchdog": "watchdog fencing is not converted; add watchdog /dev/watchdog to ha.cf, and no_quorum stop and a witness to haext.cf",
	"fence_kdump":    "fence_kdump is not supported, so a node that is writing a crash dump is fenced like any dead node",
	"fence_compute":  "this agent does not stop a node, so it is left out", "fence_evacuate": "this agent does not stop a node, so it is left out",
	"fence_dummy": "this test agent does not fence a node, so it is left out",
}

// fabric are the agents that block a port and have no reboot action. They may not be installed where hb_convert runs, so
// their metadata is not available.
var fabric = []string{"fence_brocade", "fence_cisco_mds", "fence_ifmib", "fence_sanbox2"}

const sharedDisk = "fencing through a shared disk is not supported; add witness HOST and no_quorum stop to haext.cf instead"

// property is one of the whole cluster. From Pacemaker 3 on those of fencing have that in their names.
func (w *writer) property(name string) Setting {
	s := find(name, w.c.Properties)
	if s.Name == "" {
		s = find(strings.Replace(name, "stonith-", "fencing-", 1), w.c.Properties)
	}
	return s
}

// fencing writes the devices that reset a node, those of the lowest level first.
func (w *writer) fencing() {
	enabled := w.property("stonith-enabled")
	var devices []*Resource
	for _, r := range w.c.Resources {
		switch {
		case r.Class != "stonith":
		case enabled.Name != "" && !enabled.On():
			w.leave(r.At, r.What, "fencing is disabled in the input, so the result has none; to use this device, add a stonith_host line to ha.cf")
		case noDevice[r.Type] != "":
			w.leave(r.At, r.What, noDevice[r.Type])
		default:
			devices = append(devices, r)
		}
	}
	level := func(r *Resource) int {
		for _, l := range w.c.Levels {
			if slices.Contains(l.Devices, r.ID) {
				return l.Index
			}
		}
		return infinity
	}
	slices.SortStableFunc(devices, func(a, b *Resource) int { return cmp.Compare(level(a), level(b)) })
	for _, r := range devices {
		w.device(r)
	}
	if t := w.property("stonith-watchdog-timeout"); t.Name != "" && t.Value != "0" {
		w.leave(t.At, t.Name, noDevice["fence_watchdog"])
	}
	if w.devices {
		w.fenceTimes(devices)
	}
}

// fenceTimes says when a node is reset, how long that may take, and how often the devices are asked.
func (w *writer) fenceTimes(devices []*Resource) {
	every, limit := time.Hour, time.Minute
	delay, _ := span(w.property("priority-fencing-delay").Value)
	for _, r := range devices {
		for _, op := range r.Operations {
			if t, ok := span(op.Options.Get("interval")); ok && op.Name == "monitor" && t > 0 {
				every = min(every, max(t, time.Minute)) // the minimum of stonith_check
			}
		}
		for _, v := range strings.FieldsFunc(r.Params.Get("pcmk_delay_base")+";"+r.Params.Get("pcmk_delay_max"), func(c rune) bool { return strings.ContainsRune("; ", c) }) {
			t, _ := span(v[strings.LastIndexByte(v, ':')+1:]) // TIME, or NODE:TIME
			delay = max(delay, t)
		}
	}
	add := func(name string, t time.Duration, note string) {
		w.ext = append(w.ext, line{text: name + " " + config.ShortTime(t.Round(time.Second)), note: note, what: name})
	}
	timeout, _ := span(w.property("stonith-timeout").Value)
	for _, r := range devices {
		for _, name := range []string{"pcmk_reboot_timeout", "pcmk_off_timeout"} {
			t, _ := span(r.Params.Get(name))
			timeout = max(timeout, t)
		}
	}
	if timeout >= time.Second {
		limit = timeout
		add("stonith_timeout", limit, "")
	}
	if delay < time.Second || delay > limit { // a delay is part of the outage
		delay = min(5*time.Second, limit)
	}
	add("stonith_delay", delay, "the standby waits before fencing, so the active node wins a fencing race")
	add("stonith_check", every, "")
	if i := slices.IndexFunc(w.c.Levels, func(l Level) bool { return len(l.Devices) > 1 }); i >= 0 {
		w.ext = append(w.ext, line{text: "stonith_need all", note: "a fencing level has several devices", what: "fencing levels", at: w.c.Levels[i].At})
	}
}

// device writes stonith_host. Who may use it is whom it does not reset: its parameters say that, or the node that it
// must not run on.
func (w *writer) device(r *Resource) {
	user := "*"
	_, byList := r.Params.Find("pcmk_host_list")
	_, byMap := r.Params.Find("pcmk_host_map")
	_, byName := r.Params.Find("hostname")
	if !byList && !byMap && !byName && len(w.c.Nodes) == 2 {
		for _, l := range w.c.Locations {
			if i := slices.Index(w.c.Nodes, l.Node); l.Resource == r.ID && i >= 0 && (l.Score <= -infinity) != l.Except {
				user = w.c.Nodes[1-i]
			}
		}
	}
	words := []string{"stonith_host", user, r.Type}
	off := r.Params.Get("action") == "off"
	for _, p := range r.Params {
		switch {
		case p.Name == "pcmk_host_list" || p.Name == "hostlist":
			p.Value = strings.Join(strings.Fields(p.Value), ",")
		case p.Name == "pcmk_host_map":
			if !strings.Contains(p.Value, `\`) { // An escaped space belongs to a plug.
				p.Value = strings.Join(strings.Fields(p.Value), ";")
			}
		case p.Name == "pcmk_host_argument" && fence.Agent(r.Type):
		case p.Name == "pcmk_reboot_action" && p.Value == "off" && fence.Agent(r.Type):
			if off {
				continue
			}
			p.Name, off = "action", true
		case p.Name == "pcmk_delay_base" || p.Name == "pcmk_delay_max":
			continue // fenceTimes writes stonith_delay.
		case p.Name == "pcmk_reboot_timeout" || p.Name == "pcmk_off_timeout":
			continue // fenceTimes writes stonith_timeout.
		case p.Name == "pcmk_host_check" && p.Value == "static-list":
			continue // That is the meaning of a list or a map here.
		case strings.HasPrefix(p.Name, "pcmk_") || p.Name == "provides" || p.Name == "stonith-timeout":
			if instead := fence.Instead(r.Type, fence.Param{Name: p.Name, Value: p.Value}); instead != "" {
				w.leave(r.At, r.What+" "+plain(p.Name), instead)
			}
			continue
		}
		if !fence.Agent(r.Type) && strings.HasPrefix(p.Name, "pcmk_host_") && (byName || r.Params.Get("hostlist") != "") {
			continue // The plugin's own parameter names the nodes.
		}
		word, ok := fence.Param{Name: p.Name, Value: p.Value}.Word()
		if !ok || strings.ContainsFunc(p.Value, func(c rune) bool { return c < ' ' || c > '~' }) {
			w.leave(r.At, r.What+" "+plain(p.Name), "its value has quotes or other characters that ha.cf cannot hold; change it at the device, then write: "+example(r, user))
			return
		}
		words = append(words, word)
	}
	if len(r.Hidden) > 0 {
		w.leave(r.At, r.What+" "+strings.Join(r.Hidden, " "), "the input hides the value, so the device is left out; add this line to ha.cf: "+example(r, user))
		return
	}
	if !isPlain(r.Type) {
		w.leave(r.At, r.What, "this is not a valid fence agent name, so the device is left out")
		return
	}
	if action := w.property("stonith-action"); strings.HasSuffix(action.Value, "off") && !off { // it is to stay off
		if fence.Agent(r.Type) {
			words = append(words, "action=off")
		} else {
			w.leave(action.At, action.Name, r.Type+" reboots the node instead")
		}
	}
	if slices.Contains(fabric, r.Type) && !slices.Contains(words, "action=off") {
		w.leave(r.At, r.What, "it only blocks a port, and the node keeps running with its virtual IP; to accept that, write: "+example(r, user)+" action=off")
		return
	}
	w.devices = true
	w.ha = append(w.ha, line{text: strings.Join(words, " "), what: r.What, at: r.At})
}

// example is the line to write for a device, with names in place of what may be secret.
func example(r *Resource, user string) string {
	words := []string{"stonith_host", user, plain(r.Type)}
	for _, p := range r.Params {
		if !strings.HasPrefix(p.Name, "pcmk_") || strings.HasPrefix(p.Name, "pcmk_host_") {
			words = append(words, plain(p.Name)+"=...")
		}
	}
	for _, h := range r.Hidden {
		words = append(words, plain(h)+"=...")
	}
	return strings.Join(words, " ")
}
