package resource

import (
	"context"
	"os"
	"time"

	"example.org/classicha.git/heartbeatd/config"
)

// This file finds out which groups no_quorum_pause could pause on this host.

// PausableGroups returns the indexes of those groups. They need not run. dir has resource.d.
func PausableGroups(ctx context.Context, c *config.Config, dir string) (groups []int) {
	runner, err := New(Options{HaDir: dir, Node: c.HA.Node, Env: os.Environ()})
	if err != nil {
		return nil
	}
	defer func() { _ = runner.Close() }()
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	for i, g := range c.Resources.Groups {
		if runner.CheckPause(ctx, FromConfig(g)) == nil {
			groups = append(groups, i)
		}
	}
	return groups
}
