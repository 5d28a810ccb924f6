package resource

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"example.org/classicha.git/heartbeatd/node/startlog"
	"example.org/classicha.git/internal/proc"
)

// journalLimit bounds the look into the journal, because a failover waits for it.
const journalLimit = time.Second

// explainStart adds to the failed start of a unit what the service has logged since the start began.
// The output of systemctl says only that the start failed.
func (r *Runner) explainStart(ctx context.Context, unit string, logs startlog.Files, res Result) Result {
	if res.OK() || res.TimedOut || ctx.Err() != nil {
		return res
	}
	log := r.journal(ctx, unit, res.Duration) + "\n" + logs.Added()
	cause := startlog.Cause(log)
	if res.Err != nil && cause != "" {
		return res.fail(res.Exit, fmt.Errorf("it logged: %s; %w", cause, res.Err))
	}
	if last := Lines(log, 1); res.Err == nil && len(last) > 0 {
		return res.fail(1, startlog.HintError{Cause: "it failed and logged: " + cmp.Or(cause, last[0]), Command: "journalctl -u " + unit})
	}
	return res
}

func (r *Runner) journal(ctx context.Context, unit string, age time.Duration) string {
	own, err := memfile("journalctl-output")
	if err != nil {
		return ""
	}
	defer func() { _ = own.Close() }()
	since := fmt.Sprintf("--since=@%d", time.Now().Add(-age).Unix())
	args := []string{"--no-pager", "--quiet", "--output=cat", "--lines=50", since, "_SYSTEMD_UNIT=" + unit}
	if !r.run(ctx, program{path: "journalctl", args: args, env: r.env(r.o.HaDir, nil), own: own, limit: journalLimit}).OK() {
		return ""
	}
	return proc.ReadHead(own, statusMax)
}
