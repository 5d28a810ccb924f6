package drill

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os/exec"
	"path"
	"regexp"
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/catalog"
	"example.org/classicha.git/heartbeatd/catalog/services"
	"example.org/classicha.git/heartbeatd/cluster/monitor"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/node/resource"
	"example.org/classicha.git/heartbeatd/node/startlog"
	"example.org/classicha.git/heartbeatd/service/drillstate"
	"example.org/classicha.git/heartbeatd/service/probe"
	"example.org/classicha.git/heartbeatd/tools/sandbox"
	"example.org/classicha.git/internal/pace"
	"example.org/classicha.git/internal/wording"
)

const (
	// checkPause precedes the checks, so that a service which exits right after its start does not pass.
	checkPause = time.Second
	// restartPause replaces it for a unit without ports, which looks active for as long as systemd restarts it.
	restartPause = 5 * time.Second
	// outputLines is how much of a script's output, and of the journal, is shown after a failure.
	outputLines = 25
	// shortGrace is the grace time of hb_service and of the status of a unit. Neither reports a recovery as a failure.
	shortGrace = 10 * time.Second
	// A start or a check that fails after this time has probably met a timeout of its own.
	slowStart, slowCheck = 20 * time.Second, 2 * time.Second
)

// agent does in the sandbox what the daemon does in a failover, with the same code.
type agent struct {
	job    Job
	runner *resource.Runner
	prober *probe.Prober
	logs   map[string]startlog.Files // by the word of the resource
}

func runAgent(ctx context.Context) error {
	layers := sandbox.InheritLayers()
	job, err := readJob()
	if err != nil {
		return err
	}
	if job.Sandbox.Cgroup != "" {
		if err := sandbox.AwaitSystemd(ctx); err != nil {
			return err
		}
	}
	runner, err := resource.New(resource.Options{
		HaDir: job.HaDir, Node: job.Node, StartTimeout: job.StartTimeout, Env: append(job.Env, "HA_DRILL=yes", "HA_EMERGENCY=log"),
	})
	if err != nil {
		return err
	}
	began := sandbox.FileTime()
	if a := (agent{job, runner, probe.New(runner, nil), map[string]startlog.Files{}}); a.run(ctx) {
		send(event{Kind: finished, Claims: a.claims(ctx, layers, began)})
	}
	return nil
}

// run stops at the first failure.
func (a agent) run(ctx context.Context) bool {
	n := commandPlace(a.job.Steps)
	storage, ok := a.startAll(ctx, a.job.Steps[:n])
	if !ok || !a.rehearse(ctx) {
		return false
	}
	rest, ok := a.startAll(ctx, a.job.Steps[n:])
	return ok && a.checkAll(ctx, append(storage, rest...))
}

func (a agent) startAll(ctx context.Context, steps []step) (started []step, ok bool) {
	for _, s := range steps {
		if s.Skip != "" {
			send(event{Kind: skipped, Subject: s.Resource.Word, Text: s.Skip})
			continue
		}
		if s.isMirror() {
			continue
		}
		if s.Device != "" && !a.job.Quick && !perform("fsck of "+s.Device, func() event { return checkFilesystem(ctx, s) }) {
			return nil, false
		}
		var e event
		if !perform("start of "+s.Resource.Word, func() event { e = a.advise(s, a.start(ctx, s)); return e }) {
			return nil, false
		}
		if e.Kind == skipped { // What follows may need it.
			send(event{Kind: finished})
			return nil, false
		}
		started = append(started, s)
	}
	return started, true
}

func (a agent) checkAll(ctx context.Context, started []step) bool {
	since, unknown := time.Now(), false // A service that still recovers may not listen yet.
	if len(a.job.OwnerSockets) == 0 && a.job.Sandbox.Cgroup != "" {
		pace.Sleep(ctx, restartPause)
	} else {
		pace.Sleep(ctx, checkPause)
	}
	for _, s := range started {
		what := "monitor of "
		if len(s.Monitors) == 0 {
			what, s.Monitors = "status of ", []config.Monitor{{Rule: monitor.DefaultRule()}}
		}
		for _, m := range s.Monitors {
			subject := what + s.Resource.Word
			if m.Check.Target != "" {
				subject += " (" + m.Check.Target + ")"
			}
			if !perform(subject, func() event {
				e := a.advise(s, a.check(ctx, s.Resource, m, since))
				unknown = unknown || e.Kind == skipped
				return e
			}) {
				return false
			}
		}
	}
	a.noteCollations(ctx, started)
	return a.checkData(ctx, started) && (unknown || a.comparePorts(ctx, since))
}

func perform(subject string, f func() event) bool {
	send(event{Kind: begun, Subject: subject})
	began := time.Now()
	e := f()
	e.Subject, e.Text = cmp.Or(e.Subject, subject), cmp.Or(e.Text, fmt.Sprintf("%.1f s", time.Since(began).Seconds()))
	send(e)
	return e.Kind != failed
}

func checkFilesystem(ctx context.Context, s step) event {
	printed, err := fsck(ctx, s.Device, s.FSType)
	switch {
	case errors.Is(err, exec.ErrNotFound):
		return event{Kind: skipped, Text: err.Error()}
	case err != nil:
		return event{Kind: failed, Fault: drillstate.FileSystem, Text: "the file system has errors (" + err.Error() + ")", Output: resource.Lines(string(printed), outputLines)}
	}
	return event{Kind: succeeded}
}

func (a agent) start(ctx context.Context, s step) event {
	began, r := time.Now(), s.Resource
	a.logs[r.Word] = startlog.Before(startlog.Dir, cmp.Or(s.Spec.StockUnit, s.Spec.Name))
	result := a.runner.Start(ctx, r)
	if result.OK() {
		return event{Kind: succeeded}
	}
	if why := limitOfSandbox(s, result.Output); why != "" {
		return event{Kind: skipped, Text: why}
	}
	e := a.failure(ctx, r, began, result.Output, result.TimedOut || result.Duration > slowStart)
	switch {
	case e.Text != "" && !result.TimedOut:
	case result.Err != nil:
		hint, _ := errors.AsType[startlog.HintError](result.Err)
		e.Text = cmp.Or(hint.Cause, result.Err.Error())
	default:
		e.Text = fmt.Sprintf("exit code %d: %s", result.Exit, resource.Cause(result.Output))
	}
	return e
}

// failure quotes the logs, which are discarded with the sandbox. Its Text is the line that explains the failure, or empty.
func (a agent) failure(ctx context.Context, r resource.Resource, since time.Time, printed string, slow bool) event {
	journal, own := a.journal(ctx, since), a.logs[r.Word].Added()
	e := event{Kind: failed, Fault: drillstate.Service, Text: startlog.Cause(journal + "\n" + own)}
	for _, text := range []string{printed, journal, own} {
		e.Output = append(e.Output, resource.Lines(text, outputLines)...)
	}
	if slow {
		e.Fault = drillstate.Timeout
	}
	return e
}

var lacksNetwork = regexp.MustCompile(`(?i)unreachable|no route to host|name resolution|(not|to) (resolve|connect)|can't (connect|contact)|` +
	`connection (refused|timed out)|host not found|no such host|unknown host|service not known`)

// advise names the line for a service that cannot work in the sandbox. It is part of the result if the logs suggest that.
func (a agent) advise(s step, e event) event {
	if e.Kind != failed || s.Spec.Kind != catalog.Service {
		return e
	}
	advice := fmt.Sprintf(`(if it needs a network, write "%s skip=%s" in haext.cf)`, a.job.Line, s.Resource.Word)
	if e.Fault == drillstate.Timeout || slices.ContainsFunc(e.Output, lacksNetwork.MatchString) {
		e.Text = wording.Abridge(e.Text, 300) + " " + advice
	} else {
		e.Output = append(e.Output, advice)
	}
	return e
}

// check repeats a monitor until it succeeds, or has failed as often after its grace time as the daemon would allow.
func (a agent) check(ctx context.Context, r resource.Resource, m config.Monitor, started time.Time) event {
	q := probe.Question{Resource: r, Check: m.Check, Timeout: m.Rule.Timeout, Interval: m.Rule.Interval, Codes: m.Rule.Codes, Turn: probe.NewTurn()}
	how, _ := a.runner.Question(ctx, r)
	prompt := path.Base(m.Check.Target) == path.Base(services.Helper) || m.Check.Kind == monitor.Status && how.Unit != ""
	for failures := 0; ; {
		asked := time.Now()
		result := a.prober.Ask(ctx, q)
		result.Process.Close()
		if result.Answer == monitor.Good || result.Answer == monitor.Degraded && m.Check.Expect == "" { // The sandbox has no clients that could make a server busy.
			return event{Kind: succeeded, Text: result.Reason}
		}
		pause, slow := checkPause, result.Answer == monitor.Late || time.Since(asked) > slowCheck
		if time.Since(started) >= m.Rule.Grace {
			failures, pause = failures+1, min(m.Rule.Interval, shortGrace)
		} else if prompt && result.Answer == monitor.Bad && !slow && time.Since(started) >= shortGrace {
			failures++
		}
		if failures < max(m.Rule.Fall, 1) && pace.Sleep(ctx, pause) {
			continue
		}
		if slices.Contains([]monitor.Answer{monitor.Mute, monitor.Stalled, monitor.NotReady}, result.Answer) {
			return event{Kind: skipped, Text: "its health is unknown: " + result.Reason}
		}
		e := a.failure(ctx, r, time.Unix(0, 0), "", slow)
		e.Subject = "check of " + r.Word // The status has no room for the command.
		if e.Text == "" || strings.Contains(result.Reason, strings.TrimSpace(e.Text[strings.LastIndex(e.Text, ":")+1:])) {
			e.Text = result.Reason
		} else {
			e.Text = result.Reason + "; it logged: " + e.Text
		}
		return e
	}
}

// journal returns the last lines that were logged in the sandbox.
func (a agent) journal(ctx context.Context, since time.Time) string {
	if a.job.Sandbox.Cgroup == "" {
		return ""
	}
	ctx, cancel := context.WithTimeout(ctx, 20*time.Second)
	defer cancel()
	_, _ = output(ctx, "journalctl", "--sync")
	text, _ := output(ctx, "journalctl", "--directory=/run/log/journal", "--quiet", "--output=cat", "--lines=200",
		fmt.Sprintf("--since=@%d.%06d", since.Unix(), since.Nanosecond()/1000))
	return text
}
