package resource

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"time"

	"example.org/classicha.git/heartbeatd/catalog"
)

// earlyStatusLimit bounds the status of a service whose storage is not there yet, so that it cannot hold up a failover.
const earlyStatusLimit = 5 * time.Second

// sequence starts the resources of a group in order. A service that runs before its storage has come up uses the files
// below the mount point, and would lose what it writes there. It is therefore stopped first, and never adopted.
type sequence struct {
	*Runner
	resources []Resource
	dir       string
	environ   []string
	fresh     bool          // This is GroupOptions.Stopped.
	early     map[int]state // This is the state of the later services before the first storage was started.
}

func (r *Runner) newSequence(resources []Resource, dir string, env []string, stopped bool) *sequence {
	return &sequence{Runner: r, resources: resources, dir: dir, environ: env, fresh: stopped, early: map[int]state{}}
}

// take makes resource i run.
func (s *sequence) take(ctx context.Context, i int) (run Result, started bool) {
	res := s.resources[i]
	t, err := s.locate(ctx, res, s.dir)
	if err != nil {
		return s.noScript(res, "start", err), false
	}
	switch early, asked := s.early[i]; {
	case res.Spec().Kind.IsStorage():
		run = s.clearWay(ctx, i)
	case asked && early == down && t.unit != "":
		return s.doScript(ctx, t, "start", s.environ), true // A second status would only delay the start.
	case asked && early == suspect && s.stateNow(ctx, i) == up:
		run = s.stopEarly(ctx, i)
	}
	if !run.OK() {
		return run, false
	}
	return s.takeOne(ctx, res, s.dir, s.environ, s.fresh)
}

// clearWay stops the running services after the storage at index i, unless that storage is already up. A service without
// an answer gets the state suspect, and is asked again when its turn comes.
func (s *sequence) clearWay(ctx context.Context, i int) Result {
	storageIsUp := sync.OnceValue(func() bool {
		st := s.stateNow(ctx, i)
		// In a group that may be running, a device without an answer is no reason to stop a service. Its mount is asked next.
		return st == up || st == unknown && !s.fresh && s.resources[i].Spec().Kind != catalog.Mount
	})
	for later := len(s.resources) - 1; later > i; later-- {
		if s.resources[later].Spec().Kind != catalog.Service {
			continue
		}
		if _, asked := s.early[later]; !asked {
			limited, cancel := context.WithTimeout(ctx, earlyStatusLimit)
			s.early[later] = s.stateNow(limited, later)
			cancel()
		}
		switch st := s.early[later]; {
		case st == down || st == suspect || storageIsUp():
		case st == unknown:
			s.early[later] = suspect
		default:
			if run := s.stopEarly(ctx, later); !run.OK() {
				return run
			}
		}
	}
	return Result{}
}

// stateNow returns up if anything of resource i may be active, and otherwise down or unknown.
func (s *sequence) stateNow(ctx context.Context, i int) state {
	t, err := s.locate(ctx, s.resources[i], s.dir)
	if err != nil {
		return down // Its script may be on the storage.
	}
	st, out, _ := s.status(ctx, t, s.environ)
	if st == moving || st == ended || strings.Contains(out, PartlyActive) {
		return up
	}
	return st
}

func (s *sequence) stopEarly(ctx context.Context, i int) Result {
	res := s.resources[i]
	s.log(entityRM, "WARN", res.Word+" was running before its storage came up: stopping it, so that it starts on the right data")
	run := s.stopAgain(ctx, res, s.environ)
	if run.OK() {
		s.early[i] = down
		return run
	}
	return run.fail(1, fmt.Errorf("%s runs without this storage and cannot be stopped", res.Word))
}
