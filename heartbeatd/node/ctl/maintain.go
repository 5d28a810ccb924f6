package ctl

import (
	"context"
	"strings"

	"example.org/classicha.git/heartbeatd/cluster"
)

// Maintain puts the node of the daemon at socket into maintenance, or ends that. ID has no meaning in the answer.
func Maintain(ctx context.Context, socket string, on bool, reason string) (done cluster.MaintainDone, err error) {
	args := []string{"off"}
	if on {
		args = append([]string{"on"}, strings.Fields(reason)...)
	}
	err = Do(ctx, socket, &done, "maintain", args...)
	return done, err
}
