package verbs

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"example.org/classicha.git/heartbeatd/internal/status/overview"
)

var activeVerb = verb{
	Name: "active", Operands: "GROUP", Summary: "test whether this node runs a group", Access: readsNode,
	Details: `Any user can run this verb. Use it in a cron file that is on all nodes:

    */5 * * * * www-data hb active wiki && php /srv/wiki/jobs.php

It exits with 0 while this node runs the group. It exits with 1, and prints nothing, if the group runs elsewhere, or is starting, partly started,
paused, stopping or stopped. The exit code is 2 for an unknown group, and 3 if heartbeat is not running or does not answer within 2 s.

This ends no job that has begun, so a long job can still run after a switchover. For such a job, put a systemd timer into the group.`,
	Run: func(ctx context.Context, c *call) error {
		switch answer, err := c.Here.Active(ctx, c.Args[0]); {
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
