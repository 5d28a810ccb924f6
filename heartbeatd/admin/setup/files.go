package setup

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/admin/design"
	"example.org/classicha.git/heartbeatd/catalog"
	"example.org/classicha.git/heartbeatd/catalog/services"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/wire/seal"
)

// File is one that is to be written.
type File struct {
	Name string // in the directory of heartbeat; drbd.conf stands beside it
	Text string
}

// Files are the configuration. They are the same on all nodes.
func (a *Answers) Files() []File {
	files := []File{
		{config.HACfName, a.withLines(a.haCf(), false)},
		{config.HaresourcesName, a.haresources()},
		{config.AuthkeysName, string(a.Keys)},
		{config.ExtName, a.withLines(a.haext(), true)},
	}
	if a.Disk != "" {
		files = append(files, File{"drbd.conf", a.drbdConf()})
	}
	_, secrets := a.FenceLines()
	if a.Disk != "" && a.separatesMirrorSecret() {
		secrets = append(secrets, a.mirrorSecret())
	}
	return append(files, secrets...)
}

// text is a configuration file that is being written.
type text struct{ strings.Builder }

func (t *text) line(format string, args ...any) { fmt.Fprintf(&t.Builder, format+"\n", args...) }

// explained writes a line with a comment.
func (t *text) explained(line, comment string) { t.line("%-27s # %s", line, comment) }

// write writes those of the named settings that the cluster needs.
func (t *text) write(settings design.Settings, names ...string) {
	for _, name := range names {
		if s := settings.Get(design.Directive(name)); s.Value != "" {
			t.line("%s", s.Line())
		}
	}
}

func (a *Answers) haCf() string {
	var t text
	t.line("logfacility local0")
	settings := a.settings()
	t.write(settings, "keepalive", "warntime", "deadtime", "initdead")
	for i, line := range a.media() {
		if i == 0 {
			t.explained(line, "heartbeat link; with two, one broken cable cannot split the cluster")
		} else {
			t.line("%s", line)
		}
	}
	t.explained("auto_failback off", "no failback when the preferred node returns")
	for _, n := range a.Nodes {
		t.line("node %s", n.Name)
	}
	if a.Gateway.IsValid() {
		t.line("%s", design.PingLine(a.Gateway))
		if !a.sets("respawn", "ipfail") {
			t.line("%s", design.IPFailLine)
		}
	}
	t.write(settings, "watchdog", "respawn")
	if len(a.Devices) > 0 && a.Devices[0].Node != "" && len(a.Nodes) == 2 {
		t.line("# Each fence device follows the name of the node that USES it to fence its peer.")
	}
	lines, _ := a.FenceLines()
	for _, line := range lines {
		t.line("%s", line)
	}
	return t.String()
}

// sets reports that a line of --set has the directive, and the word somewhere in it.
func (a *Answers) sets(directive, word string) bool {
	return slices.ContainsFunc(a.Lines, func(l Line) bool { return l.name() == directive && strings.Contains(l.Text, word) })
}

// resources returns the resources of the first group.
func (a *Answers) resources() (words []string) {
	if a.Disk != "" {
		mount := "Filesystem::" + a.Slot.Device() + "::" + a.Mount + "::" + cmp.Or(a.FSType, "ext4")
		if a.Sync {
			mount += "::sync"
		}
		words = append(words, "drbddisk::"+a.Slot.Resource(), mount)
	}
	for _, dir := range a.Binds {
		words = append(words, "Filesystem::"+a.Mount+dir+"::"+dir+"::none::bind")
	}
	early := 0 // The services keep their order, so all up to the last one that needs it start before the virtual IP.
	for i, word := range a.Services {
		if s := services.Find(word); s != nil && s.BeforeVIP {
			early = i + 1
		}
	}
	words = append(words, a.Services[:early]...)
	if a.Address != "" {
		if strings.Contains(a.Address, ":") {
			words = append(words, "IPv6addr::"+a.Address)
		} else {
			words = append(words, a.Address)
		}
	}
	return append(words, a.Services[early:]...)
}

// otherResources returns the resources of the groups of --group.
func (a *Answers) otherResources() (words []string) {
	for _, g := range a.Groups {
		words = append(words, strings.Fields(g)[1:]...)
	}
	return words
}

func (a *Answers) haresources() string {
	groups := a.Groups
	if words := a.resources(); len(words) > 0 {
		groups = append([]string{a.Nodes[0].Name + " " + strings.Join(words, " ")}, groups...)
	}
	return strings.Join(groups, "\n") + "\n"
}

// serviceName returns a name for a group with these services, or "" if there is no good one.
func serviceName(words []string) string {
	if len(words) == 0 {
		return ""
	}
	script, argument, _ := strings.Cut(words[max(slices.IndexFunc(words, func(word string) bool { return !services.IsTrigger(word) }), 0)], "::")
	name, _, _ := strings.Cut(script, "@")
	if path.IsAbs(argument) { // Compose::/srv/app
		name = path.Base(argument)
	}
	for _, word := range slices.Backward(words) {
		if s := services.Find(word); s != nil && s.Name != "" && !s.NamesNoGroup {
			name = s.Name
		}
	}
	const letters = "abcdefghijklmnopqrstuvwxyz"
	name = strings.ToLower(name)
	if name == "" || len(name) >= 64 || !strings.Contains(letters, name[:1]) || strings.Trim(name, letters+"0123456789-_.") != "" {
		return ""
	}
	return name
}

// nameGroups writes a group line for each group that has a good and unambiguous name.
func (a *Answers) nameGroups(t *text, inUse []string) {
	groups := [][]string{a.resources()}
	for _, line := range a.Groups {
		groups = append(groups, strings.Fields(line)[1:])
	}
	taken := slices.Concat([]string{"all", "local", "foreign", "failback", "none", "only"}, a.Names(), inUse)
	for i, words := range groups {
		name := serviceName(slices.DeleteFunc(slices.Clone(words), func(word string) bool { return !isService(word) }))
		chosen := i == 0 && a.Name != "" // The parser reports a conflict.
		if chosen {
			name = a.Name
		} else if name == "" {
			continue
		}
		key, others := words[0], slices.Concat(slices.Concat(groups[:i]...), slices.Concat(groups[i+1:]...))
		ambiguous := slices.Contains(taken, name) || slices.Contains(others, name) || slices.Contains(others, key) || a.sets("group", key) || a.sets("group", name)
		if name == key || ambiguous && !chosen {
			continue
		}
		taken = append(taken, name)
		t.explained("group "+name+" "+key, "the group's name in the status, alerts and commands")
	}
}

// syslogAlert works on a machine that cannot send mail.
const syslogAlert = `/bin/sh -c 'exec logger --priority daemon.warning -t heartbeat-alert -- "$HA_alert_event: ${HA_alert_reason#resolved: }"'`

func (a *Answers) encryption(t *text) {
	keys, _ := config.ParseAuthkeys(config.AuthkeysName, a.Keys, 0o600)
	switch ext := (config.Ext{Encrypt: seal.Yes}); {
	case a.NoEncrypt:
		t.explained("encrypt no", "heartbeats are signed, but in clear text")
	case ext.CheckKeys(keys).Refused():
		t.explained("# encrypt yes", "not possible while authkeys has a crc key")
	case a.Peers == UnknownPeers: // A running cluster would refuse a reload with require.
		t.explained("encrypt yes", "encrypt the heartbeats with the secret in authkeys")
	default:
		t.explained("encrypt require", "encrypt the heartbeats with the secret in authkeys")
	}
}

func (a *Answers) haext() string {
	var t text
	a.nameGroups(&t, nil)
	settings := a.settings()
	t.write(settings, "monitor", "proofs", "drill", "failover")
	a.serviceLines(&t, nil)
	t.write(settings, "reset_clients", "hold_clients")
	a.encryption(&t)
	a.alerts(&t)
	t.write(settings, "stonith_delay", "stonith_check", "stonith_sequence", "no_quorum", "witness", "track_copies", "no_quorum_pause", "failover_lease")
	return t.String()
}

// serviceLines writes the monitors of the services, and a same line for those of their paths that are not yet listed.
func (a *Answers) serviceLines(t *text, listed []string) {
	all := slices.Concat(a.Services, a.otherResources())
	for i, word := range all {
		l := a.correctedLayout(word)
		// A monitor line replaces "all" for its resource, so the status needs a line too.
		if unique := slices.Index(all, word) == i && !slices.Contains(all[i+1:], word); l.Monitor != "" && unique && !a.sets("monitor", word) {
			t.line("monitor %s", word)
			t.line("monitor %s %s", word, services.Paced(l.Monitor, a.Fast))
		}
	}
	if n := slices.IndexFunc(a.Services, hasPorts); n >= 0 && a.Address == "" && !a.sets(config.AtNode, "") {
		t.explained(config.AtNode+" "+a.Services[n], "there is no virtual IP, so clients use the address of the active node")
	}
	a.fileLines(t, listed)
	if len(a.Local) > 0 {
		t.explained(config.ExcludeLine(a.Local...), "this data stays on each node's own disk")
	}
	for _, line := range a.syncDirs() {
		t.explained(config.SyncWrites+" "+line.Value(), line.Reason())
	}
}

// syncDirs returns the lines sync_writes for the first group, except those that --set has.
func (a *Answers) syncDirs() []config.SyncDir {
	var specs []catalog.Spec
	for _, word := range a.resources() {
		specs = append(specs, catalog.DescribeWord(word))
	}
	lines := slices.DeleteFunc(config.WantedSyncDirs(specs), func(l config.SyncDir) bool { return a.Peers == OlderPeers || a.sets(config.SyncWrites, l.Dir) })
	for i := range lines {
		lines[i].Sync = lines[i].Sync && !a.Async
	}
	return lines
}

// Undeliverable returns the mail addresses that are left out, because this machine cannot send mail.
func (a *Answers) Undeliverable() []string {
	return slices.DeleteFunc(slices.Clone(a.Alerts), func(target string) bool { return !a.NoMailer || path.IsAbs(target) })
}

func (a *Answers) alerts(t *text) {
	undeliverable := a.Undeliverable()
	for _, target := range a.Alerts {
		if slices.Contains(undeliverable, target) {
			t.explained("#alert "+target, "remove the first # once all nodes have sendmail or mail")
		} else {
			t.line("alert %s", target)
		}
	}
	if len(a.Alerts) == len(undeliverable) && !a.sets("alert", "") {
		t.line("# Alerts only go to the system log: journalctl -t heartbeat-alert")
		t.line("alert %s", syslogAlert)
	}
}
