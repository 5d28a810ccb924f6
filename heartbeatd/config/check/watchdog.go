package check

import (
	"fmt"
	"path"
	"strconv"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/config"
)

// watchdogTimeout checks that the watchdog can reset this machine before the other nodes take over (no_quorum stop).
// Opening the device would arm it, so the check reads what the driver publishes in /sys/class/watchdog.
func (k *checker) watchdogTimeout() {
	q, device := &k.c.Ext.Quorum, k.c.HA.Watchdog
	if k.env.WatchdogInUse != nil {
		if problem, remedy := k.env.WatchdogInUse(device); problem != "" {
			k.add(config.Fail, q.Pos, "no_quorum stop: "+problem+", so heartbeat cannot open it", remedy)
			return
		}
	}
	if k.env.ReadFile == nil {
		return
	}
	dir := "/sys/" + path.Dir(config.NoWayOutFile(device))
	read := func(name string) string {
		b, _ := k.env.ReadFile(dir + "/" + name)
		return strings.TrimSpace(string(b))
	}
	// ipmi_watchdog has no entry in that class. It accepts any timeout.
	if action, err := k.env.ReadFile("/sys/module/ipmi_watchdog/parameters/action"); err == nil && device == "/dev/watchdog" && read("dev") == "" {
		if strings.TrimSpace(string(action)) == "none" {
			k.add(config.Fail, q.Pos, "no_quorum stop: ipmi_watchdog has action=none, so it never resets this node", "load the module with action=reset")
		}
		return
	}
	timeout, err := strconv.ParseUint(read("timeout"), 10, 32)
	if err != nil || timeout == 0 {
		k.warn(q.Pos, fmt.Sprintf("no_quorum stop: the timeout of the watchdog %s is unknown: %s does not report it", device, dir),
			"name a real watchdog device in ha.cf; while heartbeat runs, hb mon warns if the driver has refused its timeout")
		return
	}
	// The timeout of a device that nobody has opened is only the driver's default.
	shortest, _ := strconv.ParseUint(read("min_timeout"), 10, 32)
	if read("state") == "active" {
		shortest = timeout
	}
	if limit := k.c.HA.Deadtime + q.Time; time.Duration(shortest)*time.Second > limit {
		k.add(config.Fail, q.Pos, fmt.Sprintf("no_quorum stop: the watchdog %s (%s) needs %d s, but a node that hangs must be rebooted within %s", device, read("identity"), shortest, limit),
			fmt.Sprintf("use another watchdog, such as softdog, or write no_quorum stop %ds", shortest))
	}
}
