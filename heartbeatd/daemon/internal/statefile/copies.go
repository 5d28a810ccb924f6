package statefile

import (
	"encoding/json"
	"fmt"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/internal/durable"
	"example.org/classicha.git/internal/hlog"
)

// copiesFile is the content of hb_copies.
type copiesFile struct {
	Version int               `json:"version"`
	Copies  model.CopyRecords `json:"copies"`
}

const copiesVersion = 1

// LoadCopies reads hb_copies. If no records are kept, it removes the file, which would be wrong when they are kept again.
func (s *Store) LoadCopies(file durable.File, tracked bool) model.CopyRecords {
	if !tracked {
		s.Remove(file)
		return nil
	}
	if f := Load[copiesFile](s, file.Path); f.Version == copiesVersion {
		return f.Copies
	}
	return nil
}

// SaveCopies carries out cluster.StoreCopies.
func (s *Store) SaveCopies(file durable.File, records model.CopyRecords) {
	text, _ := json.Marshal(copiesFile{copiesVersion, records}) // The records have no type that JSON cannot encode.
	s.SaveAndPost(file, append(text, '\n'), hlog.Error, func(ok bool) cluster.Event { return cluster.CopiesStored{OK: ok} })
}

// SaveCounter carries out cluster.StoreCounter.
func (s *Store) SaveCounter(file durable.File, value uint64) {
	s.SaveAndPost(file, fmt.Appendf(nil, "%d\n", value), hlog.Warn, func(ok bool) cluster.Event { return cluster.CounterStored{OK: ok} })
}
