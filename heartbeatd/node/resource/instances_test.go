package resource

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestSystemdLearnsOfCopiedInstances(t *testing.T) {
	for name, c := range map[string]struct {
		startConf, wants string
		reloads          int
	}{
		"known":   {"auto # comment\n", "postgresql@15-reports.service", 0},
		"manual":  {"# auto\nmanual\n", "", 0},
		"new":     {"auto\n", "", 1},
		"dropped": {"auto\n", "postgresql@15-reports.service postgresql@15-old.service", 1},
	} {
		for occasion, act := range map[string]func(*Runner){
			"start":   func(r *Runner) { r.Start(t.Context(), ParseWord("postgresql")) },
			"standby": func(r *Runner) { r.Obstacle(t.Context(), group("node1", "postgresql"), 0) },
		} {
			e := withSystemd(t, Options{})
			e.r.root = e.dir
			for _, file := range []string{"usr/lib/postgresql/15/bin/postgres", "etc/postgresql/15/reports/postgresql.conf", "etc/postgresql/15/reports/start.conf"} {
				if err := os.MkdirAll(filepath.Join(e.dir, filepath.Dir(file)), 0o755); err != nil {
					t.Fatal(err)
				}
				e.write(file, c.startConf)
			}
			e.file("postgresql.service")
			e.unit("postgresql.service", "LoadState=loaded\nActiveState=inactive\nWants="+c.wants+"\n")
			act(e.r)
			act(e.r)
			if calls := e.calls(); strings.Count(calls, "daemon-reload") != c.reloads || c.reloads > 0 && !strings.HasPrefix(calls, "daemon-reload") {
				t.Errorf("%s, %s: got the calls %q, want %d reloads first", name, occasion, calls, c.reloads)
			}
		}
	}
}
