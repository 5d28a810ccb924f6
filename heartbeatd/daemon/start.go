package daemon

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"net/netip"
	"os"
	"runtime/debug"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/daemon/internal/identity"
	"example.org/classicha.git/heartbeatd/daemon/internal/loop"
	"example.org/classicha.git/heartbeatd/daemon/internal/statefile"
	"example.org/classicha.git/heartbeatd/network/nic"
	"example.org/classicha.git/heartbeatd/network/resolve"
	"example.org/classicha.git/heartbeatd/node/rt"
	"example.org/classicha.git/heartbeatd/node/state"
	"example.org/classicha.git/internal/hlog"
	"example.org/classicha.git/internal/proc"
	"example.org/classicha.git/internal/writer"
)

// run is the daemon's process: start, loop, end.
func run(p Paths, o options, args []string) int {
	resolve.Default.KeepAcrossExec()
	nic.Default.KeepAcrossExec()
	var handoverErr error
	passed := openHandover()
	if o.restart {
		o.handover, handoverErr = readHandover(passed, p)
	}
	l, found := loadFor(p.Conf, o)
	lines, ok := config.StartLog(found)
	if !ok && (!o.restart || !complete(l.Config)) {
		sayOnce(l.Config, os.Stderr, lines)
		return exitConfig
	}
	prio := 0
	if l.HA.Realtime && !o.noRealtime {
		prio = l.HA.RTPrio
	}
	inherit(passed, true)
	sched := rt.Realtime(prio) // may execute us again
	_ = passed.Close()
	_ = os.Unsetenv(handoverEnv)
	proc.ReapInherited()
	good := takeVerdict()
	rt.LimitGC()
	rt.TakeTurns()
	unix.Umask(0o022)
	// Executed through /proc/self/exe we would be listed as "exe": ps, pidof and killall
	// shall find the name they know.
	_ = os.WriteFile("/proc/self/comm", []byte("heartbeat"), 0)
	writerErr := writer.Start(rt.Starter{}.Start)
	defer writer.Abandon(hlogFlush)
	log := hlog.New(hlog.Options{Entity: "heartbeat"}, logConfig(l.Config, os.Stderr))
	defer log.Close()
	log.SetDebug(l.HA.Log.Debug + o.debug)
	if !ok {
		lines = append(slices.DeleteFunc(lines, saysNotStarted), config.LogLine{Level: "ERROR",
			Text: "The configuration has errors, but groups may be running: heartbeat continues with the parts that it could read."})
	}
	logStart(log, os.Stderr, lines)
	if handoverErr != nil {
		log.Errorf("%v", handoverErr)
	}
	if writerErr != nil {
		log.Warnf("%v; a file system that hangs can block a reload", writerErr)
	}
	if o.dump {
		dumpConfig(log, l.Config)
	}
	pid, other, err := state.AcquirePID(p.PID, os.Getpid())
	switch {
	case o.restart && pid == nil && (err != nil || other <= 0 || other == os.Getpid()):
		log.Errorf("%s cannot be locked again: %v", p.PID, cmp.Or(err, error(unix.EWOULDBLOCK)))
	case err != nil:
		log.Errorf("%v", err)
		return exitNoRight
	case pid == nil:
		for range 20 { // it may have locked the file just now and not written it yet
			if other > 0 {
				break
			}
			time.Sleep(10 * time.Millisecond)
			other, _ = state.CheckPID(p.PID)
		}
		logStart(log, os.Stderr, alreadyRunning(other))
		return 0
	}
	if pid != nil {
		defer func() { _ = pid.Close() }()
	}
	d := newDaemon(p, o, l, log)
	if err := d.start(sched); err != nil {
		log.Errorf("%v", err)
		log.Errorf("heartbeat not started.")
		d.finish()
		return exitNoMedium
	}
	log.Flush(hlogFlush)
	good()
	if !o.foreground {
		log.Detach()
		log.Flush(hlogFlush)
		leaveTerminal()
	} else if os.Getenv("NOTIFY_SOCKET") != "" || os.Getenv("JOURNAL_STREAM") != "" {
		log.Detach() // the journal gets our lines from syslog, once is enough
	}
	d.service.Ready()
	end := d.guardedLoop()
	if end.again != nil {
		return d.execAgain(args, *end.again)
	}
	d.finish()
	return end.code
}

// start brings everything up but the loop. After an error finish cleans up.
func (d *Daemon) start(sched rt.Status) error {
	p, ha := d.paths, d.conf.HA
	d.log.Infof("heartbeat: version %s", config.Version)
	d.log.Infof("%s", ownVersion())
	ids := state.ClusterIDs()
	if err := d.tolerate(state.MakeDirs(p.State, p.Run, ids)); err != nil {
		return err
	}
	if h := d.opt.handover; h != nil {
		for _, r := range h.Unsaved {
			writer.Keep(r)
		}
		d.status.Resume(h.Outages)
	}
	d.reserveState()
	d.record = openRecord(p.record(), ha.Node, d.log.Warnf)
	d.onExit(exitFiles, "event record", d.record.Close)
	if !d.opt.restart {
		d.record.Note("heartbeat", config.Starting) // logged before there was a place for it
		if err := state.ResetRsctmp(p.rsctmp()); err != nil {
			d.log.Warnf("%v", err)
		}
	}
	core, err := d.identity(coreConfig(d.conf, d.opt, os.Getpid()))
	if err != nil {
		return err
	}
	core.FailedStay, core.Host, core.FindStrays = d.failedStay(), identity.HostID(p.Run), true
	if err := d.tolerate(d.links.ReadTestOptions(d.paths.testing())); err != nil {
		return err
	}
	if ha.UseApphbd {
		d.log.Warnf("use_apphbd is accepted but has no effect")
	}
	d.tiebreaker.LoadSettings()
	if ha.Watchdog != "" {
		d.watchdog.Start()
		d.onExit(exitWatchdog, "watchdog", func() { d.watchdog.Device().Close(d.restartsInPlace()) })
	}
	if h := d.opt.handover; h != nil && len(h.Watchdogs) > 0 {
		d.loop.Go(d.watchdog.Device().Disarmer(h.Watchdogs, d.log))
	}
	d.priorities(sched)
	if err := d.startScripts(); err != nil {
		return err
	}
	d.onExit(exitServices, "monitors", d.monitors.Close)
	for i, m := range core.Monitors {
		d.monitors.Add(m, d.conf.Monitors[i].Check)
	}
	core.Ways = ways(ha)
	core.PeerAddrs = append(statefile.Load[[]netip.Addr](d.files, p.peerAddrs()), core.PeerAddrs...)
	core.CanDecrypt = d.recallDecrypting()
	d.onExit(exitTimers, "quorum confirmation", d.tiebreaker.Close)
	if err := d.tolerate(d.tiebreaker.Start(&core)); err != nil {
		return err
	}
	core.FixedWatchdog = d.watchdog.Device().Fixed()
	d.watchdog.LogExtraWait()
	d.drills.Abort()
	saved := d.saved(core)
	d.resources.OpenLedger(saved)
	core.ReadsAnnouncements = d.announcements.Len() > 0
	saved.Confirmed = d.tiebreaker.LoadConfirmed()
	d.resources.FindFrozen(saved)
	core.InPlace = d.opt.restart
	d.node = cluster.New(core, rand.Uint64(), saved)
	if d.load.file, err = os.Open("/proc/loadavg"); err == nil {
		d.onExit(exitTimers, "load average", func() { _ = d.load.file.Close() })
	}
	if d.clock.timer, err = loop.NewTimer(); err != nil {
		return err
	}
	d.onExit(exitTimers, "loop timer", d.clock.timer.Close)
	d.catchSignals()
	d.links.TrackConnections(d.groups, core.Generation)
	d.onExit(exitMedia, "media", d.links.Close)
	if err := d.links.Open(); err != nil {
		return err
	}
	if err := d.tolerate(d.openFIFO()); err != nil {
		return err
	}
	host := d.newHostWatcher()
	if !d.opt.noManage {
		d.backups.Start()
		d.monitors.UseEvidence(d.proofs.Start(d.groups, d.monitors.Has, d.resources.Runner, d.launcher.Program))
		go host.HostName(d.conf.HA.Node)
		go host.Verbs() // The daemon's end does not wait for it, since the state directory may hang.
	}
	d.onExit(exitEndpoints, "client API", func() { _ = d.clients.API.Close() })
	if err := d.tolerate(d.listenControl(ids)); err != nil {
		return err
	}
	d.resources.WatchAddresses(saved)
	d.loop.Go(func() { d.mirrors.Run(d.loop.Context()) })
	if !d.opt.restart {
		d.loop.Go(func() { d.links.AwaitNetwork(p.Conf) })
	}
	d.watchConf()
	go d.inUse.mirrors() // The exit does not wait for a disk that hangs.
	d.keepFilesInUse()
	d.reportDependencies()
	d.watchDirectories()
	if d.inUse.keys.Store(d.conf.Keys); len(ha.Nodes) > 1 && !d.opt.noManage {
		d.loop.Go(host.Files)
		if !d.opt.restart { // A restart in place finds the results in the runtime directory, and must not wait for the disk.
			d.drills.LoadResults()
		}
		d.drills.Start(func() bool { return host.VerbRuns("") })
	}
	if d.opt.handover != nil || d.opt.crashed != nil {
		d.loop.Go(d.noteUnread)
	}
	d.serveMetrics()
	if ha.FencingConfigured() {
		d.loop.Go(d.fencing.Watch)
	}
	groups := slices.Clone(d.groups)
	d.loop.Go(func() { d.resources.PrepareUnits(groups) })
	return nil
}

// openFIFO opens the FIFO through which scripts and commands send messages.
func (d *Daemon) openFIFO() error {
	made, err := state.MakeFIFO(d.paths.fifo())
	if err != nil {
		return err
	}
	if made {
		d.log.Infof("Creating FIFO %s.", d.paths.fifo())
	}
	d.fifo, err = state.OpenFIFO(d.paths.fifo(), func(frame []byte) { d.loop.Post(cluster.FromScript{Frame: frame}) })
	if err != nil {
		return err
	}
	d.onExit(exitEndpoints, "FIFO", func() { _ = d.fifo.Close() })
	return nil
}

// priorities makes us prompt and our children normal.
func (d *Daemon) priorities(sched rt.Status) {
	if sched.Warning != "" {
		d.log.Warnf("%s", sched.Warning)
	}
	if d.conf.HA.Realtime && !d.opt.noRealtime {
		for _, w := range rt.LockMemory(d.conf.HA.MemReserve) {
			d.log.Warnf("%s", w)
		}
		w := rt.ProtectFromOOM()
		if w != "" {
			d.log.Warnf("%s", w)
		}
		d.launcher.ResetOOM(w == "")
	}
	threads, _ := rt.Threads()
	d.log.Debugf(1, "threads %v, %d KiB resident", threads, rt.Resident())
}

// saved is what a run before this one left to us with an exec.
func (d *Daemon) saved(core model.Config) model.Saved {
	var s model.Saved
	maint, left := d.maintained()
	if !d.opt.restart {
		_, _, _ = state.TakeHeld(d.paths.held()) // of a restart that did not succeed
		if left == nil {
			s = d.resources.Recover()
			s.Maintenance = maint
			return s
		}
	}
	h, ok := state.Held{}, true
	if left != nil {
		d.resources.ForgetStopped(left)
		h = *left
	} else if d.opt.handover != nil {
		h = d.opt.handover.Held
		if _, err := os.Lstat(d.paths.held()); err == nil {
			d.files.Remove(state.JSONFile(d.paths.held()))
		}
	} else {
		var err error
		if h, ok, err = state.TakeHeld(d.paths.held()); err != nil {
			d.log.Warnf("%v", err)
		}
	}
	if !ok {
		s.Held, _ = model.ParseClass(d.opt.held)
		for _, g := range core.Groups {
			if g.Home == core.Node && s.Held&model.HoldLocal != 0 || g.Home != core.Node && s.Held&model.HoldForeign != 0 {
				s.Groups = append(s.Groups, g.Key)
			}
		}
		h = d.resources.Held(s)
	}
	s = d.resources.Inherit(h)
	s.Maintenance = maint
	if left != nil {
		d.log.Infof("started in maintenance, holding %s resources as before the stop: %s", s.Held, strings.Join(s.Groups, " "))
		return s
	}
	d.log.Infof("restarted in place, holding %s resources: %s", s.Held, strings.Join(s.Groups, " "))
	if maint.On() && len(s.Groups) == 0 { // what is on record was stopped since
		d.requests.maintaining.Lock()
		d.loop.Go(func() {
			defer d.requests.maintaining.Unlock()
			if err := d.keepMaintenance(maint, s); err != nil {
				d.log.Errorf("the list of groups that this node holds cannot be saved for the next start: %v", err)
			}
		})
	}
	return s
}

// guardedLoop leaves the reason in the log when the program dies of its own mistake.
func (d *Daemon) guardedLoop() *ending {
	defer func() {
		if r := recover(); r != nil {
			d.log.Log(hlog.Crit, fmt.Sprintf("heartbeat is exiting after an internal error: %v", r))
			for _, line := range strings.Split(string(debug.Stack()), "\n") {
				d.log.Log(hlog.Crit, line)
			}
			d.log.Flush(3 * hlogFlush)
			panic(r)
		}
	}()
	return d.runLoop()
}

// dumpConfig is -v.
func dumpConfig(log *hlog.Logger, c *config.Config) {
	for _, text := range []string{config.RedactFile(config.HACfName, c.HA.Format()), c.Resources.Format()} {
		for _, line := range strings.Split(strings.TrimSpace(text), "\n") {
			log.Infof("%s", line)
		}
	}
}

// identity adds what makes this incarnation unique.
func (d *Daemon) identity(core model.Config) (model.Config, error) {
	if err := d.tolerate(d.self.ChooseUUID(core.Node)); err != nil {
		return core, err
	}
	d.onExit(exitBegin, "reserved generations", func() {
		if !d.restartsInPlace() {
			d.self.ReserveGenerations(0)
		}
	})
	if err := d.self.ChooseGeneration(); err != nil {
		return core, err
	}
	core.UUID, core.Generation = d.self.Current().UUID, d.self.Current().Generation
	d.log.Infof("Heartbeat generation: %d", core.Generation)
	core.Known = d.self.LoadPeers(core.Nodes)
	core.Left = statefile.Load[[]model.LeftRunning](d.files, d.paths.left())
	core.Copies = d.files.LoadCopies(d.paths.copies(), extOf(d.conf).TrackCopies || core.FollowUses)
	core.StateCounter = statefile.Load[uint64](d.files, d.paths.counter().Path)
	core.Promises = statefile.Load[map[string]model.Promise](d.files, d.paths.promises())
	return core, nil
}
