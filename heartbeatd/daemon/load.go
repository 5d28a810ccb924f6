package daemon

import (
	"maps"
	"time"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/daemon/internal/links"
	"example.org/classicha.git/heartbeatd/daemon/reload"
	"example.org/classicha.git/heartbeatd/node/sysenv"
)

// loaded is a configuration with the times at which its files had been changed.
type loaded struct {
	*config.Config
	stamps map[string]time.Time
	source *configSource
}

// load reads all files of a directory. Stamps are taken before, so that a change in the
// meantime counts as one later.
func load(dir string) (loaded, config.Findings) { return loadFor(dir, options{}) }

// loadFor is load for a daemon with these options. Groups may be running during a restart in
// place, so a missing interface, serial device or host name must not end the daemon then.
func loadFor(dir string, o options) (loaded, config.Findings) {
	env := sysenv.Env(dir)
	if o.restart {
		env.Late = config.LateDevice
	} else if links.Booting() {
		env.Late = config.LateNetwork
	}
	if o.handover != nil {
		return loadFrom(dir, o.handover.Config, env)
	}
	return loadFrom(dir, o.crashed, env)
}

// loadFrom takes the files from source, unless that is nil.
func loadFrom(dir string, source *configSource, env config.Env) (loaded, config.Findings) {
	l := loaded{stamps: reload.ReadStamps(dir)}
	var found config.Findings
	files := sysenv.Files(dir)
	l.source = source.replay(&files, &env, l.stamps)
	l.stamps = maps.Clone(l.stamps)
	l.Config, found = config.Load(files, env)
	return l, found
}
