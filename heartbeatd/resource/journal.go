package resource

import (
	"context"
	"fmt"
	"time"

	"example.org/classicha.git/internal/proc"
)

// journalLimit bounds the look into the journal, because a failover waits for it.
const journalLimit = time.Second

// explainStart adds to the failed start of a unit what the service has logged since the start began.
// The output of systemctl says only that the start failed.
func (r *Runner) explainStart(ctx context.Context, unit string, res Result) Result {
	own, err := memfile("journalctl-output")
	if err != nil {
		return res
	}
	defer func() { _ = own.Close() }()
	since := fmt.Sprintf("--since=@%d", time.Now().Add(-res.Duration).Unix())
	args := []string{"--no-pager", "--quiet", "--output=cat", "--lines=50", since, "_SYSTEMD_UNIT=" + unit}
	if !r.run(ctx, program{path: "journalctl", args: args, env: r.env(r.o.HaDir, nil), own: own, limit: journalLimit}).OK() {
		return res
	}
	if cause := Cause(proc.ReadHead(own, statusMax)); cause != "" {
		return res.fail(1, fmt.Errorf("it failed and logged: %s; see journalctl -u %s", cause, unit))
	}
	return res
}
