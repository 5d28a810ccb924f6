package daemon

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/config/sysenv"
	"example.org/classicha.git/heartbeatd/daemon/watch"
	"example.org/classicha.git/heartbeatd/internal/reload"
	"example.org/classicha.git/heartbeatd/internal/seal"
	"example.org/classicha.git/internal/hlog"
)

// reload reads again what has changed (SIGHUP, heartbeat-config 6): ha.cf, haresources
// and haext.cf by a restart in place that keeps the resources, authkeys at once. Unlike
// the original a broken file changes nothing: the findings are logged and the node goes on.
func (d *Daemon) reload() {
	d.spawn(func() { _ = d.reloadNow() }) // it logs a refusal
}

// reloadNow runs outside of the loop. The error says why the reload was refused.
func (d *Daemon) reloadNow() error {
	d.reloading.Lock()
	defer d.reloading.Unlock()
	d.log.Reopen()
	if err := d.readTesting(); err != nil {
		d.log.Errorf("%v", err)
	}
	is := reload.ReadStamps(d.paths.Conf)
	what := d.files.Seen(is) // As in Heartbeat, a new time stamp is enough for a reload.
	d.seeEdits()
	switch {
	case slices.ContainsFunc(what, func(name string) bool { return name != config.AuthkeysName }), reload.FactsChanged(d.paths.Conf, d.conf):
	case len(what) == 0:
		d.log.Log(hlog.Info, "Configuration unchanged.")
		return nil
	default:
		return d.reloadKeys(is)
	}
	source, err := d.usable()
	if err != nil {
		return err
	}
	if err := d.restartable(); err != nil {
		d.log.Errorf("The reload is refused, and heartbeat keeps its current configuration: %v", err)
		return err
	}
	d.source.Store(source)
	d.reloadAccepted.Store(true)
	d.call(d.service.Reloading)
	d.post(cluster.Reload{})
	return nil
}

func saysNotStarted(l config.LogLine) bool { return strings.Contains(l.Text, "not started") }

// usable checks the files as a start would, and logs what is wrong. It returns what it has checked, or the first error.
func (d *Daemon) usable() (*configSource, error) {
	d.log.Infof("Checking the changed configuration before it is used.")
	next, found := load(d.paths.Conf)
	lines, ok := config.StartLog(found)
	if !ok { // A medium that is in use may lack its device now; only new media have to work.
		if lenient, found := loadFor(d.paths.Conf, options{restart: true}); !found.Refused() && d.tryMedia(lenient.HA.Media) == nil {
			next, ok = lenient, true
		}
	}
	if ok && next.HA.Node != d.conf.HA.Node {
		ok = false
		lines = append(lines, config.LogLine{Level: "ERROR", Text: fmt.Sprintf("the name of this node changed from %s to %s: stop and start heartbeat instead", d.conf.HA.Node, next.HA.Node)})
	}
	if ok {
		if err := cmp.Or(d.checkRequire(next.Ext), d.tryMedia(next.HA.Media)); err != nil {
			ok = false
			lines = append(lines, config.LogLine{Level: "ERROR", Text: err.Error()})
		}
	}
	if ok {
		return next.source, d.approve(next.Config, next.source)
	}
	reason := ""
	for _, l := range lines {
		if level, known := hlog.ParseLevel(l.Level); known && level <= hlog.Warn && !saysNotStarted(l) {
			d.log.Log(level, l.Text)
			if level <= hlog.Error {
				reason = cmp.Or(reason, l.Text)
			}
		}
	}
	d.log.Errorf("The changed configuration has errors: heartbeat keeps its current configuration.")
	return nil, errors.New(cmp.Or(reason, "the changed configuration has errors"))
}

func (d *Daemon) reloadKeys(is map[string]time.Time) error {
	d.log.Log(hlog.Info, "Rereading authentication file.")
	f := sysenv.Files(d.paths.Conf).Authkeys
	var keys, found = config.ParseAuthkeys(f.Name, f.Data, f.Mode)
	if f.Err != nil {
		found = config.MissingAuthkeys(f.Name, f.Err)
	}
	found = append(found, extOf(d.conf).CheckKeys(keys)...)
	if f.Err != nil || found.Refused() {
		for _, x := range found {
			if x.Level >= config.Warn {
				d.log.Errorf("%s", x.Sentence())
			}
		}
		d.log.Errorf("Authentication reparsing error: heartbeat keeps its current keys.")
		return errors.New(f.Name + " has errors; see the log")
	}
	next, source := *d.conf, d.source.Load().withKeys(f, is[config.AuthkeysName])
	next.Keys = keys
	if err := d.approve(&next, source); err != nil {
		return err
	}
	d.source.Store(source)
	d.files.Loaded(is)
	d.saveFilesInUse()
	d.keyring.Store(seal.NewKeyring(keys))
	d.post(cluster.NewKeys{Keys: keys})
	d.fileKeys.Store(keys)
	d.call(func() {
		if d.keys = keys; d.witness != nil {
			d.witness.SetKeys(keys)
		} else if d.bucket != nil {
			d.bucket.SetKeys(keys)
		}
	})
	return nil
}

// watchConf says in the log that changed files wait for a reload. It does not act on them.
func (d *Daemon) watchConf() {
	w, err := watch.Dir(d.paths.Conf, watch.DefaultNames, watch.DefaultQuiet, func(names []string) {
		for i, n := range names {
			names[i] = filepath.Join(d.paths.Conf, n)
		}
		d.log.Infof("%s changed; run \"systemctl reload heartbeat\" or \"heartbeat -r\" (or send SIGHUP to pid %d)", strings.Join(names, ", "), os.Getpid())
		d.noteUnread()
	}, nil)
	if err != nil {
		d.log.Warnf("changes to the configuration files will not be detected: %v", err)
		return
	}
	d.onExit(exitEndpoints, "configuration watcher", func() { _ = w.Close() })
}

// noteUnread keeps the warning of the status outputs up to date: which files are not as
// they were when they were read. The time stamps in use change only in reloads.
func (d *Daemon) noteUnread() {
	if !d.reloading.TryLock() {
		return // a reload is just reading them
	}
	defer d.reloading.Unlock()
	d.seeEdits()
	d.call(func() { d.dirty = true })
}

// seeEdits records which files await a reload. A file that differs only in its time stamp does not.
func (d *Daemon) seeEdits() {
	stamps, inUse := reload.ReadStamps(d.paths.Conf), d.source.Load()
	for name, f := range proposedIn(d.paths.Conf, "").Files {
		if old := inUse.Files[name]; f.Missing == old.Missing && f.Mode == old.Mode && bytes.Equal(f.Data, old.Data) {
			stamps[name] = inUse.Stamps[name]
		}
	}
	d.files.Seen(stamps)
}
