package daemon

import (
	"encoding/json"
	"fmt"
	"path/filepath"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/daemon/state"
	"example.org/classicha.git/internal/durable"
	"example.org/classicha.git/internal/hlog"
)

// copiesFile is the content of hb_copies.
type copiesFile struct {
	Version int                 `json:"version"`
	Copies  cluster.CopyRecords `json:"copies"`
}

const copiesVersion = 1

func (p Paths) copies() durable.File { return state.JSONFile(filepath.Join(p.State, "hb_copies")) }

// recallCopies reads hb_copies. Without track_copies it removes the file, which would be wrong when that is set again.
func (d *Daemon) recallCopies() cluster.CopyRecords {
	if !extOf(d.conf).TrackCopies {
		d.discard(d.paths.copies())
		return nil
	}
	if f := recall[copiesFile](d, d.paths.copies().Path); f.Version == copiesVersion {
		return f.Copies
	}
	return nil
}

func (d *Daemon) storeCopies(records cluster.CopyRecords) {
	text, _ := json.Marshal(copiesFile{copiesVersion, records}) // The records have no type that JSON cannot encode.
	d.store(d.paths.copies(), append(text, '\n'), hlog.Error, func(ok bool) cluster.Event { return cluster.CopiesStored{OK: ok} })
}

func (p Paths) counter() durable.File { return state.SmallFile(filepath.Join(p.State, "hb_counter")) }

func (d *Daemon) storeCounter(value uint64) {
	d.store(d.paths.counter(), fmt.Appendf(nil, "%d\n", value), hlog.Warn, func(ok bool) cluster.Event { return cluster.CounterStored{OK: ok} })
}
