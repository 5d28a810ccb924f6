package audit

import (
	"slices"
	"strings"

	"example.org/classicha.git/drbdd/config/snapconfig"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/internal/filetext"
)

const drbddCF = "/etc/drbdd.cf"

// drbddSetting is a line of drbdd.cf.
type drbddSetting struct {
	pos         config.Pos
	name, value string
}

func (a *audit) drbddSettings() (list []drbddSetting) {
	text, _ := a.read(drbddCF) // The file is optional.
	for _, l := range filetext.Read([]byte(text), filetext.Words).Lines {
		line, _, _ := strings.Cut(l.Text, "#")
		if words := strings.Fields(line); len(words) > 0 {
			list = append(list, drbddSetting{config.Pos{File: drbddCF, Line: l.Num}, strings.ToLower(words[0]), strings.Join(words[1:], " ")})
		}
	}
	return list
}

// checkSnapshots reports the snapshot and scrub settings that drbdd would refuse or not use. drbdd does not read drbd.conf, so it
// notices a misspelled resource name only if the store already belongs to a disk.
func (a *audit) checkSnapshots() {
	if len(a.mirrors) == 0 {
		return
	}
	refused := func(pos config.Pos, err error) {
		problem, remedy, _ := strings.Cut(err.Error(), "; ")
		a.add(config.Fail, pos, remedy, "drbdd would not start on %s: %s", a.Name, problem)
	}
	var all *snapconfig.Settings
	for _, s := range a.drbddSettings() {
		var err error
		unknown := config.Fail
		resource, _, _ := strings.Cut(s.value, " ")
		switch s.name {
		case "snapshot-store":
			if c, _ := all.Of(resource); c.Path != "" {
				a.add(config.Warn, s.pos, "remove one of the lines", "this line replaces an earlier snapshot-store of %s on %s", resource, a.Name)
			}
			all, err = all.WithStore(s.value)
		case "snapshot":
			all, err = all.WithSchedule(s.value)
		case "scrub":
			unknown = config.Warn // The line is left over for a moment while a mirror is added or removed.
			_, err = new(snapconfig.Scrubs).With(s.value)
		default:
			continue
		}
		if err != nil {
			refused(s.pos, err)
			return
		}
		if !slices.ContainsFunc(a.Mirrors().List, func(m config.Mirror) bool { return m.Name == resource }) {
			a.add(unknown, s.pos, "correct the name and restart drbdd", "drbd.conf on %s has no resource %q", a.Name, resource)
		}
	}
	for _, b := range a.conf.Backups {
		if c, _ := all.Of(b.Mirror); c.Path == "" && slices.ContainsFunc(a.mirrors, func(m mirror) bool { return m.Name == b.Mirror }) {
			a.add(config.Fail, b.Name.Pos, `add a line such as "snapshot-store `+b.Mirror+" /var/lib/drbdd/"+b.Mirror+`.snap 20G" to `+drbddCF+" and restart drbdd",
				"backup: %s has no snapshot store on %s", b.Mirror, a.Name)
		}
	}
	if err := all.Refusal(); err != nil {
		refused(config.Pos{File: drbddCF}, err)
	} else if err := all.Check(); err != nil {
		problem, remedy, _ := strings.Cut(err.Error(), "; ")
		a.add(config.Fail, config.Pos{File: drbddCF}, remedy, "%s on %s", problem, a.Name)
	}
}
