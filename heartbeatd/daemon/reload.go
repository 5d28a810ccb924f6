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
	"sync"
	"sync/atomic"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/quorum"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/daemon/reload"
	"example.org/classicha.git/heartbeatd/node/sysenv"
	"example.org/classicha.git/heartbeatd/wire/message"
	"example.org/classicha.git/internal/hlog"
	"example.org/classicha.git/internal/wording"
)

// configInUse is the configuration as it was loaded, with which a reload compares the files. Any goroutine may use it.
type configInUse struct {
	source    atomic.Pointer[configSource] // what the next incarnation shall parse
	keys      atomic.Pointer[message.Keys] // for the digests of the compared files, and for connection reports
	mirrors   func() config.Mirrors        // It returns drbd.conf as it was at the start.
	files     reload.Tracker
	reloading sync.Mutex  // held by the reloader
	accepted  atomic.Bool // A reload has been accepted.
}

func (c *configInUse) reloadAccepted() bool { return c.accepted.Load() }

// reload reads again what has changed (SIGHUP, heartbeat-config 6): ha.cf, haresources
// and haext.cf by a restart in place that keeps the resources, authkeys at once. Unlike
// the original a broken file changes nothing: the findings are logged and the node goes on.
func (d *Daemon) reload() {
	d.loop.Go(func() { _ = d.reloadNow() }) // it logs a refusal
}

// reloadNow runs outside of the loop. The error says why the reload was refused.
func (d *Daemon) reloadNow() error {
	d.inUse.reloading.Lock()
	defer d.inUse.reloading.Unlock()
	d.log.Reopen()
	if err := d.links.ReadTestOptions(d.paths.testing()); err != nil {
		d.log.Errorf("%v", err)
	}
	is := reload.ReadStamps(d.paths.Conf)
	what := d.inUse.files.Seen(is) // As in Heartbeat, a new time stamp is enough for a reload.
	d.inUse.seeEdits(d.paths.Conf)
	switch {
	case slices.ContainsFunc(what, func(name string) bool { return name != config.AuthkeysName }), reload.FactsChanged(d.paths.Conf, d.conf):
	case len(what) == 0:
		d.log.Log(hlog.Info, "Configuration unchanged.")
		return nil
	default:
		return d.reloadKeys(is)
	}
	next, source, err := d.usable()
	if err != nil {
		return err
	}
	if err := cmp.Or(d.restartable(), d.watchdogPassesTo(next)); err != nil {
		d.log.Errorf("The reload is refused, and heartbeat keeps its current configuration: %v", err)
		return err
	}
	d.inUse.source.Store(source)
	d.inUse.accepted.Store(true)
	d.loop.Call(d.service.Reloading)
	d.loop.Post(cluster.Reload{})
	return nil
}

func saysNotStarted(l config.LogLine) bool {
	return l.Text == wording.NotStarted || l.Text == wording.NotStartedHACf
}

// usable checks the files as a start would, and logs what is wrong. It returns what it has checked, or the first error.
func (d *Daemon) usable() (*config.Config, *configSource, error) {
	d.log.Infof("Checking the changed configuration before it is used.")
	next, found := load(d.paths.Conf)
	lines, ok := config.StartLog(found)
	if !ok { // A medium that is in use may lack its device now; only new media have to work.
		if lenient, found := loadFor(d.paths.Conf, options{restart: true}); !found.Refused() && d.links.Try(lenient.HA.Media) == nil {
			next, ok = lenient, true
		}
	}
	if ok && next.HA.Node != d.conf.HA.Node {
		ok = false
		lines = append(lines, config.LogLine{Level: "ERROR", Text: fmt.Sprintf("the name of this node changed from %s to %s: stop and start heartbeat instead", d.conf.HA.Node, next.HA.Node)})
	}
	if ok {
		if err := cmp.Or(d.checkRequire(next.Ext), d.links.Try(next.HA.Media)); err != nil {
			ok = false
			lines = append(lines, config.LogLine{Level: "ERROR", Text: err.Error()})
		}
	}
	if ok {
		return next.Config, next.source, d.approve(next.Config, next.source)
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
	return nil, nil, errors.New(cmp.Or(reason, "the changed configuration has errors"))
}

func reliedWatchdog(c *config.Config) string {
	if extOf(c).Quorum.Policy != quorum.Stop {
		return ""
	}
	return c.HA.Watchdog
}

// watchdogPassesTo refuses a reload after which nothing might feed or disarm the device. Each release feeds the device that
// is configured, but 0.6.0 does not disarm one that it has inherited.
func (d *Daemon) watchdogPassesTo(next *config.Config) error {
	if device := reliedWatchdog(d.conf); device != "" && reliedWatchdog(next) != device && !isOwnImage(executable()) {
		return errors.New("the program has been replaced, and watchdog or no_quorum has changed too; undo that change and reload, and then make it again")
	}
	return nil
}

// releaseWatchdog carries out cluster.DisarmWatchdog, which is one of actions. The peer relies on the reset of a daemon that
// hangs in a reload too. So the devices stay armed, and the next incarnation feeds or disarms them.
func (d *Daemon) releaseWatchdog(actions []cluster.Action) {
	reloads := slices.ContainsFunc(actions, func(a cluster.Action) bool {
		_, is := a.(cluster.Reexec)
		return is
	})
	if reloads && d.inUse.reloadAccepted() && d.watchdog.Device().Relied() {
		d.watchdog.Device().HandOver()
	} else {
		d.watchdog.Device().Disarm()
	}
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
	next, source := *d.conf, d.inUse.source.Load().withKeys(f, is[config.AuthkeysName])
	next.Keys = keys
	if err := d.approve(&next, source); err != nil {
		return err
	}
	d.inUse.source.Store(source)
	d.inUse.files.Loaded(is)
	d.saveFilesInUse()
	d.links.SetKeys(keys)
	d.loop.Post(cluster.NewKeys{Keys: keys})
	d.inUse.keys.Store(keys)
	d.loop.Call(func() { d.tiebreaker.SetKeys(keys) })
	return nil
}

// watchConf says in the log that changed files wait for a reload. It does not act on them.
func (d *Daemon) watchConf() {
	w, err := watchDir(d.paths.Conf, configNames, configQuiet, func(names []string) {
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
	if !d.inUse.reloading.TryLock() {
		return // a reload is just reading them
	}
	defer d.inUse.reloading.Unlock()
	d.inUse.seeEdits(d.paths.Conf)
	d.loop.Call(d.status.Invalidate)
}

// seeEdits records which files await a reload. A file that differs only in its time stamp does not.
func (c *configInUse) seeEdits(dir string) {
	stamps, inUse := reload.ReadStamps(dir), c.source.Load()
	for name, f := range proposedIn(dir, "").Files {
		if old := inUse.Files[name]; f.Missing == old.Missing && f.Mode == old.Mode && bytes.Equal(f.Data, old.Data) {
			stamps[name] = inUse.Stamps[name]
		}
	}
	c.files.Seen(stamps)
}
