package config

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/catalog/fence"
)

// fenceWords are the directives of haext.cf about the devices of ha.cf.
var fenceWords = []string{"stonith_delay", "stonith_check", "stonith_need"}

// FromTheTop tells in which order the devices of ha.cf are tried: the first line first if haext.cf says anything
// about them, else the last one first, which is the only one that Heartbeat 3.0.6 uses.
func (e *Ext) FromTheTop() bool {
	return slices.ContainsFunc(e.Statements, func(s Statement) bool { return slices.Contains(fenceWords, s.Name) })
}

// fenceSettings looks at what haext.cf says of devices, when all of it and ha.cf are read.
func fenceSettings(c *Config) (fs Findings) {
	add := func(level Level, pos Pos, text, remedy string) {
		fs = append(fs, Finding{Level: level, Refuse: level == Fail, Stage: StageExt, Pos: pos, Text: text, Remedy: remedy})
	}
	for _, s := range c.Ext.Statements {
		// A line that was refused has been given its sentence.
		tried := c.HA == nil || slices.ContainsFunc(c.HA.Statements, func(h Statement) bool { return strings.HasPrefix(h.Name, "stonith") })
		switch {
		case !slices.Contains(fenceWords, s.Name):
		case !tried:
			add(Warn, s.Pos, s.Name+": ha.cf has no fence device", "add a stonith_host line to ha.cf, or remove this line")
		case s.Name == "stonith_delay" && c.Ext.StonithDelay > c.Ext.StonithTime:
			add(Fail, s.Value, fmt.Sprintf("stonith_delay: %s is longer than stonith_timeout, and would delay every failover by that time", s.Args[0]), "use a short delay such as 5s")
		}
	}
	return fs
}

// Devices are the devices that this node may use, in the order in which they are tried.
func (h *HA) Devices(fromTheTop bool) []fence.Device {
	var out []fence.Device
	for _, s := range h.Stonith {
		out = append(out, s.Device)
	}
	if !fromTheTop {
		slices.Reverse(out)
	}
	return out
}

// Resets: this node may reset the other one with the device. "" is a node that the device has to name first.
func (h *HA) Resets(d fence.Device, node string) bool {
	targets, doubt := h.Members().Targets(d)
	return slices.Contains(targets, node) || doubt == fence.Ask
}

// leastCheck keeps a device from being asked all the time: many allow one session only, and a reset may need it.
const leastCheck = time.Minute

// extCheck reads stonith_check: 0 is never.
func extCheck(e *Ext, v string) string {
	if wrong := extTime(func(e *Ext) *time.Duration { return &e.StonithCheck }, 0)(e, v); wrong != "" {
		return wrong
	}
	if e.StonithCheck > 0 && e.StonithCheck < leastCheck {
		e.StonithCheck = leastCheck
		return fmt.Sprintf("%q is too short; the minimum is %s, and 0 disables the check", v, leastCheck)
	}
	return ""
}
