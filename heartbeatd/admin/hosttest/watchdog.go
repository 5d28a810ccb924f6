package hosttest

import (
	"context"
	"errors"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
)

// WatchdogTimer is the watchdog of a node's daemon, for a drill.
type WatchdogTimer struct {
	State   cluster.WatchdogDrill // Without a Device, no watchdog is open.
	Fires   time.Duration         // It resets the node this long after the last feed. Zero means never.
	Cancels bool                  // The daemon cancels the drill.
	Records map[string]cluster.WatchdogResult

	unfedSince time.Time
}

func (h *twin) WatchdogState(ctx context.Context) (cluster.WatchdogDrill, error) {
	return get(ctx, h, "WatchdogState", func() (cluster.WatchdogDrill, error) {
		w := h.Timer
		if w.State.Device == "" {
			return w.State, errors.New("no watchdog is open")
		}
		if !w.unfedSince.IsZero() && time.Since(w.unfedSince) > w.State.Limit() {
			w.State.Result = cluster.WatchdogNoReset
		}
		return w.State, nil
	})
}

func (h *twin) StarveWatchdog(ctx context.Context) (cluster.WatchdogDrill, error) {
	return get(ctx, h, "StarveWatchdog", func() (cluster.WatchdogDrill, error) {
		if !h.Timer.Cancels {
			h.Timer.unfedSince = time.Now()
		}
		return h.Timer.State, nil
	})
}

func (h *twin) NoteWatchdogDrill(ctx context.Context, result cluster.WatchdogDrill) error {
	return h.withDaemon(ctx, "NoteWatchdogDrill", func(*Daemon) error {
		h.Timer.Records = map[string]cluster.WatchdogResult{result.Node: result.Result}
		return nil
	})
}

// showWatchdogResets shows a node as dead once after its watchdog has fired, and boots it.
func (w *World) showWatchdogResets(v *cluster.View) {
	for i, node := range v.Nodes {
		n := w.Nodes[node.Name]
		if n == nil || n.Timer.Fires == 0 || n.Timer.unfedSince.IsZero() {
			continue
		}
		if silence := time.Since(n.Timer.unfedSince) - n.Timer.Fires; silence > 0 {
			v.Nodes[i].Status, v.Nodes[i].LastMS = "dead", silence.Milliseconds()
			n.Timer.unfedSince = time.Time{}
			n.Boots++
			w.PowerCycle(n.Name)
		}
	}
}
