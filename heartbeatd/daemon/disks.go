package daemon

import (
	"path/filepath"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/problem"
	"example.org/classicha.git/heartbeatd/daemon/internal/resources"
	"example.org/classicha.git/heartbeatd/fencing/fencer"
	"example.org/classicha.git/heartbeatd/node/state"
	"example.org/classicha.git/internal/writer"
)

// repeatErrorsEvery is how often an error that persists is logged again.
const repeatErrorsEvery = 10 * time.Minute

// watchDirectories reports a state or run directory that cannot be written, before a failover needs it.
func (d *Daemon) watchDirectories() {
	for _, dir := range []string{d.paths.State, d.paths.Run} {
		d.loop.Go(func() {
			writer.Watch(d.loop.Context(), dir, func(err error) { d.directoryTried(dir, err) })
		})
	}
}

// reopenEndpoints opens what a restart in place had to do without because of a sick file system. It runs on the loop.
func (d *Daemon) reopenEndpoints() {
	if d.fifo == nil {
		_ = d.tolerate(d.openFIFO())
	}
	if d.control == nil {
		_ = d.tolerate(d.listenControl(state.ClusterIDs()))
	}
}

func (d *Daemon) directoryTried(dir string, err error) {
	report := cluster.HostTroubles{Source: "directory " + dir}
	if err == nil {
		d.log.Infof("%s is writable again", dir)
		d.reserveState()
		d.loop.Call(d.reopenEndpoints)
	} else {
		cause, remedy := state.Unwritable(err)
		text := d.conf.HA.Node + " cannot write to " + dir + ": " + cause + "; " + remedy
		d.log.Warnf("%s", text)
		report.List = []problem.Trouble{{Kind: "state_unwritable", Subject: dir, Text: text}}
	}
	d.loop.Post(report)
}

// reserveState preallocates the state files, so that they can be written when the disk has filled up.
func (d *Daemon) reserveState() {
	p := d.paths
	writer.Reserve(
		state.SmallFile(p.mind()), state.SmallFile(p.lines()), state.SmallFile(p.peers()), p.counter(),
		state.JSONFile(p.left()), state.JSONFile(p.promises()), state.JSONFile(p.maintenance()),
		state.JSONFile(filepath.Join(p.State, fencer.FileName)), resources.SizedLedger(p.running(), len(d.groups)),
	)
}
