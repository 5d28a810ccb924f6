package fence

import "strings"

// noOff are the plugins of cluster-glue that do not take a machine's power away when they are told "off".
var noOff = map[string]string{
	"external/hetzner": "cannot power a machine off",
	"external/ssh":     "cannot power a machine off",
	"external/ipmi":    "may only ask the machine to shut down, and does not wait for the shutdown",
	"rcd_serial":       "always resets the machine, whichever action is requested",
	"ssh":              "cannot power a machine on again",
}

// NoOff is why the device is of no use for a machine with two power supplies; empty if it is.
func (d Device) NoOff() string {
	if d.Able.RebootOnly {
		return "has no off action"
	}
	return noOff[d.Type]
}

// StaysOff reports whether the device fences with off instead of reboot. The operator then powers the machine on.
func (d Device) StaysOff() bool { return Agent(d.Type) && (d.wantsOff() || d.Able.OffOnly) }

func (d Device) wantsOff() bool {
	return d.param("action") == "off" || d.param("pcmk_reboot_action") == "off"
}

// DefersPowerWait reports whether the pause that the agent makes after a power-off is made before the power-on instead.
// fence_ipmilan sleeps before it first reads the result, and the failover would wait for that.
func (d Device) DefersPowerWait() bool {
	return d.Type == "fence_ipmilan" && d.param("power_wait") == "" && d.param("power-wait") == ""
}

// Cycles reports whether the agent's reboot is a command of its own, by the operator's choice or by default. Off and on
// are no substitute for it: the off of fence_gce waits for a shutdown, and the on of fence_sbd restores no power.
func (d Device) Cycles() bool {
	if method := d.param("method"); method != "" {
		return strings.EqualFold(method, "cycle")
	}
	return d.Able.Cycles
}
