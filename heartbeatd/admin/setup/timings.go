package setup

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/admin/design"
	"example.org/classicha.git/heartbeatd/catalog/fence"
	"example.org/classicha.git/heartbeatd/cluster/quorum"
	"example.org/classicha.git/heartbeatd/config"
)

// This file takes the choice of timings, and derives the expected outage.

// SetTimings takes fast, normal or slow.
func (a *Answers) SetTimings(s string) error {
	t, err := design.ParseTimings(s)
	if err != nil {
		return fmt.Errorf(`%w, or set a time with --set="deadtime 8"`, err)
	}
	a.Slow, a.Fast = t == design.Slow, t == design.Fast
	return nil
}

func (a *Answers) timings() design.Timings {
	switch {
	case a.Fast:
		return design.Fast
	case a.Slow:
		return design.Slow
	}
	return design.Normal
}

// CheckTimings fails if the cluster cannot have the fast timings. It needs the links, which are detected after Check.
func (a *Answers) CheckTimings() error { return a.cluster().CheckTimings() }

// linkCount returns the number of interfaces and serial ports that carry heartbeats.
func (a *Answers) linkCount() int {
	if !a.HasMedia() {
		return len(a.Links)
	}
	links, _ := design.Links(a.ownHA())
	return len(links)
}

// ha and ext return the settings with the operator's own lines. hb_init reports mistakes in them when it checks the files.
func (a *Answers) ha() *config.HA {
	ha, _ := config.ParseHA(config.HACfName, []byte(a.withLines(a.haCf(), false)), config.Env{})
	return ha
}

func (a *Answers) ext() *config.Ext {
	ext, _ := config.ParseExt(config.ExtName, []byte(a.withLines(a.haext(), true)))
	return ext
}

func seconds(d time.Duration) int { return int((d + time.Second - 1) / time.Second) }

// agent is the time that a fast BMC needs for a status call, or for a node that is already off.
const agent = time.Second

// powerOff returns the time for fencing a node that has power. It includes the usual pause of an agent.
func powerOff(devices []Device, ext *config.Ext) time.Duration {
	pauses := func(d Device) bool {
		return d.Type != "fence_ipmilan" || slices.ContainsFunc(d.Params, func(p string) bool { return strings.HasPrefix(p, "power_wait=") })
	}
	if len(devices) == 0 || !ext.FenceInSteps || slices.ContainsFunc(devices, pauses) {
		return 4 * agent
	}
	return 2 * agent
}

// ExpectedOutage returns a sentence about the time until a failover begins.
func (a *Answers) ExpectedOutage() string {
	if len(a.Nodes) == 1 {
		return "A single node restarts failed services, but has no failover. Add the second node later with: hb node add HOST"
	}
	ha, ext := a.ha(), a.ext()
	off, hung := ha.Deadtime, ha.Deadtime
	switch {
	case len(a.Devices) > 0 || a.sets("stonith_host", ""):
		if hung += 2*ha.Keepalive + powerOff(a.Devices, ext); a.Witness == "" {
			hung += ext.StonithDelay
		}
		plugin := slices.ContainsFunc(a.Devices, func(d Device) bool { return !fence.Agent(d.Type) })
		if off = hung; ext.FenceInSteps && !plugin {
			if off = ha.Deadtime + agent; a.Witness != "" {
				off += 2 * ha.Keepalive
			}
		}
	case ext.Quorum.Policy == quorum.Freeze:
		return "If the active node loses power or hangs, the outage lasts until an operator confirms that it is off."
	case ext.Quorum.Policy == quorum.Stop:
		off = quorum.Waits(ha.Deadtime + ext.Quorum.Time)
		hung = off
	}
	cases := "loses power or hangs"
	if hung != off {
		cases = fmt.Sprintf("loses power, and %d s if it hangs", seconds(hung))
	}
	return fmt.Sprintf("Expect an outage of about %d s if the active node %s, plus the time that your services need to start.", seconds(off), cases)
}
