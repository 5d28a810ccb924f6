package alert

import (
	"slices"
	"testing"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/config"
)

func TestStandardNamesOfEvents(t *testing.T) {
	for event, want := range map[model.AlertEvent]string{model.AlertResetDone: "fence_succeeded", model.AlertNodeDead: "node_dead"} {
		env := environ(config.AlertLine{}, "a", told{Alert: cluster.Alert{Event: event}})
		if !slices.Contains(env, "HA_alert_type="+want) || !slices.Contains(env, "HA_alert_event="+string(event)) {
			t.Errorf("%s has the variables %q", event, env)
		}
	}
}
