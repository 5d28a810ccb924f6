package daemon

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"net/netip"
	"os"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/config/sysenv"
	"example.org/classicha.git/heartbeatd/daemon/internal/scripts"
	"example.org/classicha.git/heartbeatd/daemon/record"
	"example.org/classicha.git/heartbeatd/daemon/respawn"
	"example.org/classicha.git/heartbeatd/daemon/rt"
	"example.org/classicha.git/heartbeatd/daemon/state"
	"example.org/classicha.git/heartbeatd/internal/nic"
	"example.org/classicha.git/heartbeatd/internal/reload"
	"example.org/classicha.git/heartbeatd/internal/resolve"
	"example.org/classicha.git/heartbeatd/internal/seal"
	"example.org/classicha.git/heartbeatd/media"
	"example.org/classicha.git/heartbeatd/monitor"
	"example.org/classicha.git/heartbeatd/netaddr"
	"example.org/classicha.git/heartbeatd/outdate"
	"example.org/classicha.git/heartbeatd/resource"
	"example.org/classicha.git/heartbeatd/resource/addrscript"
	"example.org/classicha.git/internal/emergency"
	"example.org/classicha.git/internal/hlog"
	"example.org/classicha.git/internal/proc"
	"example.org/classicha.git/internal/sdnotify"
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

func newDaemon(p Paths, o options, l loaded, log *hlog.Logger) *Daemon {
	d := &Daemon{
		paths: p, opt: o, conf: l.Config, log: log, secrets: l.Secrets(), often: hlog.NewLimiter(log, repeatErrorsEvery),
		inbox: make(chan cluster.Event, inboxSize), calls: make(chan func(), callsSize), done: make(chan struct{}),
		answers: askers[string, cluster.Answer]{}, hands: askers[uint64, cluster.ByHandDone]{},
		cleanups: askers[uint64, cluster.CleanupDone]{}, linkResets: askers[uint64, cluster.LinksReset]{}, newMedium: media.New,
		maint:  maintenance{asked: askers[uint64, cluster.MaintainDone]{}},
		mark:   strconv.FormatUint(rand.Uint64(), 36),
		groups: scriptGroups(l.Config),
		names:  groupNames(l.Config),
	}
	d.source.Store(l.source)
	d.keyring.Store(seal.NewKeyring(l.Keys))
	d.files.Loaded(l.stamps)
	d.loadedMirrors = sync.OnceValue(func() config.Mirrors { return sysenv.Mirrors(p.Conf) })
	d.ctx, d.stop = context.WithCancel(context.Background())
	d.mirrors = d.newMirrorWatch()
	d.registerOwnCleanup()
	policy, err := emergency.Choose(extOf(l.Config).Emergency)
	if err != nil {
		log.Warnf("%v", err)
	}
	d.restarts.systemd = sdnotify.FromEnv()
	d.emergency = &emergency.Actor{Policy: policy, Log: log, Flush: func() {
		d.forbidRestart()
		log.Flush(hlogFlush)
	}}
	return d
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
		d.verdicts.resume(h)
	}
	d.reserveState()
	d.record = record.Open(p.record(), ha.Node, d.log.Warnf)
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
	d.host = hostID(p)
	core.FailedStay, core.Host, core.FindStrays = d.failedStay(), d.host, true
	if err := d.tolerate(d.readTesting()); err != nil {
		return err
	}
	if ha.UseApphbd {
		d.log.Warnf("use_apphbd is accepted but has no effect")
	}
	d.quorum = d.linesBefore()
	d.startWatchdog()
	d.priorities(sched)
	if err := d.startScripts(); err != nil {
		return err
	}
	checks := make([]monitor.Check, len(d.conf.Monitors))
	for i, m := range d.conf.Monitors {
		checks[i] = m.Check
	}
	d.watchServices(core.Monitors, checks)
	core.Ways = ways(ha)
	core.PeerAddrs = append(recall[[]netip.Addr](d, p.peerAddrs()), core.PeerAddrs...)
	core.CanDecrypt = d.recallDecrypting()
	if err := d.tolerate(d.startQuorum(&core)); err != nil {
		return err
	}
	core.FixedWatchdog = d.watchdog.Fixed()
	d.logWatchdogWait()
	d.abortDrill()
	saved := d.saved(core)
	if d.ledger = *scripts.NewLedger(reload.Lines(d.conf), saved, d.scripts.Leftovers); len(saved.Groups) > 0 {
		d.saveRunning() // The lines may have changed.
	}
	core.ReadsAnnouncements = len(d.announcements) > 0
	saved.Confirmed = d.lastConfirmed()
	d.findFrozen(saved)
	core.InPlace = d.opt.restart
	d.node = cluster.New(core, rand.Uint64(), saved)
	if d.loadFile, err = os.Open("/proc/loadavg"); err == nil {
		d.onExit(exitTimers, "load average", func() { _ = d.loadFile.Close() })
	}
	if d.waker, err = newWaker(); err != nil {
		return err
	}
	d.onExit(exitTimers, "loop timer", d.waker.close)
	d.catchSignals()
	d.trackConnections(core.Generation)
	if err := d.openMedia(); err != nil {
		return err
	}
	if err := d.tolerate(d.openFIFO()); err != nil {
		return err
	}
	if !d.opt.noManage {
		d.startBackups()
		d.startProofs()
		go d.watchHostName(d.conf.HA.Node)
		go d.watchStopNote() // The daemon's end does not wait for it, since the state directory may hang.
	}
	d.clients = newClients(d)
	d.onExit(exitEndpoints, "client API", func() { _ = d.clients.Close() })
	if err := d.tolerate(d.listenControl(ids)); err != nil {
		return err
	}
	d.addresses.Start(d.startedGroups(saved))
	d.spawn(func() { d.mirrors.Run(d.ctx) })
	if !d.opt.restart {
		d.spawn(d.awaitNetwork)
	}
	d.watchConf()
	go d.loadedMirrors() // The exit does not wait for a disk that hangs.
	d.keepFilesInUse()
	d.reportDependencies()
	d.watchDirectories()
	if d.fileKeys.Store(d.conf.Keys); len(ha.Nodes) > 1 && !d.opt.noManage {
		d.spawn(d.watchFiles)
		d.recallDrills()
		d.watchDrills()
	}
	if d.opt.handover != nil || d.opt.crashed != nil {
		d.spawn(d.noteUnread)
	}
	d.serveMetrics()
	if ha.FencingConfigured() {
		d.spawn(d.watchFencing)
	}
	groups := slices.Clone(d.groups)
	d.spawn(func() { d.prepareUnits(groups) })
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
	d.fifo, err = state.OpenFIFO(d.paths.fifo(), func(frame []byte) { d.post(cluster.FromScript{Frame: frame}) })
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
		d.starter.ResetOOM = w == ""
	}
	threads, _ := rt.Threads()
	d.log.Debugf(1, "threads %v, %d KiB resident", threads, rt.Resident())
}

// startScripts makes what runs scripts, clients and announcements.
func (d *Daemon) startScripts() error {
	env, ext := append(childEnv(d.conf, d.paths), "HA_NOARCHBIN="+d.commandsDir()), extOf(d.conf)
	o := resource.Options{
		HaDir: d.paths.Conf, Node: d.conf.HA.Node, Env: env, FrozenDir: d.paths.frozen(),
		Log: d.logScript, Debug: d.secrets.Writer(scriptOutput(d.conf.HA.Log.DebugFile)),
		StartTimeout: ext.StartTimeout, StopTimeout: ext.StopTimeout, FenceTimeout: ext.StonithTime,
		Emergency: d.emergency.Act, Start: d.startScript, Hung: d.callsHang, KillAfter: d.killAfter, BeforeRelease: d.closeConnections,
	}
	if n, err := strconv.Atoi(proc.Getenv(env, "HA_STOPRETRYMAX")); err == nil {
		if o.StopRetryMax = n; n == 0 {
			o.StopRetryMax = -1 // for ever, as anything below 1
		}
	}
	ao := netaddr.Options{Refresh: ext.ARPRepeat, Log: d.log.Log}
	ao.Refresh = cmp.Or(ao.Refresh, -1)
	d.announcer = netaddr.NewAnnouncer(ao)
	d.onExit(exitServices, "announcer", d.announcer.Close)
	agent := &addrscript.Agent{Announcer: d.announcer, Log: func(script, instance, text string) {
		d.log.Script(hlog.ScriptTag(script, instance, os.Getpid()), text)
	}}
	d.onExit(exitServices, "address scripts", agent.Close)
	o.Addresses = agent
	var err error
	if d.runner, err = resource.New(o); err != nil {
		return err
	}
	d.onExit(exitRunner, "script runner", func() { _ = d.runner.Close() })
	if h := d.opt.handover; h != nil {
		d.runner.Adopt(h.Abandoned...)
	}
	d.startAlerts(env)
	d.startAnnouncements(env)
	d.newFencer()
	d.addresses = d.newAddressWatch()
	d.scripts = scripts.Executor{Node: d.conf.HA.Node, Groups: d.groups, AtOnce: ext.GroupsAtOnce, Runner: d.runner,
		Announcer: d.announcer, Addresses: d.addresses, Post: d.post, Log: d.logScript}
	var clients []respawn.Client
	for _, r := range d.conf.HA.Respawn {
		if r.Builtin != "" {
			d.wantDopd = d.wantDopd || r.Builtin == outdate.Client
			d.log.Infof("%s is built in: \"%s\" is not started", r.Builtin, r.Command)
			continue
		}
		c, err := respawn.NewClient(r.User, r.Command, r.Failfast)
		if err != nil {
			d.log.Errorf("client %s: %v", r.Command, err)
			continue
		}
		clients = append(clients, c)
	}
	d.respawn = respawn.New(respawn.Options{
		Log: d.log, ChildLog: func(pid int) respawn.Logger { return d.log.As("heartbeat", pid) },
		Env: env, Start: d.starter.Start, Emergency: d.emergency.Act,
	}, clients)
	d.onExit(exitBegin, "respawn clients", d.stopClients)
	return nil
}

// saved is what a run before this one left to us with an exec.
func (d *Daemon) saved(core cluster.Config) cluster.Saved {
	var s cluster.Saved
	maint, left := d.maintained()
	if !d.opt.restart {
		_, _, _ = state.TakeHeld(d.paths.held()) // of a restart that did not succeed
		if left == nil {
			s = d.leftBehind()
			s.Maintenance = maint
			return s
		}
	}
	h, ok := state.Held{}, true
	if left != nil {
		d.forgetStopped(left)
		h = *left
	} else if d.opt.handover != nil {
		h = d.opt.handover.Held
		if _, err := os.Lstat(d.paths.held()); err == nil {
			d.discard(state.JSONFile(d.paths.held()))
		}
	} else {
		var err error
		if h, ok, err = state.TakeHeld(d.paths.held()); err != nil {
			d.log.Warnf("%v", err)
		}
	}
	if !ok {
		s.Held, _ = cluster.ParseClass(d.opt.held)
		for _, g := range core.Groups {
			if g.Home == core.Node && s.Held&cluster.HoldLocal != 0 || g.Home != core.Node && s.Held&cluster.HoldForeign != 0 {
				s.Groups = append(s.Groups, g.Key)
			}
		}
		h = d.heldBy(s)
	}
	s = d.resumeGroups(h)
	s.Maintenance = maint
	if left != nil {
		d.log.Infof("started in maintenance, holding %s resources as before the stop: %s", s.Held, strings.Join(s.Groups, " "))
		return s
	}
	d.log.Infof("restarted in place, holding %s resources: %s", s.Held, strings.Join(s.Groups, " "))
	if maint.On() && len(s.Groups) == 0 { // what is on record was stopped since
		d.maint.mu.Lock()
		d.spawn(func() {
			defer d.maint.mu.Unlock()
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
	return d.loop()
}

// dumpConfig is -v.
func dumpConfig(log *hlog.Logger, c *config.Config) {
	for _, text := range []string{config.RedactFile(config.HACfName, c.HA.Format()), c.Resources.Format()} {
		for _, line := range strings.Split(strings.TrimSpace(text), "\n") {
			log.Infof("%s", line)
		}
	}
}
