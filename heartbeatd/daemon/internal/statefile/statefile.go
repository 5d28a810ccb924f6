// Package statefile writes the daemon's state files in the background. The main loop must never wait for a disk: a node
// whose disk hangs would stop sending heartbeats.
package statefile

import (
	"context"
	"encoding/json"
	"errors"
	"os"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/daemon/internal/loop"
	"example.org/classicha.git/heartbeatd/node/state"
	"example.org/classicha.git/internal/durable"
	"example.org/classicha.git/internal/hlog"
	"example.org/classicha.git/internal/writer"
)

// Store is safe for concurrent use.
type Store struct {
	loop    *loop.Loop
	log     *hlog.Logger
	limited *hlog.Limiter
}

// New returns a Store that logs failed writes to limited.
func New(l *loop.Loop, log *hlog.Logger, limited *hlog.Limiter) *Store {
	return &Store{l, log, limited}
}

// Save writes a state file in the background. If the disk is sick, the content stays in memory, also across a restart
// in place, and is written when the disk has recovered.
func (s *Store) Save(f durable.File, what string, data []byte) {
	s.logUnsaved(what, writer.Keep(writer.Request{Op: writer.OpWrite, File: f, Data: data}))
}

// SaveJSON is Save for a value that Load reads back.
func (s *Store) SaveJSON(path, what string, value any) {
	b, err := json.Marshal(value)
	if err != nil {
		s.log.Errorf("%s cannot be encoded: %v", what, err)
		return
	}
	s.Save(state.JSONFile(path), what, append(b, '\n'))
}

// SaveWithin is Save with a channel that is closed when the write has ended or limit has passed.
func (s *Store) SaveWithin(limit time.Duration, f durable.File, what string, data []byte) <-chan struct{} {
	result, over := writer.Keep(writer.Request{Op: writer.OpWrite, File: f, Data: data}), make(chan struct{})
	s.loop.Go(func() {
		defer close(over)
		select {
		case err := <-result:
			if err != nil && !errors.Is(err, writer.ErrReplaced) {
				s.limited.Log(f.Path, hlog.Warn, what+" cannot be saved: "+err.Error())
			}
		case <-time.After(limit):
		}
	})
	return over
}

// SaveAndPost writes a state file for the core, and posts the outcome. The daemon's end does not wait for the outcome: during a
// reload, a node that is silent for the writer's timeout would have to stop its groups (no_quorum stop).
func (s *Store) SaveAndPost(f durable.File, data []byte, level hlog.Level, outcome func(ok bool) cluster.Event) {
	s.loop.Go(func() {
		ctx, cancel := context.WithTimeout(s.loop.Context(), writer.Timeout)
		defer cancel()
		err := writer.Do(ctx, writer.Request{Op: writer.OpWrite, File: f, Data: data})
		if s.loop.Context().Err() != nil {
			return
		}
		if err != nil {
			s.limited.Log(f.Path, level, err.Error())
		}
		s.loop.Post(outcome(err == nil))
	})
}

// Remove removes a state file in the background.
func (s *Store) Remove(f durable.File) {
	s.logUnsaved("the removal of "+f.Path, writer.Keep(writer.Request{Op: writer.OpRemove, File: f}))
}

func (s *Store) logUnsaved(what string, result <-chan error) {
	s.loop.Go(func() {
		select {
		case err := <-result:
			if err != nil && !errors.Is(err, writer.ErrReplaced) {
				s.limited.Log(what, hlog.Warn, what+" cannot be saved: "+err.Error())
			}
		case <-s.loop.Done():
		}
	})
}

// Load returns what SaveJSON has written, or the zero value if the file is missing or damaged.
func Load[T any](s *Store, path string) (none T) {
	var value T
	b, err := writer.ReadFile(path)
	if err == nil {
		err = json.Unmarshal(b, &value)
	}
	if err == nil {
		return value
	}
	if !errors.Is(err, os.ErrNotExist) {
		s.log.Warnf("%s is damaged and is ignored: %v", path, err)
	}
	return none
}
