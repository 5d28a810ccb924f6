package audit

import (
	"path"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/node/resource/systemd"
)

// bootTargets are reached by every normal boot.
var bootTargets = []string{
	"default.target", "graphical.target", "multi-user.target", "basic.target", "sysinit.target", "sockets.target", "timers.target", "paths.target",
}

// maxUnits bounds the search for what starts a unit.
const maxUnits = 64

// bootChain returns the shortest chain of units, each started by the next, that leads from unit to a boot target.
// It returns nil if the unit does not start at boot. The chain does not pass through the units in skip.
func (a *audit) bootChain(unit string, skip []string) []string {
	seen := append([]string{unit}, skip...)
	queue := [][]string{{unit}}
	for i := 0; i < min(len(queue), maxUnits); i++ {
		chain := queue[i]
		for _, by := range a.loaded(chain[len(chain)-1]).list("WantedBy", "RequiredBy", "BoundBy", "UpheldBy", "TriggeredBy") {
			longer := append(slices.Clip(chain), by)
			if slices.Contains(bootTargets, by) {
				return longer
			}
			if !slices.Contains(seen, by) {
				seen, queue = append(seen, by), append(queue, longer)
			}
		}
	}
	return nil
}

// hasStartLink reports whether SysV init starts a script in a multi-user runlevel.
func (a *audit) hasStartLink(script string) bool {
	return slices.ContainsFunc([]string{"/etc", "/etc/rc.d"}, func(dir string) bool {
		links, _ := a.glob(dir + "/rc[2345].d/S[0-9][0-9]" + script)
		return slices.ContainsFunc(links, a.exists)
	})
}

func (a *audit) sysvCommand(script string, enable bool) string {
	switch debian := a.exists("/usr/sbin/update-rc.d"); {
	case debian && enable:
		return "update-rc.d " + script + " defaults && update-rc.d " + script + " enable"
	case debian:
		return "update-rc.d " + script + " disable"
	case enable:
		return "chkconfig " + script + " on"
	}
	return "chkconfig " + script + " off"
}

// NotAtBoot is the beginning of the finding about a program that must start at boot on a node, and does not.
func NotAtBoot(program, node string) string { return program + " does not start at boot on " + node }

// checkOwnUnits checks that heartbeat, and DRBD if haresources needs it, come back after a reboot.
func (a *audit) checkOwnUnits() {
	if !a.InUse {
		return
	}
	a.checkAtBoot("heartbeat", "the node would not rejoin the cluster after a reboot")
	// DRBD 9 can also bring up each resource with a target of its own.
	if !slices.ContainsFunc(a.mirrors, func(m mirror) bool { return !a.loaded("drbd@" + m.Name + ".target").enabled() }) {
		return
	}
	const effect = "after a reboot the mirror would stay down, and the node could not take over"
	a.checkAtBoot("drbd", effect)
	if a.Show != nil {
		a.checkAtBoot("drbdd", effect) // The unit drbd normally starts it. With the kernel's DRBD there is no such unit.
	}
}

func (a *audit) checkAtBoot(name, effect string) {
	remedy := ""
	if a.Show == nil {
		// Without an inittab this is a container or has another init system, whose configuration is unknown.
		if a.exists("/etc/inittab") && a.exists(systemd.InitDir+"/"+name) && !a.hasStartLink(name) {
			remedy = a.sysvCommand(name, true)
		}
	} else if u := a.Show(name + ".service"); u["LoadState"] == "masked" {
		remedy = "systemctl unmask " + name + " && systemctl enable " + name
	} else if u["LoadState"] == "loaded" && !u.enabled() && a.bootChain(u["Id"], nil) == nil {
		remedy = "systemctl enable " + name
	}
	if remedy != "" {
		a.add(config.Warn, config.Pos{File: "boot"}, remedy, "%s: %s", NotAtBoot(name, a.Name), effect)
	}
}

// checkNotAtBoot looks for the ways in which a service starts at boot that Runner.UnitProblems does not report. That
// function covers a unit that a target or an enabled unit starts directly.
func (a *audit) checkNotAtBoot(s service) {
	const effect = "even if its group runs on another node"
	if a.Show == nil {
		if !s.custom && a.hasStartLink(s.Script) {
			a.add(config.Warn, s.Pos, a.sysvCommand(s.Script, false), "%s starts at boot on %s, %s", s.Script, a.Name, effect)
		}
		return
	}
	managed := a.managedUnits()
	for _, name := range a.companions(s) {
		if u := a.loaded(name); u.enabled() && !slices.Contains(managed, u["Id"]) {
			a.add(config.Warn, s.Pos, "systemctl disable "+u["Id"], "%s: %s starts at boot on %s, %s", s.Raw, u["Id"], a.Name, effect)
		}
	}
	if s.unit == nil {
		return
	}
	if chain := a.bootChain(s.unit["Id"], managed); len(chain) > 2 && !a.loaded(chain[1]).enabled() {
		a.add(config.Warn, s.Pos, "disable or mask "+chain[len(chain)-2]+", or remove a dependency in this chain",
			"%s starts at boot on %s, %s: it is started by %s", chain[0], a.Name, effect, strings.Join(chain[1:], ", which is started by "))
	}
}

// checkNotRunning reports a service that runs without its group's file systems, as its package leaves it on a new node.
// It is silent while heartbeat runs: the daemon reports that itself, and haresources may be ahead of what is mounted.
func (a *audit) checkNotRunning(s service) {
	if !a.InUse || s.unit["ActiveState"] != "active" || slices.Contains(a.conf.RunsEverywhere, s.Raw) {
		return
	}
	missing := ""
	for _, f := range a.filesystems {
		if f.group == s.group && f.mounted {
			return
		}
		if f.group == s.group && f.index < s.index {
			missing = f.dir
		}
	}
	if state := a.loaded("heartbeat.service")["ActiveState"]; missing != "" && (state == "inactive" || state == "failed") {
		a.add(config.Warn, s.Pos, "systemctl disable --now "+s.unit["Id"],
			"%s is running on %s although %s is not mounted there, so it does not use the cluster's data", s.unit["Id"], a.Name, missing)
	}
}

func (a *audit) managedUnits() (names []string) {
	for _, e := range a.entries() {
		if name := systemd.UnitName(e.Script, e.Args); name != "" && e.Spec().RunsProgram() {
			if u := a.loaded(name); u != nil && !a.exists(a.ConfDir+"/"+config.ResourceDirName+"/"+e.Script) {
				names = append(names, u["Id"])
			}
		}
	}
	return names
}

// companions returns the other units that run the same service: the members of an umbrella unit, and the
// distribution's units for a service that a script runs.
func (a *audit) companions(s service) []string {
	names := s.unit.list("ConsistsOf")
	if s.stock == nil || s.instance != "" { // Other instances are other services.
		return names
	}
	patterns := slices.Clone(s.stock.Boot)
	if s.custom {
		for _, name := range s.stock.Units {
			patterns = append(patterns, name+".service")
		}
	}
	for _, pattern := range patterns {
		links, _ := a.glob("/etc/systemd/system/*.wants/" + pattern)
		for _, link := range links {
			names = append(names, path.Base(link))
		}
	}
	direct := s.unit.list("WantedBy", "RequiredBy", "TriggeredBy")
	return slices.DeleteFunc(names, func(name string) bool { return slices.Contains(direct, name) })
}
