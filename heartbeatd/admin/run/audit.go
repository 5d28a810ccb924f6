package run

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"sync"
	"time"

	"example.org/classicha.git/heartbeatd/admin/host"
	"example.org/classicha.git/heartbeatd/status/timeline"
	"example.org/classicha.git/heartbeatd/wire/manifest"
)

// This file records on all nodes who runs a verb, for hb timeline. A verb goes on if that fails.

const (
	auditLimit   = 2 * time.Second
	auditedPaths = 20
)

func (s *Session) audit(ctx context.Context, texts ...string) {
	var lines strings.Builder
	for _, text := range texts {
		_ = json.NewEncoder(&lines).Encode(timeline.Entry{Time: time.Now(), Host: s.Local, Entity: "heartbeat", Text: text})
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), auditLimit)
	defer cancel()
	var writers sync.WaitGroup
	for _, node := range s.Reached() {
		h := s.On(node)
		writers.Go(func() { _ = h.AppendRecord(ctx, lines.String()) })
	}
	writers.Wait()
}

// NoteBegun records the operator and the command, once. Perform and Announce call it.
func (s *Session) NoteBegun(ctx context.Context) {
	if !s.audited {
		s.audited = true
		s.audit(ctx, timeline.CommandBegins(host.Operator(), cmp.Or(s.Public, s.Title)))
	}
}

// NoteChanged records the files that the verb has changed.
func (s *Session) NoteChanged(ctx context.Context, paths []string) {
	var texts []string
	for _, name := range paths[:min(len(paths), auditedPaths)] {
		texts = append(texts, timeline.CommandChanged+manifest.Printable(name))
	}
	if len(paths) > auditedPaths {
		texts = append(texts, fmt.Sprintf("%s%d more files", timeline.CommandChanged, len(paths)-auditedPaths))
	}
	if s.audited && len(texts) > 0 {
		s.audit(ctx, texts...)
	}
}

// NoteEnded records the result of a verb that has begun.
func (s *Session) NoteEnded(ctx context.Context, failed bool) {
	switch {
	case !s.audited:
	case failed:
		s.audit(ctx, timeline.CommandFailed)
	default:
		s.audit(ctx, timeline.CommandEnded)
	}
}
