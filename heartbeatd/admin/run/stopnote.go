package run

import (
	"context"
	"strings"

	"example.org/classicha.git/heartbeatd/status/stopnote"
)

// NoteStop precedes the stop of a service that no group will then run. If the verb ends before ForgetStop, the daemons
// report the service as down. It fills in Verb and Node.
func (s *Session) NoteStop(ctx context.Context, n stopnote.Note) error {
	words := strings.Fields(s.Title)
	n.Verb, n.Node = strings.Join(words[:min(len(words), 2)], " "), s.Local
	return s.Remember(ctx, stopnote.Record, n)
}

// ForgetStop follows the start of that service, by the cluster or without it.
func (s *Session) ForgetStop(ctx context.Context) error { return s.Remember(ctx, stopnote.Record, nil) }

// shareStopNote updates a node that was away when the note was removed. Its daemon reads only the local copy.
func (s *Session) shareStopNote(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, noteLimit)
	defer cancel()
	newest, behind, err := s.readProgress(ctx, stopnote.Record)
	if err == nil && behind {
		_ = s.writeProgress(ctx, stopnote.Record, newest)
	}
}
