package daemon

import (
	"slices"

	"example.org/classicha.git/internal/writer"
)

// An exitStage is one step of the daemon's cleanup. The stages run in the order of their values. That order is not
// the reverse of the start, so each part names its stage when it registers with onExit.
type exitStage int

const (
	// exitWatchdog comes first because the loop no longer feeds the watchdog, and later stages can take long.
	exitWatchdog exitStage = iota
	// exitBegin starts to stop the respawn clients and to write the last generation, both in the background.
	exitBegin
	// exitAlerts starts to deliver the remaining alerts in the background.
	exitAlerts
	// exitCancel releases the goroutines that wait for the loop. Until then a server could not be closed.
	exitCancel
	// exitEndpoints stops accepting requests and notifications.
	exitEndpoints
	// exitWorkers waits for the goroutines of Loop.Go, which may use everything that later stages close.
	exitWorkers
	// exitServices ends the monitors and the announcements of virtual IPs.
	exitServices
	// exitRunner closes the script runner, which the monitors have used.
	exitRunner
	// exitFiles writes the event record and waits for the state files.
	exitFiles
	// exitMedia closes the links to the peers.
	exitMedia
	// exitTimers releases timers and descriptors. The time limit of a stop thus covers all earlier stages.
	exitTimers
	// exitMaintenance saves the groups that keep running, when no worker can overwrite that list any more.
	exitMaintenance

	exitStages // the number of stages
)

// A closer ends one part of the daemon.
type closer struct {
	part  string
	close func()
}

// onExit registers the function that ends a part. Within a stage, the part that was registered last is closed first,
// as with defer. Only the start and the loop may call onExit.
func (d *Daemon) onExit(stage exitStage, part string, f func()) {
	d.closers[stage] = append(d.closers[stage], closer{part, f})
}

// finish ends every part that was started. It runs once, after the loop has ended or the start has failed.
func (d *Daemon) finish() {
	for _, stage := range d.closers {
		for _, c := range slices.Backward(stage) {
			d.log.Debugf(2, "cleanup: %s", c.part)
			c.close()
		}
	}
}

// registerOwnCleanup registers the steps that every daemon needs, however early its start fails.
func (d *Daemon) registerOwnCleanup() {
	d.onExit(exitCancel, "context", d.loop.Stop)
	d.onExit(exitWorkers, "workers", d.loop.Wait)
	d.onExit(exitFiles, "state files", func() { writer.Settle(hlogFlush) })
	d.onExit(exitMaintenance, "maintenance", d.saveGroupsLeftRunning)
}

// restartsInPlace reports whether the program is executed again after the cleanup.
func (d *Daemon) restartsInPlace() bool { return d.ending != nil && d.ending.again != nil }

// saveGroupsLeftRunning records, after a stop in maintenance mode, which groups the next start will find running.
func (d *Daemon) saveGroupsLeftRunning() {
	if d.ending == nil || d.ending.left == nil {
		return
	}
	if err := d.keepMaintenance(d.ending.left.Maintenance, *d.ending.left); err != nil {
		d.log.Errorf("the list of groups that this node holds cannot be saved for the next start: %v", err)
	}
}
