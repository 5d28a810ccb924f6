package ctl

import (
	"context"

	"example.org/classicha.git/heartbeatd/cluster"
)

// Cleanup asks the daemon at socket to forget the failures and marks of a resource on all nodes,
// or those of all resources if it is "". It returns what was found; ID has no meaning here.
func Cleanup(ctx context.Context, socket, resource string) (done cluster.CleanupDone, err error) {
	var args []string
	if resource != "" {
		args = append(args, resource)
	}
	err = Do(ctx, socket, &done, "cleanup", args...)
	return done, err
}
