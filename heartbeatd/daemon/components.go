package daemon

import (
	"cmp"
	"os"
	"slices"
	"strconv"
	"sync"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/daemon/internal/addresses"
	"example.org/classicha.git/heartbeatd/daemon/internal/announcements"
	"example.org/classicha.git/heartbeatd/daemon/internal/backups"
	"example.org/classicha.git/heartbeatd/daemon/internal/clients"
	"example.org/classicha.git/heartbeatd/daemon/internal/drills"
	"example.org/classicha.git/heartbeatd/daemon/internal/fencing"
	"example.org/classicha.git/heartbeatd/daemon/internal/guard"
	"example.org/classicha.git/heartbeatd/daemon/internal/hostwatch"
	"example.org/classicha.git/heartbeatd/daemon/internal/identity"
	"example.org/classicha.git/heartbeatd/daemon/internal/launch"
	"example.org/classicha.git/heartbeatd/daemon/internal/links"
	"example.org/classicha.git/heartbeatd/daemon/internal/loop"
	"example.org/classicha.git/heartbeatd/daemon/internal/mirrors"
	"example.org/classicha.git/heartbeatd/daemon/internal/monitors"
	"example.org/classicha.git/heartbeatd/daemon/internal/packetloss"
	"example.org/classicha.git/heartbeatd/daemon/internal/proofs"
	"example.org/classicha.git/heartbeatd/daemon/internal/resources"
	"example.org/classicha.git/heartbeatd/daemon/internal/statefile"
	"example.org/classicha.git/heartbeatd/daemon/internal/statusport"
	"example.org/classicha.git/heartbeatd/daemon/internal/statusview"
	"example.org/classicha.git/heartbeatd/daemon/internal/tiebreaker"
	"example.org/classicha.git/heartbeatd/daemon/respawn"
	"example.org/classicha.git/heartbeatd/network/media"
	"example.org/classicha.git/heartbeatd/network/netaddr"
	"example.org/classicha.git/heartbeatd/node/drbd"
	"example.org/classicha.git/heartbeatd/node/resource"
	"example.org/classicha.git/heartbeatd/node/resource/addrscript"
	"example.org/classicha.git/heartbeatd/node/sysenv"
	"example.org/classicha.git/heartbeatd/service/backup/job"
	"example.org/classicha.git/internal/emergency"
	"example.org/classicha.git/internal/hlog"
	"example.org/classicha.git/internal/proc"
	"example.org/classicha.git/internal/sdnotify"
)

// This file makes the components, and gives each its dependencies.

// newDaemon starts nothing. The core does not exist yet, so components reach it through closures.
func newDaemon(p Paths, o options, l loaded, log *hlog.Logger) *Daemon {
	d := &Daemon{paths: p, opt: o, conf: l.Config, log: log, secrets: l.Secrets(), groups: scriptGroups(l.Config), names: groupNames(l.Config), loop: loop.New()}
	d.inUse.source.Store(l.source)
	d.inUse.files.Loaded(l.stamps)
	mirrorConf := func() config.Mirrors { return sysenv.Mirrors(p.Conf) }
	d.inUse.mirrors = sync.OnceValue(mirrorConf)

	limited := hlog.NewLimiter(log, repeatErrorsEvery)
	d.files = statefile.New(d.loop, log, limited)
	d.launcher = launch.New(limited)
	d.status = statusview.New(func(a cluster.Alert) { d.alerts.Tell(a.Named(d.names)) }, func(ev cluster.Event) {
		if d.ending == nil {
			d.step(ev)
		}
	})
	d.self = identity.New(identity.Deps{
		Conf: d.conf, UUIDFile: p.uuid(), GenerationFile: p.generation(), PeersFile: p.peers(),
		InPlace: o.restart, Previous: o.handover.incarnation(), Files: d.files, Log: log,
	})
	d.links = links.New(links.Deps{
		Conf: d.conf, InPlace: o.restart, Loop: d.loop, Log: log, Loss: new(packetloss.Meter), NewMedium: media.New, ReportKeys: d.inUse.keys.Load, View: d.status.Load,
		Encrypts: func() bool { return d.node.Encrypts() },
	})
	d.tiebreaker = tiebreaker.New(tiebreaker.Deps{
		Conf: d.conf, StateDir: p.State, VoteFile: p.mind(), SettingsFile: p.lines(), ConfirmedFile: p.confirmed(),
		InPlace: o.restart, Loop: d.loop, Files: d.files, Log: log, Loss: d.links.Loss,
	})
	d.watchdog = guard.NewWatchdog(guard.Deps{
		Conf: d.conf, StateDir: p.State, RunDir: p.Run, Loop: d.loop, Files: d.files, Log: log, Quorum: d.tiebreaker.Settings, Changed: d.status.Invalidate,
		CoreView: func() cluster.View { return d.node.View() },
		Busy:     func() bool { return d.resources.Busy() },
	})
	d.restarts = guard.NewAutoRestart(sdnotify.FromEnv(), p.restartMarker(), d.conf.HA.Deadtime, func() bool { return d.watchdog.Device().Armed() })
	d.mirrors = mirrors.New(d.loop.Context(), drbd.Options{
		Node: d.conf.HA.Node, Groups: d.groups, Backups: d.conf.Backups, Conf: mirrorConf, Post: d.loop.Post, DisksChanged: func() { d.loop.Call(d.status.Invalidate) },
	})
	d.backups = backups.New(backups.Deps{
		Conf: d.conf, StateDir: p.State, Loop: d.loop, Files: d.files, Log: log, Secrets: d.secrets,
		Record: func(line string) { d.record.Note("heartbeat", line) },
		View:   d.status.Load, ReadMirrors: d.viewAfterRefresh, RestartsInPlace: d.restartsInPlace,
		Host: func() job.Host {
			return job.Host{Env: childEnv(d.conf, p), Start: d.launcher.Program, Clean: d.cleanOutput}
		},
	})
	d.proofs = proofs.New(proofs.Deps{
		Conf: d.conf, Loop: d.loop, Log: log, Files: d.files, Step: d.step, Changed: d.status.Invalidate, Ending: func() bool { return d.ending != nil },
		ConfDir: p.Conf, StateDir: p.State, RunDir: p.Run, VerbNoted: d.status.VerbNoted, StartScript: d.launcher.Script,
	})
	d.announcements = announcements.New(announcements.Deps{
		Conf: d.conf, Groups: d.groups, RunDir: p.Run, Loop: d.loop, Log: log, Exec: d.launcher.Program, Clean: d.cleanOutput, Step: d.step, LogEvent: d.logCore,
		Serving: func(group int) cluster.Serving { return d.node.Serving(group) },
	})
	d.port = statusport.New(statusport.Deps{
		Conf: d.conf, Groups: d.groups, StandInSocket: p.standIn(), Loop: d.loop, Log: log, Loss: d.links.Loss, Mirrors: d.inUse.mirrors,
		View: func() cluster.View { return d.askView(d.loop.Context()) }, PathChanged: func() { d.resources.Addresses.Again(nil) },
	}, o.handover.checkers())

	d.registerOwnCleanup()
	policy, err := emergency.Choose(extOf(l.Config).Emergency)
	if err != nil {
		log.Warnf("%v", err)
	}
	d.emergency = &emergency.Actor{Policy: policy, Log: log, Flush: func() {
		d.restarts.Forbid()
		log.Flush(hlogFlush)
	}}
	return d
}

// startScripts makes what runs scripts, clients and announcements.
func (d *Daemon) startScripts() error {
	env, ext := append(childEnv(d.conf, d.paths), "HA_NOARCHBIN="+d.commandsDir()), extOf(d.conf)
	o := resource.Options{
		HaDir: d.paths.Conf, Node: d.conf.HA.Node, Env: slices.Concat(env, d.conf.DirSyncEnv()), FrozenDir: d.paths.frozen(),
		Log: d.logScript, Debug: d.secrets.Writer(scriptOutput(d.conf.HA.Log.DebugFile)),
		StartTimeout: ext.StartTimeout, StopTimeout: ext.StopTimeout, FenceTimeout: ext.StonithTime,
		Emergency: d.emergency.Act, Start: d.launcher.Script, BeforeRelease: d.links.CloseConnections,
		Hung:          func(calls []resource.HungCall) { d.loop.Post(resources.HungCalls(d.conf.HA.Node, calls)) },
		KillJobsAfter: func(r resource.Resource) time.Duration { return d.monitors.KillJobsAfter(r) },
		KillAfter:     func(r resource.Resource) time.Duration { return d.monitors.KillAfter(r) },
	}
	if n, err := strconv.Atoi(proc.Getenv(env, "HA_STOPRETRYMAX")); err == nil {
		if o.StopRetryMax = n; n == 0 {
			o.StopRetryMax = -1 // for ever, as anything below 1
		}
	}
	ao := netaddr.Options{Refresh: ext.ARPRepeat, Log: d.log.Log}
	ao.Refresh = cmp.Or(ao.Refresh, -1)
	announcer := netaddr.NewAnnouncer(ao)
	d.onExit(exitServices, "announcer", announcer.Close)
	agent := &addrscript.Agent{Announcer: announcer, Log: func(script, instance, text string) {
		d.log.Script(hlog.ScriptTag(script, instance, os.Getpid()), text)
	}}
	d.onExit(exitServices, "address scripts", agent.Close)
	o.Addresses = agent
	runner, err := resource.New(o)
	if err != nil {
		return err
	}
	d.onExit(exitRunner, "script runner", func() { _ = runner.Close() })
	if h := d.opt.handover; h != nil {
		runner.Adopt(h.Abandoned...)
	}
	d.startAlerts(env)
	if !d.opt.noManage {
		if hasRoutes := d.announcements.Start(env); hasRoutes {
			d.onExit(exitServices, "announced routes", func() {
				if d.ending != nil { // After a failed start, it is unknown which groups run.
					d.announcements.Withdraw()
				}
			})
		}
	}
	d.connectRunner(runner, announcer, env)
	d.onExit(exitBegin, "respawn clients", d.clients.Stop)
	return nil
}

// connectRunner makes the components that run scripts or clients.
func (d *Daemon) connectRunner(runner *resource.Runner, announcer *netaddr.Announcer, env []string) {
	p := d.paths
	currentEnv := func() []string { return childEnv(d.conf, p) }
	d.fencing = fencing.New(fencing.Deps{Conf: d.conf, StateDir: p.State, Runner: runner, Loop: d.loop, Log: d.log, View: d.status.Load, Step: d.step})
	d.drills = drills.New(drills.Deps{
		Conf: d.conf, StateDir: p.State, RunDir: p.Run, Runner: runner, Loop: d.loop, Log: d.log, Secrets: d.secrets,
		Env: currentEnv, Exec: d.launcher.Program, Clean: d.cleanOutput, View: d.status.Load,
	})
	d.monitors = monitors.New(monitors.Deps{
		Conf: d.conf, ConfDir: p.Conf, Groups: d.groups, Runner: runner, Mirrors: d.mirrors.Watch, Loop: d.loop, Log: d.log,
		Exec: d.launcher.Script, Status: d.drills.Status, View: d.status.Load,
	})
	d.resources = resources.New(resources.Deps{
		Conf: d.conf, Groups: d.groups, Names: d.names, LedgerFile: p.running(), FrozenDir: p.frozen(),
		Runner: runner, Announcer: announcer, Addresses: d.newAddressWatch(runner), Mirrors: d.mirrors.Watch,
		Loop: d.loop, Files: d.files, Log: d.log, LogScript: d.logScript, View: d.status.Load, MakeWay: d.makeWay,
	})
	d.clients = clients.New(clients.Deps{
		Conf: d.conf, API: newClients(d), Loop: d.loop, Log: d.log,
		DopdSocket: p.outdater(), Env: currentEnv, Exec: d.launcher.Script, FreshView: d.freshView, Evidence: d.mirrorEvidence,
		Respawn: respawn.Options{
			Log: d.log, ChildLog: func(pid int) respawn.Logger { return d.log.As("heartbeat", pid) },
			Env: env, Start: d.launcher.Program, Emergency: d.emergency.Act,
		},
	})
}

// makeWay ends the drills and waits for the canceled checks, which must not run beside a job.
func (d *Daemon) makeWay(a cluster.Run) (wait func()) {
	awaitChecks := d.monitors.BeginJob(a)
	awaitFeed := d.watchdog.Device().EndDrill()
	return func() {
		awaitFeed()
		d.drills.Abort()
		awaitChecks()
	}
}

func (d *Daemon) newHostWatcher() *hostwatch.Watcher {
	return &hostwatch.Watcher{
		Conf: d.conf, ConfDir: d.paths.Conf, StateDir: d.paths.State, RunDir: d.paths.Run, Runner: d.resources.Runner, Loop: d.loop,
		Exec: d.launcher.Program, Keys: d.inUse.keys.Load, View: d.status.Load, NoteVerb: d.status.NoteVerb, FilesChanged: d.drills.FilesChanged,
	}
}

func (d *Daemon) newAddressWatch(runner *resource.Runner) *addresses.Watch {
	o := addresses.Options{
		Node: d.conf.HA.Node, Groups: d.groups, Announcements: d.conf.Announcements, RunsEverywhere: d.conf.RunsEverywhere, Unmanaged: d.opt.noManage,
		AtNode: d.conf.AtNode, OwnAddress: d.port.ClientAddress, Runner: runner, SetLocal: d.links.SetLocal, Post: d.loop.Post, Spawn: d.loop.Go, Warnf: d.log.Warnf,
		Serves: func(g int) bool {
			v := d.status.Load()
			return v != nil && !v.Maintenance && v.Groups[g].Owner == v.Node && v.Groups[g].State == model.GroupRunning.String()
		},
		Mirrors: func() config.Mirrors { return sysenv.Mirrors(d.paths.Conf) },
	}
	for _, way := range ways(d.conf.HA) {
		if way.Kind != "serial" && !slices.Contains(o.Links, way.Link) {
			o.Links = append(o.Links, way.Link)
		}
	}
	return addresses.New(d.loop.Context(), o)
}
