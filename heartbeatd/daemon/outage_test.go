package daemon

import (
	"bytes"
	"encoding/json"
	"testing"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/daemon/internal/identity"
	"example.org/classicha.git/heartbeatd/daemon/internal/statusport"
	"example.org/classicha.git/heartbeatd/daemon/internal/statusview"
	"example.org/classicha.git/heartbeatd/node/state"
	"example.org/classicha.git/heartbeatd/status/health"
)

func TestOutageStaysCriticalThroughAReload(t *testing.T) {
	view := func(status, group string, stable, shutdown bool) cluster.View {
		return cluster.View{Node: "a", Status: status, Stable: stable, Shutdown: shutdown,
			Nodes: []cluster.NodeView{{Name: "a", Status: status}}, Groups: []cluster.GroupView{{Key: "db", State: group}}}
	}
	for before, want := range map[string]string{"stopped": health.Critical, "failed": health.Critical, "running": health.Warning} {
		old := &Daemon{status: statusview.New(nil, nil), self: identity.New(identity.Deps{}), port: statusport.New(statusport.Deps{Conf: &config.Config{HA: new(config.HA)}}, nil)}
		old.inUse.source.Store(&configSource{})
		for _, v := range []cluster.View{view("active", before, true, false), view("active", before, true, true)} {
			old.status.Judge(&v)
		}
		packed, err := json.Marshal(old.handover(state.Held{}, true))
		if err != nil {
			t.Fatal(err)
		}
		h, err := parseHandover(bytes.NewReader(packed))
		if err != nil {
			t.Fatal(err)
		}
		next := statusview.New(nil, nil)
		next.Resume(h.Outages)
		for i, step := range []struct {
			view cluster.View
			want string
		}{
			{view("up", "stopped", false, false), want},
			{view("active", "stopped", false, false), want},
			{view("active", "starting", false, false), health.Warning},
			{view("active", "running", true, false), health.OK},
			{view("active", "stopped", false, false), health.Busy},
		} {
			if next.Judge(&step.view); step.view.Health.Severity != step.want {
				t.Errorf("%s before the reload, step %d: got %+v, want %s", before, i, step.view.Health, step.want)
			}
		}
	}
}
