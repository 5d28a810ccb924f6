package member

import "time"

// Fence is a fence operation against a peer, from the decision to fence until its success or its cancellation.
// It can take several runs of the fence agent.
type Fence struct {
	Since time.Time // This is when the operation was requested.

	Running    bool      // An agent runs, and its result counts. Otherwise the operation waits for RetryAt.
	ID         uint64    // This identifies the last run of an agent. A slow agent may answer for an earlier death.
	Generation uint64    // That run was started against this incarnation of the peer.
	RetryAt    time.Time // The agent is run again at this time, if it may be.

	Probing bool      // That run only asks the device for its status.
	Reached time.Time // The device answered such a call at this time, and no run has failed since.
	Reason  string    // This is why the operation waits, if that is unusual. It has been logged.

	Failed bool // A run has failed, and the operator has been notified.
	Spared bool // The agent is not run because the peer's drbdd is still connected. That has been logged.
	// TriesLeft limits the runs of an operation that only protects this node from being fenced. It is 0 if a failover
	// depends on the operation, which is then retried without limit.
	TriesLeft int
}

// AgentRuns reports whether an operation is pending and its agent runs. f may be nil.
func (f *Fence) AgentRuns() bool { return f != nil && f.Running }

// Waits reports whether an operation is pending and waits for the next run of its agent. f may be nil.
func (f *Fence) Waits() bool { return f != nil && !f.Running }

// Fence returns the pending fence operation, or nil.
func (m *Member) Fence() *Fence { return m.fence }

// RequestFence returns the pending fence operation, and creates it if there is none.
func (m *Member) RequestFence(now time.Time) *Fence {
	if m.fence == nil {
		m.fence = &Fence{Since: now}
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

func (r fenceRule) cancels(f *Fence) bool {
	return r == cancelFence || (r == cancelWaitingFence && f.Waits())
}
