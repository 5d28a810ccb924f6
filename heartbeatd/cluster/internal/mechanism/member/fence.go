package member

import (
	"time"

	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/fencing"
)

// Fence returns the pending fence operation, or nil.
func (m *Member) Fence() *fencing.Operation { return m.fence }

// RequestFence returns the pending fence operation, and creates it if there is none.
func (m *Member) RequestFence(now time.Time) *fencing.Operation {
	if m.fence == nil {
		m.fence = &fencing.Operation{Since: now}
	}
	return m.fence
}

// fenceRule is the effect of an event on a pending fence operation.
type fenceRule uint8

const (
	keepFence fenceRule = iota
	cancelFence
	cancelWaitingFence // The operation is kept while its agent runs.
)

func (r fenceRule) cancels(f *fencing.Operation) bool {
	return r == cancelFence || (r == cancelWaitingFence && f.Waits())
}
