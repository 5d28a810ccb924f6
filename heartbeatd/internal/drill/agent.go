package drill

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os/exec"
	"regexp"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/internal/sandbox"
	"example.org/classicha.git/heartbeatd/monitor"
	"example.org/classicha.git/heartbeatd/probe"
	"example.org/classicha.git/heartbeatd/resource"
	"example.org/classicha.git/internal/pace"
)

const (
	// checkPause precedes the checks, so that a service which exits right after its start does not pass.
	checkPause = time.Second
	// outputLines is how much of a script's output, and of the journal, is shown after a failure.
	outputLines = 25
)

// agent does in the sandbox what the daemon does in a failover, with the same code.
type agent struct {
	job    Job
	runner *resource.Runner
	prober *probe.Prober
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
	began := time.Now()
	if a := (agent{job, runner, probe.New(runner, nil)}); a.run(ctx) {
		send(event{Kind: finished, Claims: a.claims(ctx, layers, began)})
	}
	return nil
}

// run stops at the first failure.
func (a agent) run(ctx context.Context) bool {
	var started []step
	for _, s := range a.job.Steps {
		if s.Skip != "" {
			send(event{Kind: skipped, Subject: s.Resource.Word, Text: s.Skip})
			continue
		}
		if s.isMirror() {
			continue
		}
		if s.Device != "" && !perform("fsck of "+s.Device, func() event { return checkFilesystem(ctx, s) }) {
			return false
		}
		if !perform("start of "+s.Resource.Word, func() event { return a.start(ctx, s.Resource) }) {
			return false
		}
		started = append(started, s)
	}
	since := time.Now()
	pace.Sleep(ctx, checkPause)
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
			if !perform(subject, func() event { return a.check(ctx, s.Resource, m, since) }) {
				return false
			}
		}
	}
	return true
}

func perform(subject string, f func() event) bool {
	send(event{Kind: begun, Subject: subject})
	began := time.Now()
	e := f()
	e.Subject, e.Text = subject, cmp.Or(e.Text, fmt.Sprintf("%.1f s", time.Since(began).Seconds()))
	send(e)
	return e.Kind != failed
}

func checkFilesystem(ctx context.Context, s step) event {
	printed, err := fsck(ctx, s.Device, s.FSType)
	switch {
	case errors.Is(err, exec.ErrNotFound):
		return event{Kind: skipped, Text: err.Error()}
	case err != nil:
		return event{Kind: failed, Text: "the file system has errors (" + err.Error() + ")", Output: resource.Lines(string(printed), outputLines)}
	}
	return event{Kind: succeeded}
}

func (a agent) start(ctx context.Context, r resource.Resource) event {
	began := time.Now()
	result := a.runner.Start(ctx, r)
	if result.OK() {
		return event{Kind: succeeded}
	}
	journal := a.journal(ctx, began)
	e := event{Kind: failed, Output: append(resource.Lines(result.Output, outputLines), journal...)}
	// The journal is thrown away with the sandbox, so its error message is of more use than the advice to read it.
	switch cause := causeIn(journal); {
	case cause != "" && !result.TimedOut:
		e.Text = cause
	case result.Err != nil:
		e.Text, _, _ = strings.Cut(result.Err.Error(), "; see systemctl status")
	default:
		e.Text = fmt.Sprintf("exit code %d: %s", result.Exit, resource.Cause(result.Output))
	}
	return e
}

var (
	// causes are tried in this order, because a wrapper often reports a vague error before it quotes the service.
	causes = []*regexp.Regexp{
		regexp.MustCompile(`(?i)\b(fatal|emerg|panic|could not open|no such file|permission denied|assertion failed)\b`),
		regexp.MustCompile(`(?i)\berror\b`),
	}
	logPrefix = regexp.MustCompile(`^\d{4}-\d\d-\d\d [\d:.]+ \S+ \[\d+\] (LOG: +)?`)
)

// causeIn returns the line that most likely says why a service did not start, or "".
func causeIn(journal []string) string {
	for _, cause := range causes {
		for _, line := range journal {
			if cause.MatchString(line) && !strings.Contains(line, "Can't open PID file") { // That is only a consequence.
				return logPrefix.ReplaceAllString(line, "")
			}
		}
	}
	return ""
}

// check repeats a monitor until it succeeds, or has failed as often after its grace time as the daemon would allow.
func (a agent) check(ctx context.Context, r resource.Resource, m config.Monitor, started time.Time) event {
	q := probe.Question{Resource: r, Check: m.Check, Timeout: m.Rule.Timeout, Interval: m.Rule.Interval, Codes: m.Rule.Codes, Turn: probe.NewTurn()}
	for failures := 0; ; {
		result := a.prober.Ask(ctx, q)
		result.Process.Close()
		if result.Answer == monitor.Good || result.Answer == monitor.Degraded {
			return event{Kind: succeeded, Text: result.Reason}
		}
		pause := checkPause
		if time.Since(started) >= m.Rule.Grace {
			failures, pause = failures+1, m.Rule.Interval
		}
		if failures < max(m.Rule.Fall, 1) && pace.Sleep(ctx, pause) {
			continue
		}
		if result.Answer == monitor.Mute || result.Answer == monitor.Stalled {
			return event{Kind: skipped, Text: "its health is unknown: " + result.Reason}
		}
		return event{Kind: failed, Text: result.Reason, Output: a.journal(ctx, time.Unix(0, 0))}
	}
}

// journal returns the last lines that were logged in the sandbox.
func (a agent) journal(ctx context.Context, since time.Time) []string {
	if a.job.Sandbox.Cgroup == "" {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, 20*time.Second)
	defer cancel()
	_, _ = output(ctx, "journalctl", "--sync")
	text, _ := output(ctx, "journalctl", "--directory=/run/log/journal", "--quiet", "--output=cat",
		fmt.Sprintf("--since=@%d.%06d", since.Unix(), since.Nanosecond()/1000))
	return resource.Lines(text, outputLines)
}
