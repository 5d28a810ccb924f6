package audit

import (
	"strings"

	"example.org/classicha.git/heartbeatd/catalog/services"
)

// Instance is a service on a host, as hb_service needs to know it.
type Instance struct {
	Row  *services.Service // nil if the service is unknown, or if a script of its own runs it
	Unit Unit              // nil without systemd
	Name string            // the instance of a template unit, such as 15-main

	audit   *audit
	service service
}

// Instance looks up the service behind a word of haresources.
func (h *Host) Instance(word string) Instance {
	a, s := h.examine(word)
	if s.custom {
		s.stock = nil
	}
	return Instance{Row: s.stock, Unit: s.unit, Name: s.instance, audit: a, service: s}
}

// Settings reads the configuration of MariaDB, Redis, Cyrus or Mosquitto. It returns the value of each setting, and the file or unit that sets it.
func (i Instance) Settings() (values, sources map[string]string) {
	conf, _ := i.audit.settings(i.service)
	values, sources = map[string]string{}, map[string]string{}
	for name, s := range conf.values {
		values[name], sources[name] = s.value, s.file
	}
	return values, sources
}

// Preparation describes what must still be done before the service can run on a mirror. It returns "" if it is ready.
func (i Instance) Preparation() string { return i.audit.preparation(i.service) }

func (a *audit) settings(s service) (settings, error) {
	switch {
	case s.is("mariadb"):
		return a.mysqlSettings(s)
	case s.is("redis"):
		return a.redisSettings(s)
	case s.is("cyrus"):
		return a.cyrusSettings(s)
	case s.is("mosquitto"):
		return a.mosquittoSettings()
	}
	return settings{}, errUnknownService
}

func (a *audit) preparation(s service) string {
	switch conf, err := a.settings(s); {
	case err != nil:
	case s.is("mariadb") && !a.isOracle(s) && conf.values[IgnoresLostFound].file == "":
		return "make MariaDB ignore the directory lost+found"
	case s.is("mosquitto") && conf.is("persistence", "true") && conf.values["autosave_interval"].file == "":
		return "make Mosquitto save after each change"
	case s.is("redis") && !conf.isRedisCache():
		if !conf.is("appendonly", "yes") || !conf.is("appendfsync", "always") || conf.is("no-appendfsync-on-rewrite", "yes") || a.lacksAppendOnlyFile(s, &conf) {
			return "make " + strings.ToUpper(s.stock.Account[:1]) + s.stock.Account[1:] + " write each change to an append-only file"
		}
	}
	return ""
}
