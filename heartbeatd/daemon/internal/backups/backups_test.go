package backups

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/daemon/internal/loop"
	"example.org/classicha.git/heartbeatd/daemon/internal/statefile"
	"example.org/classicha.git/heartbeatd/service/backup"
	"example.org/classicha.git/heartbeatd/service/backup/job"
	"example.org/classicha.git/internal/hlog"
	"example.org/classicha.git/internal/writer"
)

// standbyView is the state of node b while node a runs the group.
func standbyView(connection string) cluster.View {
	return cluster.View{
		Node: "b", Nodes: []cluster.NodeView{{Name: "a", Status: "active"}}, Groups: []cluster.GroupView{{Owner: "a", State: "running"}},
		Mirrors: []model.MirrorView{{Name: "r0", Disk: "UpToDate", Connection: connection}},
	}
}

// start returns the Scheduler of node b, whose program cannot be started. A new reading of the mirror shows connection.
func start(t *testing.T, dir, connection string) *Scheduler {
	l, log := loop.New(), hlog.New(hlog.Options{}, hlog.Config{Facility: hlog.NoFacility})
	b := New(Deps{
		Conf: &config.Config{
			HA: &config.HA{Node: "b"}, Resources: &config.Haresources{Groups: []config.Group{{Home: "a", Key: "db"}}},
			Backups: []config.Backup{{Mirror: "r0", BackupLine: config.BackupLine{Every: time.Hour, Timeout: time.Hour}}},
		},
		StateDir: dir, Loop: l, Files: statefile.New(l, log, hlog.NewLimiter(log, time.Hour)), Log: log,
		Host: func() job.Host {
			return job.Host{Start: func(*exec.Cmd) error { return errors.New("no program") }, Clean: strings.TrimSpace}
		},
		View:            func() *cluster.View { return nil }, // Only requests step the Scheduler.
		ReadMirrors:     func(context.Context) (cluster.View, error) { return standbyView(connection), nil },
		Record:          func(string) {},
		RestartsInPlace: func() bool { return false },
	})
	b.Start()
	t.Cleanup(func() { l.Stop(); l.Wait(); writer.Settle(writer.Timeout); log.Close() })
	return b
}

func TestRequests(t *testing.T) {
	for _, c := range []struct{ name, request, connection, want string }{
		{"start", "a/db start", "Connected", "<nil>"},
		{"disconnected since the last poll", "a/db start", "WFConnection", backup.ErrNoNode.Error()},
		{"same key on another node", "b/db start", "Connected", "no backup line"},
		{"no action", "a/db", "Connected", "no backup line"},
		{"nothing to cancel", "a/db cancel", "Connected", "no backup has run on b"},
		{"nothing to follow", "a/db 0", "Connected", "no backup has run on b"},
	} {
		b := start(t, t.TempDir(), c.connection)
		if _, err := b.Handle(t.Context(), standbyView("Connected"), strings.Fields(c.request)); !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("%s: got %v, want %s", c.name, err, c.want)
		}
	}
}

func TestFailureIsReportedAfterARestart(t *testing.T) {
	dir, v := t.TempDir(), standbyView("Connected")
	first := start(t, dir, "Connected")
	if _, err := first.Handle(t.Context(), v, []string{"a/db", "start"}); err != nil {
		t.Fatal(err)
	}
	for end := time.Now().Add(time.Minute); len(first.running) > 0 && time.Now().Before(end); time.Sleep(time.Millisecond) {
		first.step(&v)
	}
	writer.Settle(writer.Timeout)
	second := start(t, dir, "Connected")
	second.step(&v)
	var report cluster.HostTroubles
	for range len(second.Loop.Events()) {
		report, _ = (<-second.Loop.Events()).(cluster.HostTroubles)
	}
	if len(report.List) != 1 || report.List[0].Kind != cluster.KindBackupFailed {
		t.Errorf("got %+v, want the failure of the first incarnation's backup", report)
	}
}
