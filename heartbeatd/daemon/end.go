package daemon

import (
	"example.org/classicha.git/internal/writer"
)

// finish ends everything that was started, whatever that is.
func (d *Daemon) finish() {
	if d.ending == nil || d.ending.again == nil { // else the next execution feeds the watchdog
		d.watchdog.Leave()
	}
	if d.respawn != nil {
		d.stopClients()
	}
	if d.ending == nil || d.ending.again == nil {
		d.reserveGenerations(0)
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
			d.log.Errorf("the list of groups that this node holds cannot be saved for the next start: %v", err)
		}
	}
}
