package sysenv

import (
	"context"
	"path/filepath"
	"time"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/config/check"
	"example.org/classicha.git/heartbeatd/node/resource"
)

// unitsTime bounds what is asked of systemd for one group.
const unitsTime = 10 * time.Second

// unitProblems is check.Env.Units on this machine.
func unitProblems(dir string, g config.Group) []check.UnitProblem {
	full, err := filepath.Abs(dir)
	if err != nil {
		return nil
	}
	r, err := resource.New(resource.Options{HaDir: full})
	if err != nil {
		return nil
	}
	defer func() { _ = r.Close() }()
	ctx, cancel := context.WithTimeout(context.Background(), unitsTime)
	defer cancel()
	return r.UnitProblems(ctx, resource.FromConfig(g))
}
