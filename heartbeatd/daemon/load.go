package daemon

import (
	"maps"
	"os"
	"path/filepath"
	"time"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/config/sysenv"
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
	l := loaded{stamps: stamps(dir)}
	var found config.Findings
	env := sysenv.Env(dir)
	if o.restart {
		env.Late = config.LateDevice
	} else if booting() {
		env.Late = config.LateNetwork
	}
	var previous *configSource
	if o.handover != nil {
		previous = o.handover.Config
	}
	files := sysenv.Files(dir)
	l.source = previous.replay(&files, &env, l.stamps)
	l.stamps = maps.Clone(l.stamps)
	l.Config, found = config.Load(files, env)
	return l, found
}

func stamps(dir string) map[string]time.Time {
	out := map[string]time.Time{}
	for _, name := range []string{config.HACfName, config.HaresourcesName, config.AuthkeysName, config.ExtName} {
		if st, err := os.Stat(filepath.Join(dir, name)); err == nil {
			out[name] = st.ModTime()
		}
	}
	return out
}

// newest is the last change of a configuration.
func newest(stamps map[string]time.Time) (t time.Time) {
	for _, s := range stamps {
		if s.After(t) {
			t = s
		}
	}
	return t
}

// changed names the files that are not as they were.
func changed(was, is map[string]time.Time) map[string]bool {
	out := map[string]bool{}
	for _, name := range []string{config.HACfName, config.HaresourcesName, config.AuthkeysName, config.ExtName} {
		if !was[name].Equal(is[name]) {
			out[name] = true
		}
	}
	return out
}
