package daemon

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/daemon/state"
	"example.org/classicha.git/heartbeatd/internal/resolve"
	"example.org/classicha.git/heartbeatd/quorum"
	"example.org/classicha.git/heartbeatd/witness"
	"example.org/classicha.git/internal/hlog"
	"example.org/classicha.git/internal/proc"
	"example.org/classicha.git/internal/writer"
)

// This file is the disk and the network for no_quorum.

// startQuorum reads the word of this node, and what the run before this one knew. The lines no_quorum and witness that held
// last go on until the core takes those of haext.cf.
func (d *Daemon) startQuorum(core *cluster.Config) error {
	if was := quorumRules(&d.quorum); !was.SameLines(core.Quorum) {
		next := core.Quorum
		core.Quorum, core.NextQuorum = was, &next
	} else {
		d.quorum = d.conf.Ext.Quorum
	}
	if core.Quorum.Policy != quorum.Ignore {
		b, err := writer.ReadFile(d.paths.mind())
		switch mind, ok := quorum.ParseMind(string(b)); {
		case errors.Is(err, fs.ErrNotExist):
		case err != nil:
			return err
		case !ok: // a new node is out: it waits for the other one
			d.log.Errorf("%s cannot be read: this node waits until it is in contact with the peer", d.paths.mind())
		default:
			core.Quorum.Mind = mind
		}
	}
	d.keys, d.generation = core.Keys, core.Generation
	d.onExit(exitTimers, "quorum confirmation", func() {
		if d.confirmed != nil { // A reload can open or close the file.
			_ = d.confirmed.Close()
		}
	})
	err := d.useQuorum()
	core.Quorum.Unwritten = d.recallUnwritten()
	return err
}

// linesBefore are the lines that held in the run before this one. After a stop of heartbeat those of haext.cf count at once.
func (d *Daemon) linesBefore() config.QuorumLines {
	b, err := writer.ReadFile(d.paths.lines())
	if errors.Is(err, fs.ErrNotExist) {
		if d.opt.restart {
			return config.QuorumLines{} // ignore is not kept
		}
		return d.conf.Ext.Quorum
	}
	e, found := config.ParseExt(d.paths.lines(), b)
	if err != nil || found.Refused() {
		d.log.Errorf("%s cannot be read: the no_quorum and witness settings of haext.cf take effect immediately", d.paths.lines())
		return d.conf.Ext.Quorum
	}
	return e.Quorum
}

// quorumTaken: all nodes hear each other, and the lines of haext.cf hold.
func (d *Daemon) quorumTaken() {
	d.quorum = d.conf.Ext.Quorum
	if err := d.useQuorum(); err != nil {
		d.log.Errorf("no_quorum: %v", err)
	}
	d.recallUnwritten()
	d.logWatchdogWait()
}

// useQuorum keeps the lines that hold, for the next run, and has what they need. Without no_quorum the word of this node is
// forgotten: one of long ago would be wrong.
func (d *Daemon) useQuorum() (err error) {
	q := &d.quorum
	rules := quorumRules(q)
	d.witnessHost = q.WitnessHost()
	if d.endWitness != nil && (d.asks != rules.Witness || d.bucket != nil) { // The options of a bucket may have changed.
		d.endWitness()
		d.witness, d.bucket, d.endWitness = nil, nil, nil
	}
	if q.Policy == quorum.Ignore {
		if d.confirmed != nil {
			d.confirmed.Close()
			d.confirmed = nil
		}
		d.discard(state.SmallFile(d.paths.lines()))
		d.discard(state.SmallFile(d.paths.mind()))
		_ = os.Remove(d.paths.confirmed())
		return nil
	}
	d.persist(state.SmallFile(d.paths.lines()), "the no_quorum settings in force", []byte(q.String()))
	if d.confirmed == nil {
		if d.confirmed, err = os.OpenFile(d.paths.confirmed(), os.O_RDWR|os.O_CREATE, 0o600); err != nil {
			d.log.Warnf("%v", err) // only a daemon that follows a killed one reads it
		}
	}
	if rules.Witness == "" || d.witness != nil {
		return nil
	}
	if q.HasBucket() {
		var ctx context.Context
		ctx, d.endWitness = context.WithCancel(d.ctx)
		d.useBucket(ctx)
		return nil
	}
	w, err := witness.Dial(q.WitnessAddr(), d.conf.HA.Cluster, d.conf.HA.Node, d.generation, d.keys, func(id uint64, a quorum.Answer) {
		d.post(cluster.WitnessSaid{ID: id, Holder: a.Holder, Waiting: a.Waiting, Disk: a.Disk, Refused: a.Refused, Duplicate: a.Duplicate, StateCounter: a.StateCounter})
	})
	if err != nil {
		return fmt.Errorf("witness: %w", err)
	}
	w.SetEncrypt(d.encryptMode())
	ctx, end := context.WithCancel(d.ctx)
	d.witness, d.asks, d.endWitness = w, rules.Witness, end
	d.spawn(func() { w.Run(ctx) })
	return nil
}

// reportWitnessName tells the core when the witness's name ceases or begins to resolve. It runs in the loop.
func (d *Daemon) reportWitnessName() {
	problem, host := "", d.witnessHost
	if d.endWitness != nil {
		problem = resolve.Default.Problem(host)
	}
	switch {
	case problem == "":
	case len(resolve.Default.Known("ip", host)) > 0:
		problem += "; known addresses are used until heartbeat stops"
	default:
		problem += "; no address is known, so it cannot be reached"
	}
	if problem == d.unresolved || d.ending != nil {
		return
	}
	d.unresolved = problem
	report := cluster.HostTroubles{Source: "witness name"}
	if problem != "" {
		text := fmt.Sprintf("%s cannot resolve the witness %s: %s; repair DNS or use /etc/hosts", d.conf.HA.Node, host, problem)
		d.log.Warnf("%s", text)
		report.List = []cluster.Trouble{{Kind: "witness_name_unresolved", Subject: d.quorum.Witness, Text: text}}
	}
	d.step(report)
}

// keepMind writes the word behind the loop's back. The core has one written at a time.
func (d *Daemon) keepMind(a cluster.KeepMind) {
	d.store(state.SmallFile(d.paths.mind()), []byte(a.Mind.String()+"\n"), hlog.Error, func(ok bool) cluster.Event {
		return cluster.MindKept{ID: a.ID, OK: ok}
	})
}

// noteConfirmed keeps in memory (/run) until when the others know this node to be alive. If the daemon is killed, the next one
// must stop the groups in the same time.
func (d *Daemon) noteConfirmed() {
	if d.confirmed == nil {
		return
	}
	if at := d.node.LastConfirmed(); !at.IsZero() {
		var b [8]byte
		binary.LittleEndian.PutUint64(b[:], uint64(proc.Uptime()-time.Since(at)))
		_, _ = d.confirmed.WriteAt(b[:], 0)
	}
}

// lastConfirmed reads that back; zero: nobody knows.
func (d *Daemon) lastConfirmed() time.Time {
	var b [8]byte
	if d.confirmed == nil {
		return time.Time{}
	}
	if _, err := d.confirmed.ReadAt(b[:], 0); err != nil || b == [8]byte{} {
		return time.Time{}
	}
	ago := proc.Uptime() - time.Duration(binary.LittleEndian.Uint64(b[:]))
	if ago < 0 {
		return time.Time{} // of another boot
	}
	return time.Now().Add(-ago)
}
