package run

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/admin/host"
	"example.org/classicha.git/heartbeatd/status/stopnote"
)

// A verb that is killed cannot say so, and the cluster may be OK without its last steps. Each verb therefore leaves a
// note on all nodes while it works. Writing the note may fail: a full disk must not prevent a switchover.

const (
	noteName  = stopnote.VerbRecord
	noteLimit = 5 * time.Second
)

type note struct {
	Title, Node string
	Began       time.Time
	Command     string `json:",omitempty"` // The notes of 0.2.0 lack it.
}

func (n note) String() string {
	return fmt.Sprintf("%q was interrupted; it began on %s at %s", n.Title, n.Node, n.Began.Local().Format("2006-01-02 15:04"))
}

// localNote gives up soon, because the disk may hang.
func localNote(ctx context.Context, here host.Local) (n note) {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	var p progress
	if text, err := here.ReadText(ctx, progressFile(noteName)); err == nil && json.Unmarshal([]byte(text), &p) == nil {
		_ = json.Unmarshal(p.Value, &n)
	}
	return n
}

// Interruption is a verb that has neither ended nor is still running.
type Interruption struct {
	Text          string // It is empty if there is no such verb.
	Node, Command string // Command repeats the verb. It may be unknown.
	Unreachable   bool   // ssh cannot reach Node.
}

// Interrupted returns the interrupted verb. Only root can find one.
func Interrupted(ctx context.Context, network host.Network, dir string) (i Interruption) {
	ctx, cancel := context.WithTimeout(ctx, noteLimit)
	defer cancel()
	n := localNote(ctx, network.Local())
	if n.Title == "" {
		return i
	}
	s, _ := Open(ctx, network, dir, Options{Out: io.Discard})
	ctx, cancel = context.WithTimeout(context.WithoutCancel(ctx), noteLimit) // A dead peer may have used up the time.
	defer cancel()
	running, unknown := s.On(n.Node).LockHolder(ctx, 0)
	if running != "" {
		return i
	}
	if current, err := s.Recall(ctx, noteName, &n); err == nil && !current { // This node was away when the verb ended.
		return i
	}
	i = Interruption{n.String(), n.Node, n.Command, unknown != nil}
	if unknown != nil {
		i.Text = fmt.Sprintf("%q has not finished; it may still be running on %s, which ssh cannot reach", n.Title, n.Node)
	}
	return i
}

// IsRepetition reports whether the last verb had the same title and was interrupted. Call it before the first step.
func (s *Session) IsRepetition(ctx context.Context) bool {
	var n note
	found, _ := s.Recall(ctx, noteName, &n)
	return found && n.Title == s.Title
}

func (s *Session) writeNote(ctx context.Context, value any) {
	ctx, cancel := context.WithTimeout(ctx, noteLimit)
	defer cancel()
	_ = s.Remember(ctx, noteName, value)
}

// begin replaces the note of an earlier verb, after showing it once more.
func (s *Session) begin(ctx context.Context) {
	s.mentionNote(ctx)
	s.writeNote(ctx, note{s.Title, s.Local, time.Now(), s.Command})
}

func (s *Session) mentionNote(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, noteLimit)
	defer cancel()
	var n note
	if found, _ := s.Recall(ctx, noteName, &n); found && n.Title != s.Title {
		s.Printf("Note: %s. Repeat it if you still need it; the status will not remind you again.", n)
	}
}

// HalfDone marks the error of a verb that has left work which only its repetition completes.
func HalfDone(err error) error { return halfDoneError{err} }

type halfDoneError struct{ error }

func (e halfDoneError) Unwrap() error { return e.error }

// mustBeRepeated also covers every verb that has failed because it lost a node.
func (s *Session) mustBeRepeated(ctx context.Context, result error) bool {
	return errors.As(result, new(halfDoneError)) || errors.Is(result, host.ErrCut) || result != nil && slices.ContainsFunc(s.Reached()[1:], func(node string) bool {
		return s.On(node).Ping(ctx) != nil
	})
}

// End removes the note, unless the verb must be repeated or has refused to begin.
func (s *Session) End(ctx context.Context, result error) {
	if s.steps == 0 && (result != nil || s.release == nil) || s.mustBeRepeated(ctx, result) {
		return
	}
	s.mentionNote(ctx)
	s.writeNote(ctx, nil)
}
