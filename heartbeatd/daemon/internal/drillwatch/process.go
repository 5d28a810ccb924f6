package drillwatch

import (
	"bufio"
	"cmp"
	"context"
	"encoding/json"
	"io"
	"os/exec"
	"time"

	"example.org/classicha.git/heartbeatd/service/drillstate"
	"example.org/classicha.git/internal/proc"
)

// process is a running hb_drill --standby.
type process struct {
	tracker *drillstate.Tracker
	pid     int
	cancel  context.CancelFunc
	result  chan drillstate.Result
}

// done never delivers for a nil process.
func (p *process) done() <-chan drillstate.Result {
	if p == nil {
		return nil
	}
	return p.result
}

func (n Node) start(ctx context.Context, t *drillstate.Tracker, quick bool) *process {
	args := []string{"--standby", "--json"}
	if t.Drill.Auto {
		args = append(args, "--confirm")
	}
	if quick {
		args = append(args, "--quick")
	}
	ctx, cancel := context.WithCancel(ctx)
	p := &process{tracker: t, cancel: cancel, result: make(chan drillstate.Result, 1)}
	cmd := exec.CommandContext(ctx, "/proc/self/exe", append(args, "--", cmp.Or(t.Group.Name, t.Group.Home+"/"+n.Redact(t.Group.Key)))...)
	cmd.Args[0], cmd.Env = "hb_drill", n.Env
	out, err := cmd.StdoutPipe()
	if err == nil {
		cmd.Stderr = cmd.Stdout
		err = n.Start(cmd)
	}
	if err != nil {
		cancel()
		p.result <- drillstate.Result{Outcome: drillstate.NotRun, Reason: err.Error(), Ended: time.Now()}
		return p
	}
	p.pid = cmd.Process.Pid
	context.AfterFunc(ctx, func() { _ = out.Close() })
	go func() {
		defer cancel()
		r := n.follow(out)
		_ = proc.Wait(ctx, cmd)
		p.result <- r
	}()
	return p
}

// follow logs the output, whose last line is the result.
func (n Node) follow(out io.Reader) (r drillstate.Result) {
	for lines := bufio.NewScanner(out); lines.Scan(); {
		if r = (drillstate.Result{}); json.Unmarshal(lines.Bytes(), &r) != nil || r.Outcome == "" {
			n.Log(lines.Text())
		}
	}
	if r.Outcome == "" {
		r = drillstate.Result{Outcome: drillstate.NotRun, Reason: "hb drill has ended without a result; see the log", Ended: time.Now()}
	}
	n.Log(string(r.Outcome) + ": " + r.Reason)
	return r
}
