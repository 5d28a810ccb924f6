package tools

import (
	"context"
	"fmt"
	"io"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/heartbeatd/admin/remote"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/node/resource"
)

// rehearsalStart and rehearsalStop bound one run of a script. Heartbeat itself waits longer.
const rehearsalStart, rehearsalStop = 5 * time.Minute, 5 * time.Minute

// Scripts starts, asks and stops what haresources names, each twice, and tells whose manners would end in a service
// that runs twice or in a machine that is reset. Heartbeat must run on no node: what it serves is not touched.
// yes leaves out the question.
func Scripts(dir string, yes bool, stdin io.Reader, stderr io.Writer) Finder {
	return func(c *config.Config, found config.Findings) config.Findings {
		no := func(text, remedy string) config.Findings { return pairFinding(config.Fail, "scripts", text, remedy) }
		if c.Resources == nil || len(c.Resources.Groups) == 0 {
			return no("haresources has no resources to test", "")
		}
		ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, unix.SIGTERM, unix.SIGHUP)
		defer stop()
		if where, err := stillServing(ctx, dir, c, isPerson(stdin)); err != nil {
			return no(fmt.Sprintf("nothing was started, because the services may be running on a node that cannot be checked: %v", err), "make the node reachable, or shut it down and remove it from ha.cf during the test")
		} else if where != "" {
			return no("nothing was started: heartbeat runs on "+where+", so the services may be running too", "stop heartbeat on all nodes before you test the scripts")
		}
		if !yes {
			if !isPerson(stdin) {
				return no("nothing was started: there is no terminal to ask for confirmation", "add -y to confirm")
			}
			if !confirm(ctx, stdin, stderr, "Start and stop all services of haresources on this node?") {
				return no("nothing was started", "")
			}
		}
		runner, err := resource.New(resource.Options{HaDir: dir, Node: c.HA.Node, StartTimeout: rehearsalStart, StopTimeout: rehearsalStop})
		if err != nil {
			return no(err.Error(), "")
		}
		defer func() { _ = runner.Close() }()
		var fs config.Findings
		for _, g := range c.Resources.Groups {
			if i := slices.IndexFunc(found, func(f config.Finding) bool {
				return f.Level == config.Fail && slices.ContainsFunc(g.Resources, func(r config.Resource) bool { return r.Pos == f.Pos })
			}); i >= 0 {
				fs = append(fs, no(fmt.Sprintf("the group %s was not tested because of the failure at %s", g.Label(), found[i].Pos), "")...)
				continue
			}
			t := &trial{ctx: ctx, runner: runner}
			t.group(g)
			fs = append(fs, t.found...)
		}
		return fs
	}
}

// stillServing names a node on which heartbeat runs.
func stillServing(ctx context.Context, dir string, c *config.Config, person bool) (string, error) {
	shell := remote.Open(person)
	defer shell.Close()
	hosts := []string{""}
	if others, err := otherNodes(c, nil); err == nil {
		hosts = append(hosts, others...)
	}
	for _, h := range hosts {
		f, err := shell.Facts(ctx, h, dir, nil, "")
		switch {
		case err != nil:
			return "", err
		case f.Runs && h == "":
			return "this machine", nil
		case f.Runs:
			return h, nil
		}
	}
	return "", nil
}

// trial is one group that is started and stopped.
type trial struct {
	ctx    context.Context
	runner *resource.Runner
	found  config.Findings
}

func (t *trial) add(level config.Level, r config.Resource, text, remedy string) {
	t.found = append(t.found, config.Finding{Level: level, Stage: config.StageCheck, Pos: config.Pos{File: "scripts"}, Text: r.Raw + ": " + text, Remedy: remedy})
}

// group goes up from left to right and down again, as far as it came.
func (t *trial) group(g config.Group) {
	up := 0
	took := make([]time.Duration, len(g.Resources))
	for _, r := range g.Resources {
		if t.ctx.Err() != nil || !t.start(r, &took[up]) {
			break
		}
		up++
	}
	for i := up - 1; i >= 0; i-- {
		r := g.Resources[i]
		before := len(t.found)
		down := t.stop(r)
		if slices.ContainsFunc(t.found, func(f config.Finding) bool { return strings.HasPrefix(f.Text, r.Raw+": ") }) || len(t.found) > before {
			continue
		}
		t.add(config.OK, r, fmt.Sprintf("starts in %s, stops in %s, and reports its status correctly", seconds(took[i]), seconds(down)), "")
	}
	if t.ctx.Err() != nil {
		t.found = append(t.found, pairFinding(config.Fail, "scripts", "interrupted; the resources of "+g.Label()+" that had been started were stopped", "")...)
	}
}

func seconds(d time.Duration) string { return fmt.Sprintf("%.1f s", d.Seconds()) }

// start is false if the resource was not started, so that those behind it cannot be tried.
func (t *trial) start(r config.Resource, took *time.Duration) bool {
	res := asResource(r)
	if running, _, err := t.runner.Status(t.ctx, res); err != nil {
		t.add(config.Fail, r, fmt.Sprintf("status gives no answer: %v", err), "make status print running or stopped")
		return false
	} else if running {
		t.add(config.Fail, r, "status reports running before the start, so the resource was not tested", "stop the service; if it is already stopped, make status print stopped")
		return false
	}
	first := t.runner.Start(t.ctx, res)
	*took = first.Duration
	if !first.OK() {
		t.add(config.Fail, r, "start fails: "+outcome(first), "try it by hand: "+filepath.Base(first.Path)+" "+strings.Join(first.Args, " "))
		t.runner.Stop(context.WithoutCancel(t.ctx), res) // what it may have begun
		return false
	}
	if running, out, _ := t.runner.Status(t.ctx, res); !running && t.ctx.Err() == nil {
		t.add(config.Fail, r, fmt.Sprintf("status prints %q after the start: heartbeat would consider the resource stopped", firstOf(out)), "make status print running; its exit code is ignored")
	}
	if again := t.runner.Start(t.ctx, res); !again.OK() && t.ctx.Err() == nil {
		t.add(config.Warn, r, "a second start fails: "+outcome(again), "make start exit with 0 if the service is already running")
	}
	return true
}

// stop is done to the end, even if somebody is in a hurry.
func (t *trial) stop(r config.Resource) time.Duration {
	ctx, res := context.WithoutCancel(t.ctx), asResource(r)
	first := t.runner.Stop(ctx, res)
	if !first.OK() {
		t.add(config.Fail, r, "stop fails: "+outcome(first)+"; heartbeat would reboot the node", "stop the service by hand now, and correct the script")
		return first.Duration
	}
	if running, out, _ := t.runner.Status(ctx, res); running {
		t.add(config.Fail, r, fmt.Sprintf("status prints %q after the stop: heartbeat would retry the stop and then reboot the node", firstOf(out)), "make status print stopped")
	}
	if again := t.runner.Stop(ctx, res); !again.OK() {
		t.add(config.Fail, r, "stop fails if the service is already stopped: "+outcome(again)+"; heartbeat also stops resources that may not be running, and would reboot the node", "make stop exit with 0 if there is nothing to stop")
	}
	return first.Duration
}

func asResource(r config.Resource) resource.Resource {
	return resource.Resource{Word: r.Raw, Script: r.Script, Args: r.Args}
}

// outcome is how a run ended, with the last thing that it printed.
func outcome(r resource.Result) string {
	text := fmt.Sprintf("exit status %d", r.Exit)
	if r.Err != nil {
		text = r.Err.Error()
	}
	if l := resource.Lines(r.Output, 1); len(l) > 0 {
		text += " (" + l[0] + ")"
	}
	return text
}

func firstOf(out string) string {
	line, _, _ := strings.Cut(strings.TrimSpace(out), "\n")
	return line
}
