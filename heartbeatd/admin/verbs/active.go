package verbs

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"example.org/classicha.git/heartbeatd/admin/host"
	"example.org/classicha.git/heartbeatd/status/overview"
)

var activeVerb = verb{
	Name: "active", Operands: "GROUP [COMMAND...]", Summary: "run a job only where a group runs", Access: readsNode,
	Details: `Any user can run this verb. Use it in a cron file that is on all nodes:

    */5 * * * * www-data hb active wiki -- php /srv/wiki/jobs.php

While this node runs the group, it runs COMMAND and exits with its code. When the group stops or is paused, the job gets SIGTERM, and after 2 s SIGKILL.
The group's file systems stay mounted until the job has ended. What the job leaves in the background is killed with it.

It exits with 1, and prints nothing, if the group runs elsewhere, or is starting, partly started, paused, stopping or stopped.
The exit code is 2 for an unknown group, and 3 if heartbeat is not running or does not answer within 2 s.

Without COMMAND, it only tests, and exits with 0 while this node runs the group. A job that follows that test can outlast a switchover, and then writes below the mount.`,
	Run: func(ctx context.Context, c *call) error {
		switch answer, err := c.Here.Active(ctx, c.Args[0]); {
		case err == nil && answer == overview.Active && len(c.Args) > 1:
			return runJob(ctx, c.Args[0], c.Args[1:])
		case err == nil && answer == overview.Active:
			return nil
		case err == nil && answer == overview.Inactive:
			return exitFailed
		case err == nil && answer == overview.NoSuchGroup:
			return usageError(`%q does not name one group; "hb status" lists the groups`, c.Args[0])
		default:
			return fmt.Errorf("it is unknown whether this node runs the group, because heartbeat gives no answer: %w%w", cmp.Or(err, errors.New("it is starting or hangs")), exitUnseen)
		}
	},
}

func runJob(ctx context.Context, group string, command []string) error {
	job, err := host.GroupJob(group, command)
	if err != nil {
		return fmt.Errorf("the job has not begun, because heartbeat does not name the file systems of the group: %w%w", err, exitUnseen)
	}
	code, err := job.Run(ctx)
	if err == nil && code != 0 {
		return exitCode(code)
	}
	return err
}
