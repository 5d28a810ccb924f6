package compose

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"math"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
)

const (
	// removeRounds is how often a stop tries. Podman refuses to remove a container before those that depend on it.
	removeRounds = 3
	// lastWords is how many lines of a failed container's output go to the log before the container is removed.
	lastWords = 5
)

// purpose is why the containers are stopped.
type purpose uint8

const (
	toStop  purpose = iota // A container with stray files may stay, so that a switchover does not wait for its copy.
	toStart                // Every container must go.
)

// stop stops and removes the containers. It never removes a volume, or a file that exists only in a container.
func (a *agent) stop(ctx context.Context, why purpose) error {
	r := a.readRecord()
	containers, err := a.find(ctx, r)
	first := containers
	a.logFailed(ctx, r, containers)
	var complaint error
	saved := map[string]bool{}
	for round := 0; len(containers) > 0 && round < removeRounds; round++ {
		complaint = a.remove(ctx, stopInOrder(ctx, r, containers), why, saved)
		if containers, err = a.find(ctx, r); complaint == nil && !slices.ContainsFunc(containers, container.live) {
			break
		}
	}
	if err != nil {
		return err
	}
	for _, c := range containers {
		switch {
		case c.live():
			return errors.Join(fmt.Errorf("container %s is still %s after the stop", c.Name, c.State.Status), complaint)
		case c.restarts():
			return errors.Join(fmt.Errorf("container %s cannot be removed, and %s could start it at boot", c.Name, c.engine), complaint)
		case why == toStart && !saved[c.ID]:
			return errors.Join(fmt.Errorf("container %s may have files outside its mounts, and cannot be copied; save them with %s cp, and remove it", c.Name, c.engine), complaint)
		case saved[c.ID]:
			a.note("WARN: container %s is stopped, but cannot be removed", c.Name)
		}
	}
	if len(containers) == 0 {
		a.removePodsAndNetworks(ctx, first)
	}
	for _, file := range []string{a.recordFile(), a.overrideFile(), a.containersFile()} {
		if err := os.Remove(file); err != nil && !errors.Is(err, fs.ErrNotExist) {
			a.note("WARN: %v", err)
		}
	}
	return nil
}

// serviceOf returns the service of a container. One that the record does not know is stopped first.
func (r *record) serviceOf(c container) service {
	if r != nil {
		if i := slices.IndexFunc(r.Services, func(s service) bool { return s.Name == c.service() }); i >= 0 {
			return r.Services[i]
		}
	}
	return service{Depth: math.MaxInt, Grace: defaultGrace}
}

// stopInOrder stops each container before those that it depends on, and returns them in that order.
func stopInOrder(ctx context.Context, r *record, containers []container) (ordered []container) {
	waves := map[int][]container{}
	for _, c := range containers {
		depth := r.serviceOf(c).Depth
		waves[depth] = append(waves[depth], c)
	}
	for _, depth := range slices.Backward(slices.Sorted(maps.Keys(waves))) {
		var stops sync.WaitGroup
		for _, c := range waves[depth] {
			stops.Go(func() { c.stop(ctx, r.serviceOf(c).Grace) })
		}
		stops.Wait()
		ordered = append(ordered, waves[depth]...)
	}
	return ordered
}

// remove removes the containers whose removal loses nothing, and adds them to saved. The error only explains a failure: the
// caller asks the engine what is left.
func (a *agent) remove(ctx context.Context, containers []container, why purpose, saved map[string]bool) error {
	var failures []error
	for _, c := range containers {
		var err error
		if !saved[c.ID] {
			saved[c.ID], err = a.saveFiles(ctx, c, why)
		}
		if saved[c.ID] {
			_, err = c.engine.run(ctx, "rm", "--force", c.ID)
		} else if c.live() {
			_, _ = c.engine.run(ctx, "kill", c.ID) // It fails if the stop has worked.
		}
		if err != nil {
			failures = append(failures, err)
		}
	}
	return firstOf(failures)
}

// saveFiles reports whether a container may be removed.
func (a *agent) saveFiles(ctx context.Context, c container, why purpose) (bool, error) {
	limit, stays := a.limit, why == toStop && !c.restarts()
	if stays { // The next start can take its time.
		limit = min(a.limit/10, 2*time.Second)
	}
	limited, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	c.State.Status = "exited"
	file, err := c.strayFile(limited)
	switch {
	case err != nil:
		a.note("WARN: container %s is kept, because its files are unknown: %s", c.Name, oneLine(err))
		if file = "/"; stays {
			return false, nil
		}
	case file == "":
		return true, nil
	case stays:
		a.note("WARN: container %s is stopped and kept, because it has files outside its mounts, such as %q", c.Name, file)
		return false, nil
	}
	err = a.copyAside(ctx, c, file)
	return err == nil, err
}

// stop gives the container time to shut down. Errors do not matter, because "rm --force" or "kill" follows.
func (c container) stop(ctx context.Context, grace time.Duration) {
	if c.State.Status == "paused" {
		_, _ = c.engine.run(ctx, "unpause", c.ID)
	}
	if c.live() {
		_, _ = c.engine.run(ctx, "stop", "-t", strconv.Itoa(int(math.Ceil(grace.Seconds()))), c.ID)
	}
}

// logFailed saves what the removal would hide: the output of failed containers, and the volumes of containers that were
// started by hand, which may hold the only copy of their data.
func (a *agent) logFailed(ctx context.Context, r *record, containers []container) {
	ctx, cancel := context.WithTimeout(ctx, min(a.limit/10, 5*time.Second))
	defer cancel()
	for _, c := range containers {
		for _, m := range c.Mounts {
			if !c.managed() && m.Type == "volume" {
				a.note("INFO: removing container %s; the data of %s stays in %s", c.Name, m.Destination, m.Source)
			}
		}
		if f := r.serviceOf(c).judge(c); r == nil || f.reason == "" || !c.live() && !c.exited() {
			continue
		}
		stdout, stderr, err := program{words: []string{string(c.engine)}}.run(ctx, "logs", "--tail", strconv.Itoa(lastWords), c.ID)
		if err != nil {
			continue
		}
		for line := range strings.Lines(stdout + stderr) {
			a.note("INFO: output of %s: %.300s", c.Name, strings.TrimSpace(line))
		}
	}
}

// removePodsAndNetworks cleans up after the containers' projects, so that a changed definition takes effect on every
// node. The engine keeps a network that is in use, and an unused one is harmless, so errors are ignored.
func (a *agent) removePodsAndNetworks(ctx context.Context, containers []container) {
	ctx, cancel := context.WithTimeout(ctx, answerLimit)
	defer cancel()
	projects := map[string]container{}
	for _, c := range containers {
		projects[c.Config.Labels[labelProject]] = c
	}
	for name, c := range projects {
		c.removePod(ctx)
		out, _ := c.engine.run(ctx, "network", "ls", "--quiet", "--filter", "label="+labelProject+"="+name)
		for network := range strings.FieldsSeq(out) {
			_, _ = c.engine.run(ctx, "network", "rm", network)
		}
	}
}
