package host

import (
	"context"
	"encoding/base64"
	"encoding/json"

	"example.org/classicha.git/heartbeatd/cluster"
)

func (m *machine) WatchdogState(ctx context.Context) (cluster.WatchdogDrill, error) {
	return m.askWatchdog(ctx, "state")
}

func (m *machine) StarveWatchdog(ctx context.Context) (cluster.WatchdogDrill, error) {
	return m.askWatchdog(ctx, "begin")
}

func (m *machine) askWatchdog(ctx context.Context, action string) (state cluster.WatchdogDrill, err error) {
	out, err := m.call(ctx, request{function: "daemon.watchdog_drill", args: []string{action}, changes: action == "begin"})
	err = m.lastJSON(out, err, &state)
	return state, err
}

func (m *machine) NoteWatchdogDrill(ctx context.Context, result cluster.WatchdogDrill) error {
	data, err := json.Marshal(result)
	if err != nil {
		return err
	}
	return m.change(ctx, "daemon.watchdog_drill", "record", base64.RawURLEncoding.EncodeToString(data))
}
