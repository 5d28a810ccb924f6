// Package tiebreaker does the I/O for no_quorum: it runs the client of the witness or bucket, and persists this node's
// vote and the settings in force.
//
// After a reload or a crash, the earlier settings stay in force until the core adopts those of haext.cf. Otherwise two
// nodes could consult different witnesses, and each could get a vote.
package tiebreaker

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/quorum"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/daemon/internal/loop"
	"example.org/classicha.git/heartbeatd/daemon/internal/packetloss"
	"example.org/classicha.git/heartbeatd/daemon/internal/statefile"
	"example.org/classicha.git/heartbeatd/fencing/bucket"
	"example.org/classicha.git/heartbeatd/fencing/witness"
	"example.org/classicha.git/heartbeatd/node/state"
	"example.org/classicha.git/heartbeatd/wire/message"
	"example.org/classicha.git/internal/hlog"
	"example.org/classicha.git/internal/writer"
)

// Deps are the dependencies of a Tiebreaker.
type Deps struct {
	Conf                             *config.Config
	StateDir, VoteFile, SettingsFile string
	ConfirmedFile                    string // It is written in the loop, so it must not be on a disk.
	InPlace                          bool   // This is a restart in place.
	Loop                             *loop.Loop
	Files                            *statefile.Store
	Log                              *hlog.Logger
	Loss                             *packetloss.Meter
}

// Tiebreaker belongs to the main loop, except for RereadBucket and RetestBucket.
type Tiebreaker struct {
	Deps
	settings   config.QuorumLines // in force
	confirmed  *os.File           // It is nil with no_quorum ignore.
	keys       *message.Keys
	generation uint64
	host       string // see identity.HostID

	witness                  *witness.Client // At most one of witness and bucket is set.
	bucket                   *bucket.Client
	stopClient               context.CancelFunc
	witnessAddr, witnessHost string

	unresolved string // the last result of CheckName
}

// New reads no file. LoadSettings and Start follow, in that order.
func New(deps Deps) *Tiebreaker { return &Tiebreaker{Deps: deps} }

// Settings returns the settings in force.
func (t *Tiebreaker) Settings() config.QuorumLines { return t.settings }

// LoadSettings puts the settings of the previous incarnation in force. After a clean stop, those of haext.cf apply.
func (t *Tiebreaker) LoadSettings() { t.settings = t.previousSettings() }

// ForgetSettings records a clean stop.
func (t *Tiebreaker) ForgetSettings() { t.Files.Remove(state.SmallFile(t.SettingsFile)) }

func (t *Tiebreaker) previousSettings() config.QuorumLines {
	b, err := writer.ReadFile(t.SettingsFile)
	if errors.Is(err, fs.ErrNotExist) {
		if t.InPlace {
			return config.QuorumLines{} // no_quorum ignore has no file.
		}
		return t.Conf.Ext.Quorum
	}
	e, found := config.ParseExt(t.SettingsFile, b)
	if err != nil || found.Refused() {
		t.Log.Errorf("%s cannot be read: the no_quorum and witness settings of haext.cf take effect immediately", t.SettingsFile)
		return t.Conf.Ext.Quorum
	}
	return e.Quorum
}

// Rules converts the settings for the core.
func Rules(q *config.QuorumLines) model.Quorum {
	switch {
	case q.Policy == quorum.Ignore:
		return model.Quorum{}
	case q.Witness == "":
		return model.Quorum{Policy: q.Policy, Time: q.Time}
	case q.HasBucket():
		return model.Quorum{Policy: q.Policy, Time: q.Time, Witness: q.WitnessAddr(), Poll: bucket.Poll}
	}
	return model.Quorum{Policy: q.Policy, Time: q.Time, Witness: strings.ToLower(q.WitnessAddr())}
}

// Start adds the settings in force and the persisted vote to the core's configuration, and starts the client.
func (t *Tiebreaker) Start(core *model.Config) error {
	t.generation, t.host, t.keys = core.Generation, core.Host, core.Keys
	if was := Rules(&t.settings); !was.SameLines(core.Quorum) {
		next := core.Quorum
		core.Quorum, core.NextQuorum = was, &next
	} else {
		t.settings = t.Conf.Ext.Quorum
	}
	if core.Quorum.Policy != quorum.Ignore {
		b, err := writer.ReadFile(t.VoteFile)
		switch vote, ok := quorum.ParseMind(string(b)); {
		case errors.Is(err, fs.ErrNotExist):
		case err != nil:
			return err
		case !ok: // Like a new node, this one has no vote.
			t.Log.Errorf("%s cannot be read: this node waits until it is in contact with the peer", t.VoteFile)
		default:
			core.Quorum.Mind = vote
		}
	}
	err := t.apply()
	core.Quorum.Unwritten = t.loadUnwritten()
	return err
}

// Close closes ConfirmedFile. The client ends with the loop.
func (t *Tiebreaker) Close() {
	if t.confirmed != nil {
		_ = t.confirmed.Close()
	}
}

// Adopt carries out cluster.QuorumTaken: it puts the settings of haext.cf in force.
func (t *Tiebreaker) Adopt() {
	t.settings = t.Conf.Ext.Quorum
	if err := t.apply(); err != nil {
		t.Log.Errorf("no_quorum: %v", err)
	}
	t.loadUnwritten()
}

// apply persists the settings in force, and starts the client that they need. Without no_quorum it removes the vote,
// which would be stale when no_quorum is set again.
func (t *Tiebreaker) apply() (err error) {
	q := &t.settings
	rules := Rules(q)
	t.witnessHost = q.WitnessHost()
	if t.stopClient != nil && (t.witnessAddr != rules.Witness || t.bucket != nil) { // The options of a bucket may have changed.
		t.stopClient()
		t.witness, t.bucket, t.stopClient = nil, nil, nil
	}
	if q.Policy == quorum.Ignore {
		if t.confirmed != nil {
			_ = t.confirmed.Close()
			t.confirmed = nil
		}
		t.Files.Remove(state.SmallFile(t.SettingsFile))
		t.Files.Remove(state.SmallFile(t.VoteFile))
		_ = os.Remove(t.ConfirmedFile)
		return nil
	}
	t.Files.Save(state.SmallFile(t.SettingsFile), "the no_quorum settings in force", []byte(q.String()))
	if t.confirmed == nil {
		if t.confirmed, err = os.OpenFile(t.ConfirmedFile, os.O_RDWR|os.O_CREATE, 0o600); err != nil {
			t.Log.Warnf("%v", err) // only a daemon that follows a killed one reads it
		}
	}
	if rules.Witness == "" || t.witness != nil {
		return nil
	}
	if q.HasBucket() {
		var ctx context.Context
		ctx, t.stopClient = context.WithCancel(t.Loop.Context())
		t.startBucket(ctx)
		return nil
	}
	w, err := witness.Dial(q.WitnessAddr(), t.Conf.HA.Cluster, t.Conf.HA.Node, t.generation, t.keys, func(id uint64, a quorum.Answer) {
		t.Loss.Answered(thirdParty)
		t.Loop.Post(cluster.WitnessSaid{ID: id, Holder: a.Holder, Waiting: a.Waiting, Disk: a.Disk, Refused: a.Refused, Duplicate: a.Duplicate, StateCounter: a.StateCounter})
	})
	if err != nil {
		return fmt.Errorf("witness: %w", err)
	}
	w.SetEncrypt(t.Conf.Ext.Encrypt)
	ctx, end := context.WithCancel(t.Loop.Context())
	t.witness, t.witnessAddr, t.stopClient = w, rules.Witness, end
	t.Loop.Go(func() { w.Run(ctx) })
	return nil
}

// SaveVote carries out cluster.KeepMind. The core requests one write at a time.
func (t *Tiebreaker) SaveVote(a cluster.KeepMind) {
	t.Files.SaveAndPost(state.SmallFile(t.VoteFile), []byte(a.Mind.String()+"\n"), hlog.Error, func(ok bool) cluster.Event {
		return cluster.MindKept{ID: a.ID, OK: ok}
	})
}
