package session

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"time"
)

// A verb that is killed cannot say so, and the cluster may be OK without its last steps. Each verb therefore leaves a
// note on all nodes while it works. Writing the note may fail: a full disk must not prevent a switchover.

const (
	noteName  = "running"
	noteLimit = 5 * time.Second
)

type note struct {
	Title, Node string
	Began       time.Time
}

func (n note) String() string {
	return fmt.Sprintf("%q began on %s at %s and has not finished. Unless it is still running, repeat it with the same options.",
		n.Title, n.Node, n.Began.Local().Format("2006-01-02 15:04"))
}

func readNote() (n note) {
	var p progress
	if data, err := os.ReadFile(progressFile(noteName)); err == nil && json.Unmarshal(data, &p) == nil {
		_ = json.Unmarshal(p.Value, &n)
	}
	return n
}

// Unfinished returns a sentence about the verb that has not ended, or "". Only root can find one.
func Unfinished() string {
	found := make(chan note, 1)
	go func() { found <- readNote() }() // The disk may hang.
	select {
	case n := <-found:
		if n.Title != "" {
			return n.String()
		}
	case <-time.After(time.Second):
	}
	return ""
}

func (s *Session) writeNote(ctx context.Context, value any) {
	ctx, cancel := context.WithTimeout(ctx, noteLimit)
	defer cancel()
	_ = s.Remember(ctx, noteName, value)
}

// begin replaces the note of an earlier verb, after showing it once more.
func (s *Session) begin(ctx context.Context) {
	if n := readNote(); n.Title != "" && n.Title != s.Title {
		s.Printf("Note: %s", n)
	}
	s.writeNote(ctx, note{s.Title, s.Local, time.Now()})
}

// End removes the note, unless the verb was interrupted or has refused to begin.
func (s *Session) End(ctx context.Context, result error) {
	if s.steps > 0 || result == nil && s.lock != nil && readNote().Title == s.Title {
		s.writeNote(ctx, nil)
	}
}
