package resource

import (
	"context"
	"os"
	"strings"
	"testing"
	"time"
)

// running is a group of three whose resources run, and a clean record of calls.
func running(e *env) Group {
	e.t.Helper()
	e.script("LabRsc", labScript)
	for _, name := range []string{"a", "a2", "a3"} {
		e.touch("state." + name)
	}
	return group("node1", "LabRsc::a", "LabRsc::a2", "LabRsc::a3")
}

func (e *env) wantRunning(names string) {
	e.t.Helper()
	var got []string
	for _, name := range []string{"a", "a2", "a3"} {
		if up, _, _ := e.r.Status(context.Background(), ParseWord("LabRsc::"+name)); up {
			got = append(got, name)
		}
	}
	if strings.Join(got, " ") != names {
		e.t.Errorf("running: %v, want %s", got, names)
	}
}

func TestRestartGroup(t *testing.T) {
	e := newEnv(t, quick(Options{}))
	g := running(e)
	res := e.r.RestartGroup(t.Context(), g, 1, GroupOptions{})
	if !res.OK || res.Started != 2 {
		t.Errorf("%+v, want two starts and success", res)
	}
	if got, want := e.calls(), "a3 stop, a2 stop, a2 status, a2 start, a3 status, a3 start"; got != want {
		t.Errorf("calls: %s, want %s", got, want)
	}
	e.wantLog("ResourceManager info: Restarting resources: LabRsc::a2 LabRsc::a3",
		"ResourceManager info: Running /etc/ha.d/resource.d/LabRsc a3 stop",
		"ResourceManager info: Running /etc/ha.d/resource.d/LabRsc a2 stop",
		"ResourceManager info: Running /etc/ha.d/resource.d/LabRsc a2 start",
		"ResourceManager info: Running /etc/ha.d/resource.d/LabRsc a3 start")
	e.wantRunning("a a2 a3")
}

// The group stays here, so a stop that fails takes no machine down, and nothing is started beside
// what may still run.
func TestRestartWithFailedStop(t *testing.T) {
	e := newEnv(t, quick(Options{StopRetryMax: 9}))
	g := running(e)
	e.touch("fail-stop-a2")
	res := e.r.RestartGroup(t.Context(), g, 0, GroupOptions{})
	if res.OK || !res.StopFailed || res.Failed.Word != "LabRsc::a2" || res.Result.Exit != 1 || res.Started != 0 {
		t.Errorf("%+v, want a failed stop of a2", res)
	}
	if len(e.emergency) > 0 {
		t.Errorf("emergency: %v", e.emergency)
	}
	if got, want := e.calls(), "a3 stop, a2 stop, a2 status, a2 stop, a2 status"; got != want {
		t.Errorf("calls: %s, want %s: the service is away meanwhile", got, want)
	}
	e.wantRunning("a a2")
}

// What has ended by itself is restarted at once, also if its script cannot stop it then.
func TestRestartOfWhatHasEnded(t *testing.T) {
	e := newEnv(t, Options{StopRetryWait: time.Hour})
	g := running(e)
	if err := os.Remove(e.dir + "/state.a3"); err != nil {
		t.Fatal(err)
	}
	e.touch("fail-stop-a3")
	if res := e.r.RestartGroup(t.Context(), g, 2, GroupOptions{}); !res.OK || res.Started != 1 {
		t.Errorf("%+v, want one start and success", res)
	}
	e.wantRunning("a a2 a3")
}

// Unlike in a take-over, what runs goes on.
func TestRestartWithFailedStart(t *testing.T) {
	e := newEnv(t, quick(Options{}))
	g := running(e)
	e.touch("fail-start-a2")
	res := e.r.RestartGroup(t.Context(), g, 0, GroupOptions{})
	if res.OK || res.StopFailed || res.GaveUp || res.Failed.Word != "LabRsc::a2" {
		t.Errorf("%+v, want a failed start of a2", res)
	}
	e.wantRunning("a")
}

func TestRestartWhileHeartbeatEnds(t *testing.T) {
	e := newEnv(t, quick(Options{}))
	g := running(e)
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if res := e.r.RestartGroup(ctx, g, 0, GroupOptions{}); res.OK || res.Err == nil {
		t.Errorf("%+v, want the reason", res)
	}
	e.wantRunning("a a2 a3")
}
