package daemon

import (
	"os"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/daemon/internal/guard"
	"example.org/classicha.git/heartbeatd/daemon/internal/statusview"
	"example.org/classicha.git/internal/sdnotify"
)

func TestRestartMarkerExistsOnlyWhileARestartIsSafe(t *testing.T) {
	for name, change := range map[string]func(*Daemon){
		"ending":         func(d *Daemon) { d.ending = &ending{} },
		"cut off":        func(d *Daemon) { d.restarts.SetTimeLeft(time.Second, 0) },
		"paused":         func(d *Daemon) { d.resources.Pause(cluster.PauseGroups{}) },
		"emergency":      func(d *Daemon) { d.restarts.Forbid() },
		"Heartbeat peer": func(d *Daemon) { d.status.Load().Nodes[0].Ours = false },
	} {
		d, dir := newWorker(t).d, t.TempDir()
		d.restarts = guard.NewAutoRestart(sdnotify.Socket(dir+"/none"), dir+"/marker", 5*time.Second, d.watchdog.Device().Armed)
		d.status = published(cluster.View{Node: "a", Nodes: []cluster.NodeView{{Name: "b", Type: "normal", Status: "active", Ours: true}}})
		for _, want := range []bool{true, false} {
			d.updateRestarts()
			if _, err := os.Stat(dir + "/marker"); (err == nil) != want {
				t.Errorf("%s: got %v, want a marker: %v", name, err, want)
			}
			change(d)
		}
	}
}

func published(v cluster.View) *statusview.Publisher {
	p := statusview.New(func(cluster.Alert) {}, func(cluster.Event) {})
	p.Judge(&v)
	p.Publish(time.Now(), &v)
	return p
}
