package audit

import (
	"cmp"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/catalog"
	"example.org/classicha.git/heartbeatd/catalog/services"
	"example.org/classicha.git/heartbeatd/cluster/monitor"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/node/resource/systemd"
)

// gapLevel is the level of a missing safeguard. It is only advice for a group without a mirror, and for a cluster that
// uses no monitors, such as one that still has the files of Heartbeat 3.0.6.
func (a *audit) gapLevel(s service) config.Level {
	if len(a.conf.Monitors) > 0 && slices.ContainsFunc(a.mirrors, func(m mirror) bool { return m.by.group == s.group }) {
		return config.Warn
	}
	return config.Info
}

// checkSafeguards reports what a setup gives a service, and this one lacks.
func (a *audit) checkSafeguards(s service) {
	if a.conf.Ext == nil || s.custom || s.stock != nil && s.stock.StatusIsEnough {
		return
	}
	if s.stock == nil {
		a.checkUnknown(s)
		a.checkGuard(s)
		return
	}
	level := a.gapLevel(s)
	if !a.hasCheck(s) && !a.checkOnlyConnects(s) {
		name := a.conf.Resources.NameOf(s.group, s.index)
		a.add(level, s.Pos, fmt.Sprintf(`add "monitor %s" and "monitor %[1]s %s" to haext.cf`, name, cmp.Or(a.monitor(s), "CHECK")),
			"%s has no health check that connects to it, so it counts as healthy while it hangs", s.Raw)
	}
	paths, _ := a.uncompared(s)
	if missing := strings.Join(paths, " "); missing != "" {
		a.add(level, s.Pos, addLine(config.SameLine(paths...)), "the configuration of %s on %s is neither copied to the other nodes nor compared: %s", s.Raw, a.Name, missing)
	}
	a.checkGuard(s)
	for _, word := range a.with(s) {
		if unit := word + ".service"; a.loaded(unit)["ActiveState"] == "active" && !slices.Contains(a.managedUnits(), unit) {
			a.add(level, s.Pos, "list "+word+" before "+s.Raw+", or run systemctl disable --now "+unit,
				"%s uses the data of %s, but runs on %s outside the cluster", unit, s.Raw, a.Name)
		}
	}
}

// checkUnknown names what is missing for a service that is not in the table. checkData reports on its data.
func (a *audit) checkUnknown(s service) {
	if !strings.HasSuffix(systemd.UnitName(s.Script, s.Args), ".service") || !slices.ContainsFunc(a.filesystems, func(f *filesystem) bool { return f.group == s.group }) {
		return
	}
	name := a.conf.Resources.NameOf(s.group, s.index)
	if !a.hasCheck(s) && !a.checkOnlyConnects(s) {
		a.add(a.gapLevel(s), s.Pos, `add "monitor `+name+` CHECK" to haext.cf; see MONITORS in haext.cf(5)`,
			"no health check is known for %s, so it counts as healthy while it hangs", s.Raw)
	}
	switch paths, known := a.uncompared(s); {
	case len(paths) > 0:
		a.add(a.gapLevel(s), s.Pos, addLine(config.SameLineFor(name, paths...))+", and list a file that must differ under per_node",
			"the files of %s on %s are neither copied to the other nodes nor compared: %s", s.Raw, a.Name, strings.Join(paths, " "))
	case !known: // This is no warning, because the service may have no files, or keep them on the mirror.
		a.add(config.Info, s.Pos, `add "same for=`+name+` PATH..." to haext.cf, without a path if all are on the mirror`, "the files of %s are unknown, so its failover counts as untested", s.Raw)
	}
}

// uncompared returns the files of a service that can differ between the nodes unnoticed, and whether it has no others.
func (a *audit) uncompared(s service) (paths []string, known bool) {
	decided := func(p string) bool { return a.isListed(p) || a.resolve(p).on != nil }
	declared := a.conf.DeclaresFiles(s.group, s.index)
	switch {
	case services.IsTrigger(s.Raw), s.stock != nil && s.stock.StatusIsEnough:
		return nil, true
	case s.stock != nil:
		return slices.DeleteFunc(a.configPaths(s), decided), true
	case s.unit == nil:
		return nil, declared
	}
	d := a.discover(s)
	return slices.DeleteFunc(slices.Clone(d.files), decided), declared || len(slices.DeleteFunc(d.unpackaged(), decided)) == 0
}

// Uncompared says why the nodes may run a group with different files although no difference is reported, or returns "".
func (h *Host) Uncompared(c *config.Config, group int) string {
	a := &audit{Host: h, conf: c, groups: c.Resources.Groups}
	a.findFilesystems()
	for _, s := range a.services() {
		if s.group != group {
			continue
		}
		if paths, known := a.uncompared(s); len(paths) > 0 {
			return fmt.Sprintf("the files of %s are not compared: %s", s.name(), strings.Join(paths, " "))
		} else if !known {
			return "the files of " + s.name() + " are unknown"
		}
	}
	return ""
}

// hasCheck reports whether a monitor would notice that the service hangs. A PID or an open port does not show that.
func (a *audit) hasCheck(s service) bool {
	return slices.ContainsFunc(a.conf.Monitors, func(m config.Monitor) bool {
		return m.Group == s.group && m.Resource == s.index && (m.Check.Kind == monitor.HTTP || m.Check.Kind == monitor.Program || m.Check.Expect != "")
	})
}

// checkOnlyConnects reports a TCP check that expects no greeting, and returns whether there is one.
func (a *audit) checkOnlyConnects(s service) bool {
	i := slices.IndexFunc(a.conf.Monitors, func(m config.Monitor) bool {
		return m.Group == s.group && m.Resource == s.index && m.Check.Kind == monitor.TCP
	})
	if i >= 0 {
		a.add(a.gapLevel(s), a.conf.Monitors[i].Pos, "if the server speaks first, append its greeting, as in expect=220; otherwise use a URL or a program as the check",
			"the check %s only connects, which succeeds even while %s hangs", config.CheckText(a.conf.Monitors[i].Check), s.Raw)
	}
	return i >= 0
}

// isListed reports whether the operator has decided about a path: same names it or a part of it, or per_node names it.
func (a *audit) isListed(name string) bool {
	if a.conf.Ext == nil {
		return false
	}
	for _, w := range slices.Concat(a.conf.Ext.Same, a.conf.Ext.PerNode) {
		for dir := path.Clean(name); dir != "/"; dir = path.Dir(dir) {
			if ok, _ := path.Match(w.Text, dir); ok {
				return true
			}
		}
	}
	return slices.ContainsFunc(a.conf.Ext.Same, func(w config.Word) bool { return within(w.Text, name) })
}

var guardLine = regexp.MustCompile(`(?m)^\s*(?:Condition|Assert)PathIsMountPoint *= *(/.*?)\s*$`)

// guards returns the mount points without which a unit does not start.
func (a *audit) guards(u Unit) (dirs []string) {
	for _, file := range u.list("FragmentPath", "DropInPaths") {
		text, _ := a.read(file)
		for _, m := range guardLine.FindAllStringSubmatch(text, -1) {
			dirs = append(dirs, m[1])
		}
	}
	return dirs
}

// checkGuard checks that a package upgrade or an operator cannot start a service on the standby's own disk.
func (a *audit) checkGuard(s service) {
	onMirror := func(dir string) bool {
		on := a.resolve(dir).on
		return on != nil && on.group == s.group && on.moves()
	}
	if !a.InUse || s.unit == nil || slices.ContainsFunc(a.guards(s.unit), onMirror) {
		return
	}
	dir := a.presumedDataDir(s)
	list, _ := a.locations(s)
	if i := slices.IndexFunc(list, func(l location) bool { return !l.served && onMirror(l.dir) }); i >= 0 && s.stock != nil {
		dir = a.resolve(list[i].dir).needs[0].dir
	}
	if dir != "" {
		a.add(a.gapLevel(s), s.Pos,
			fmt.Sprintf(`run "hb apply", or write the lines "[Unit]" and "ConditionPathIsMountPoint=%s" to /etc/systemd/system/%s.d/%s on all nodes, and run systemctl daemon-reload`, dir, s.unit["Id"], services.GuardName),
			"%s has no mount guard on %s: a package upgrade or an operator can start it on stale data while %s is not mounted", s.unit["Id"], a.Name, dir)
	}
}

// presumedDataDir returns the mirror that is mounted before a service which is not in the table, or "". hb apply guards
// such a service too, unless it must be able to run without that group.
func (a *audit) presumedDataDir(s service) string {
	elsewhere := func(o entry) bool { return o.Raw == s.Raw && o.group != s.group }
	if s.stock != nil || slices.Contains(a.conf.RunsEverywhere, s.Raw) || slices.ContainsFunc(a.entries(), elsewhere) {
		return ""
	}
	for _, f := range a.filesystems {
		if f.group == s.group && f.index < s.index && catalog.IsDRBDDevice(f.device) {
			return f.dir
		}
	}
	return ""
}
