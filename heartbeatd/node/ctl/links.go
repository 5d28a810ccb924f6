package ctl

import (
	"context"

	"example.org/classicha.git/heartbeatd/cluster"
)

// ResetLinks asks the daemon at socket to forget labels and counts of a link on all nodes, or those of all links if it
// is "". ID has no meaning in the answer.
func ResetLinks(ctx context.Context, socket, link string) (done cluster.LinksReset, err error) {
	args := []string{"reset"}
	if link != "" {
		args = append(args, link)
	}
	err = Do(ctx, socket, &done, "link", args...)
	return done, err
}
