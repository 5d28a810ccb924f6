package resource

import (
	"strings"
	"testing"
	"time"
)

const runningJob = "LoadState=loaded\nType=oneshot\nActiveState=activating\nSubState=start\nControlGroup=/mail.service\n"

func withTimer(t *testing.T, state string) *env {
	t.Helper()
	e := withFreezer(t)
	e.unit("jobs.timer", "LoadState=loaded\nTriggers=mail.service\nActiveState="+state+"\n")
	e.unit("mail.service", runningJob)
	e.cgroup("mail.service", e.process("mail"))
	return e
}

func TestJobStopsWithItsTrigger(t *testing.T) {
	for _, state := range []string{"active", "inactive"} {
		e := withTimer(t, state)
		if _, out, _ := e.r.Status(t.Context(), ParseWord("jobs.timer")); strings.Contains(out, PartlyActive) != (state == "inactive") {
			t.Errorf("the status of an %s timer with a running job is %q", state, out)
		}
		res := e.r.Stop(t.Context(), ParseWord("jobs.timer"))
		if !res.OK() || !strings.Contains(read(t, e.dir+"/systemd/mail.service"), "=inactive") {
			t.Errorf("the job of an %s timer has not stopped: %+v", state, res)
		}
	}
}

func TestJobThatRemainsFailsTheStop(t *testing.T) {
	e := withTimer(t, "active")
	e.unit("mail.service.stop", "echo TasksCurrent=1 >>$d/$u; state $u failed")
	if res := e.r.Stop(t.Context(), ParseWord("jobs.timer")); res.OK() {
		t.Error("the stop has succeeded")
	}
}

func TestJobThatRefusesItsStopGetsASignal(t *testing.T) {
	e := withTimer(t, "active")
	e.unit("mail.service.stop", "! grep -q '^kill mail' $CALLS || state $u inactive; exit 4")
	if res := e.r.Stop(t.Context(), ParseWord("jobs.timer")); !res.OK() {
		t.Errorf("%+v", res)
	}
}

func TestJobsOfATriggeredTargetStop(t *testing.T) {
	e := withTimer(t, "active")
	e.unit("jobs.timer", "LoadState=loaded\nTriggers=jobs.target\nActiveState=active\n")
	e.unit("jobs.target", "LoadState=loaded\nActiveState=inactive\nWants=mail.service part.service shared.service\nConsistsOf=part.service\n")
	e.unit("part.service", "LoadState=loaded\nActiveState=active\n")
	e.unit("shared.service", "LoadState=loaded\nActiveState=active\n")
	e.r.Stop(t.Context(), ParseWord("jobs.timer"))
	for name, want := range map[string]string{"mail": "=inactive", "part": "=inactive", "shared": "=active"} {
		if got := read(t, e.dir+"/systemd/"+name+".service"); !strings.Contains(got, want) {
			t.Errorf("%s: %s", name, got)
		}
	}
}

func TestFailedJobIsNoFailureOfItsTrigger(t *testing.T) {
	e := withTimer(t, "active")
	e.unit("mail.service", "LoadState=loaded\nActiveState=failed\n")
	if word, text, err := e.r.AskUnit(t.Context(), "jobs.timer"); word != Runs {
		t.Error(text, err)
	}
}

func TestMissingJobIsAnObstacle(t *testing.T) {
	e := withTimer(t, "inactive")
	e.unit("mail.service", "LoadState=not-found\nActiveState=inactive\n")
	if got := e.r.Obstacle(t.Context(), group("node1", "jobs.timer"), 0); !strings.Contains(got, "mail.service, which is missing") {
		t.Errorf("got %q", got)
	}
}

func TestPauseStopsTheTriggerAndFreezesItsJob(t *testing.T) {
	e := withTimer(t, "active")
	e.unit("mail.service", "LoadState=loaded\nActiveState=inactive\n")
	e.pauseFreezes("jobs.timer")
	e.unit("jobs.timer.stop", "printf '"+runningJob+"' >$d/mail.service; state $u inactive") // It fires at the last moment.
	e.pauseFreezes("jobs.timer", "mail.service")
	e.unit("jobs.timer.stop", "false")
	resume, err := e.r.PauseGroup(t.Context(), group("node1", "jobs.timer"), GroupOptions{})
	if _ = resume(); err == nil {
		t.Error("a timer that can still fire counts as paused")
	}
}

func TestPauseStopsAJobThatCannotBeFrozen(t *testing.T) {
	for _, state := range []string{"ActiveState=activating\nSubState=auto-restart", "ActiveState=active\nSubState=exited"} {
		e := withTimer(t, "active")
		e.unit("mail.service", "LoadState=loaded\nType=oneshot\n"+state+"\n")
		e.pauseFreezes("jobs.timer")
		if got := read(t, e.dir+"/systemd/mail.service"); !strings.Contains(got, "=inactive") {
			t.Errorf("the job is left as %s", got)
		}
	}
}

// What such a job has started may run outside its cgroup until its ExecStop has ended.
func TestPauseDoesNotFreezeTheStopOfAnExitedJob(t *testing.T) {
	e := withTimer(t, "active")
	const job = "LoadState=loaded\nType=oneshot\nControlGroup=/mail.service\n"
	e.unit("mail.service", job+"ActiveState=active\nSubState=exited\n")
	e.unit("mail.service.stop", "printf '"+job+"ActiveState=deactivating\nSubState=stop\n' >$d/$u")
	resume, err := e.r.PauseGroup(t.Context(), group("node1", "jobs.timer"), GroupOptions{})
	if _ = resume(); err == nil {
		t.Error("the group counts as paused while the job is still stopping")
	}
}

func TestJobIsKilledWhenItsGroupMustRecover(t *testing.T) {
	for _, script := range []string{"state $u deactivating", "(exit 4)"} { // The second refuses its stop.
		e := withTimer(t, "active")
		e.r.o.StopTimeout = 10 * time.Second
		e.r.o.KillJobsAfter = func(Resource) time.Duration { return 50 * time.Millisecond }
		e.unit("mail.service.stop", "if grep -q '^kill --signal=KILL mail' $CALLS; then state $u inactive; else "+script+"; fi")
		if res := e.r.GiveGroup(t.Context(), group("node1", "jobs.timer"), GroupOptions{}); !res.OK {
			t.Errorf("%s: %+v", script, res)
		}
	}
}

// A pause has about a second, and each call of systemctl takes tens of milliseconds.
func TestPauseStopsAllTriggersWithOneCall(t *testing.T) {
	e := withFreezer(t)
	var timers []string
	for _, name := range []string{"a", "b", "c"} {
		e.unit(name+".timer", "LoadState=loaded\nActiveState=active\nTriggers="+name+".service\n")
		e.unit(name+".service", "LoadState=loaded\nActiveState=activating\nSubState=auto-restart\n")
		timers = append(timers, name+".timer")
	}
	resume, err := e.r.PauseGroup(t.Context(), group("node1", timers...), GroupOptions{})
	if calls := read(t, e.dir+"/calls"); err != nil || strings.Count(calls, "stop ") != 2 {
		t.Errorf("got %v, and want one stop for the timers and one for the jobs:\n%s", err, calls)
	}
	if err := resume(); err != nil {
		t.Error(err)
	}
}

// systemd forgets a stopped unit, and loads it again for each question.
func TestPauseDoesNotAskAgainAboutStoppedTimers(t *testing.T) {
	e := withTimer(t, "active")
	e.unit("mail.service", "LoadState=loaded\nActiveState=activating\nSubState=auto-restart\n")
	e.unit("mail.service.stop", "true") // All rounds are used up.
	e.file("jobs.timer")
	_, _, _ = e.r.Status(t.Context(), ParseWord("jobs.timer"))
	e.unit("shown", "")
	resume, err := e.r.PauseGroup(t.Context(), group("node1", "jobs.timer"), GroupOptions{})
	shown := read(t, e.dir+"/systemd/shown")
	if _ = resume(); err == nil || strings.Count(shown, "jobs.timer") != 2 {
		t.Errorf("got %v, and want one question before the timer's stop and one after it:\n%s", err, shown)
	}
}

func TestPauseStopsASocketWhoseJobItHasStopped(t *testing.T) {
	e := withFreezer(t)
	const socket = "LoadState=loaded\nTriggers=mail.service\nActiveState=active\n"
	e.unit("jobs.socket", socket+"SubState=running\n")
	e.unit("mail.service", "LoadState=loaded\nActiveState=activating\nSubState=auto-restart\n")
	e.unit("mail.service.stop", "state $u inactive; printf '"+socket+"SubState=listening\n' >$d/jobs.socket")
	resume, err := e.r.PauseGroup(t.Context(), group("node1", "jobs.socket"), GroupOptions{})
	got := read(t, e.dir+"/systemd/jobs.socket")
	if _ = resume(); err != nil || !strings.Contains(got, "=inactive") {
		t.Errorf("got %v, and the socket is left as %s", err, got)
	}
}
