package daemon

import (
	"errors"
	"fmt"
	"os"
	"slices"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/daemon/state"
	"example.org/classicha.git/internal/hlog"

	"example.org/classicha.git/internal/writer"
	"golang.org/x/sys/unix"
)

// finish ends everything that was started, whatever that is.
func (d *Daemon) finish() {
	if d.ending == nil || d.ending.again == nil { // else the next execution feeds the watchdog
		d.watchdog.Leave()
	}
	if d.respawn != nil {
		d.stopClients()
	}
	d.spawn(d.alerts.Close)
	close(d.done)
	d.stop()
	if d.watcher != nil {
		d.watcher.Close()
	}
	if d.control != nil {
		d.control.Close()
	}
	if d.clients != nil {
		d.clients.Close()
	}
	if d.fifo != nil {
		d.fifo.Close()
	}
	d.wg.Wait()
	d.endChecks()
	if d.announcer != nil {
		d.scripts.Close()
		d.announcer.Close()
	}
	if d.runner != nil {
		d.runner.Close()
	}
	d.record.Close()
	writer.Settle(hlogFlush)
	d.closeMedia()
	if d.stopTimer != nil {
		d.stopTimer.Stop()
	}
	if d.waker != nil {
		d.waker.close()
	}
	if d.confirmed != nil {
		_ = d.confirmed.Close()
	}
	if d.loadFile != nil {
		d.loadFile.Close()
	}
	if d.ending != nil && d.ending.left != nil {
		if err := d.keepMaintenance(d.ending.left.Maintenance, *d.ending.left); err != nil {
			d.log.Errorf("what this node holds cannot be kept for the next start: %v", err)
		}
	}
}

// execAgain executes the program again in this process; resources go on running.
func (d *Daemon) execAgain(args []string, s cluster.Saved) int {
	if err := state.SaveHeld(d.paths.held(), d.heldBy(s)); err != nil {
		d.log.Errorf("%v", err)
	}
	d.log.Flush(hlogFlush)
	writer.Abandon(hlogFlush)
	argv := append(slices.Clone(os.Args[:len(os.Args)-len(args)]), d.opt.again(s.Held.String())...)
	err := unix.Exec(executable(), argv, os.Environ())
	d.log.Log(hlog.Crit, fmt.Sprintf("cannot execute %s again: %v", executable(), err))
	if errors.Is(err, os.ErrNotExist) {
		err = unix.Exec("/proc/self/exe", argv, os.Environ())
	}
	d.log.Log(hlog.Crit, fmt.Sprintf("heartbeat ends, its resources go on running without it: %v", err))
	return 1
}
