package daemon

import (
	"fmt"
	"os"
	"os/exec"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/quorum"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/node/state"
	"example.org/classicha.git/internal/hlog"
	"example.org/classicha.git/internal/proc"
	"example.org/classicha.git/internal/writer"
)

const (
	ownImage = "/proc/self/exe"
	// reloadFinishLimit bounds the cleanup before a reload. The peers extend the deadtime by only 10 s for it.
	reloadFinishLimit = 5 * time.Second
	// restartFinishLimit bounds the cleanup before other restarts in place, when no group is running here.
	restartFinishLimit = 30 * time.Second
	// tryProgramLimit is how long an upgraded program may take to print its version.
	tryProgramLimit = 5 * time.Second
)

// execAgain cleans up and executes the program again in this process. Resources go on running. Only a reload starts an
// upgraded program and uses changed files; any other restart in place continues with what is running now.
func (d *Daemon) execAgain(args []string, s model.Saved) int {
	program, limit := ownImage, restartFinishLimit
	if d.inUse.reloadAccepted() {
		program = executable()
	}
	if d.inUse.reloadAccepted() || len(s.Groups) > 0 {
		limit = reloadFinishLimit
		if d.tiebreaker.Settings().Policy == quorum.Stop {
			// The peers' stop times run while this node confirms no heartbeat, and their stop begins after about twice this time.
			limit = min(limit, (d.conf.HA.Deadtime+d.tiebreaker.Settings().Time/2)/2)
		}
	}
	d.finishWithin(limit)
	d.self.Advance(s.UsedGeneration)
	held := d.resources.Held(s)
	if !isOwnImage(program) { // an earlier release knows only the file
		if err := state.SaveHeld(d.paths.held(), held); err != nil {
			d.log.Warnf("%v", err)
		}
	}
	d.log.Flush(hlogFlush)
	writer.Abandon(hlogFlush / 10)
	argv := append(slices.Clone(os.Args[:len(os.Args)-len(args)]), d.opt.again(s.Held.String())...)
	var err error
	for _, program := range []string{program, ownImage} {
		err = d.exec(program, argv, held)
		d.log.Log(hlog.Crit, fmt.Sprintf("cannot execute %s again: %v", program, err))
	}
	d.log.Log(hlog.Crit, fmt.Sprintf("heartbeat is exiting, and its resources keep running unmanaged: %v", err))
	return 1
}

// exec returns only if it fails. Without a handover the next incarnation still learns from argv which class it holds.
func (d *Daemon) exec(program string, argv []string, held state.Held) error {
	env, file, err := d.handover(held, isOwnImage(program)).pack()
	if err != nil {
		d.log.Errorf("the state cannot be passed to the next incarnation: %v", err)
	} else {
		defer func() { _ = file.Close() }()
	}
	return unix.Exec(program, argv, env)
}

// handover collects the state for the next incarnation. Another program gets no configuration: an earlier release would
// leak the descriptor, and with it keys and passwords, to every script.
func (d *Daemon) handover(held state.Held, sameProgram bool) *handover {
	h := &handover{PID: os.Getpid(), Generation: d.self.Current().Generation, UUID: d.self.Current().UUID, Held: held, Unsaved: writer.Unsaved(), Outages: d.status.Outages()}
	if d.resources != nil {
		h.Abandoned = d.resources.Runner.Abandoned()
	}
	if d.watchdog != nil {
		h.Watchdogs = d.watchdog.Device().HandedOver()
	}
	h.Alerts, h.Checkers = d.alerts.Unsent(), d.port.Checkers()
	if h.Config = d.inUse.source.Load(); !sameProgram {
		h.Config = &configSource{Hostname: h.Config.Hostname}
	}
	return h
}

// finishWithin is finish with a time limit. The exec ends whatever has not finished by then.
func (d *Daemon) finishWithin(limit time.Duration) {
	finished := make(chan struct{})
	go func() {
		d.finish()
		close(finished)
	}()
	select {
	case <-finished:
	case <-time.After(limit):
		d.log.Warnf("the cleanup has not finished in %v: heartbeat restarts without waiting for it", limit)
		d.clients.Supervisor().Kill()
	}
}

func isOwnImage(program string) bool {
	own, err1 := os.Stat(ownImage)
	other, err2 := os.Stat(program)
	return err1 == nil && err2 == nil && os.SameFile(own, other)
}

// restartable returns why a restart in place would fail or be unsafe now.
func (d *Daemon) restartable() error {
	if !d.conf.HA.GenerationTime && !state.NextGenerationIsSafe(d.paths.generation(), d.self.Current().Generation) {
		return fmt.Errorf("%s cannot be written, and no reserved generation is left; repair the file system first", d.paths.generation())
	}
	program := executable()
	if isOwnImage(program) {
		return nil
	}
	start := func(cmd *exec.Cmd) error {
		cmd.Args[0] = "heartbeat"
		return d.launcher.Program(cmd)
	}
	if err := proc.Run(d.loop.Context(), proc.Command{Path: program, Args: []string{"-V"}, Timeout: tryProgramLimit, Start: start}).Failure(); err != nil {
		return fmt.Errorf("the installed program %s does not run (%w); install it again", program, err)
	}
	return nil
}

// tolerate turns an error of the start into a log line after a restart in place. Groups may be running then, and a daemon
// that ended would leave them to be started a second time by its peer.
func (d *Daemon) tolerate(err error) error {
	if err == nil || !d.opt.restart {
		return err
	}
	d.log.Errorf("%v", err)
	return nil
}

// complete reports whether a configuration with errors still has all the parts that a daemon needs.
func complete(c *config.Config) bool { return c.HA != nil && c.Keys != nil && c.Resources != nil }
