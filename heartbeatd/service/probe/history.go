package probe

import (
	"context"
	"sync"
	"sync/atomic"

	"example.org/classicha.git/heartbeatd/node/resource"
)

// history is what the checks of one monitor remember. Only the holder of the monitor's Turn uses it, except for obstacle, recovery and restarts.
type history struct {
	// obstacle is a string that names what the current check waits for, if that is not the service.
	// If the check's time runs out then, the health of the service is unknown.
	obstacle atomic.Value
	// noise is what the check printed when it last succeeded, so it does not explain a failure.
	noise noise
	// service is the process that the PID file named when it was last accepted.
	service identity

	recoveryMu sync.Mutex
	recovery   resource.RecoveryWatch
	restarts   restartWatch
}

func (p *Prober) history(t Turn) *history {
	h, _ := p.histories.LoadOrStore(t, &history{})
	return h.(*history)
}

// waitFor records that the check waits for an obstacle, or no longer does. A wait that the end of ctx has cut off
// stays recorded.
func (h *history) waitFor(ctx context.Context, waits bool, obstacle string) {
	switch {
	case ctx.Err() != nil:
	case waits:
		h.obstacle.Store(obstacle)
	default:
		h.obstacle.Store("")
	}
}
