package resource

import (
	"errors"
	"slices"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/catalog/services"
	"example.org/classicha.git/heartbeatd/node/resource/systemd"
)

// The script stands for the server: the kernel names its process after the file.
func TestStartTimeoutCountsFromTheLastProgress(t *testing.T) {
	const writes = "for i in $(seq 15); do echo $i >/dev/null; sleep 0.1; done"
	for name, c := range map[string]struct {
		work, sign string
		timesOut   bool
	}{
		"hb-recovers": {writes, ".", false},
		"hb-hangs":    {"sleep 600; :", ".", true},
		"hb-serves":   {"for n in $(seq 20); do " + writes + "; done", "", true},
	} {
		t.Run(name, func(t *testing.T) {
			e := newEnv(t, quick(Options{StartTimeout: time.Second}))
			e.script(name, c.work)
			row := &services.Service{Process: name, Recovery: services.Recovery{Workers: ".", Sign: c.sign}}
			run := e.r.doScript(t.Context(), target{path: e.dir + "/resource.d/" + name, script: true, database: row}, "start", e.r.o.Env)
			if run.OK() == c.timesOut || run.TimedOut != c.timesOut {
				t.Error(run)
			}
		})
	}
}

func TestStartFailsWhenAllProcessesHaveEnded(t *testing.T) {
	e := withSystemd(t, Options{StartTimeout: 20 * time.Second})
	const unit = "postgresql@0-test.service"
	e.file(unit)
	e.unit(unit, "LoadState=loaded\nType=forking\nActiveState=inactive\n")
	e.write("systemd/"+unit+".start", `printf 'LoadState=loaded\nActiveState=activating\nSubState=start\n' >$d/$u; sleep 30`)
	run := e.r.TakeGroup(t.Context(), group("node1", unit), GroupOptions{}).Result
	if !errors.Is(run.Err, errNoProcess) || run.TimedOut {
		t.Error(run)
	}
}

func TestRunningInstanceDoesNotHideADeadOne(t *testing.T) {
	units := []systemd.Unit{{ID: "main", Type: "forking"}, {ID: "reports", Type: "forking"}, {ID: "umbrella", Type: "oneshot"}}
	if got := withoutProcess(units, func(ids []string) bool { return slices.Contains(ids, "reports") }); !slices.Equal(got, []string{"main"}) {
		t.Errorf("got %v, want only main", got)
	}
}
