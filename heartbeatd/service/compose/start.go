package compose

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"example.org/classicha.git/internal/pace"
)

const (
	pollInterval = 500 * time.Millisecond
	// settleTime is how long a project must stay healthy, so that a service that exits at once does not pass.
	settleTime = time.Second
	// retries is how often a start restarts one container. The pause before a retry begins at pollInterval and doubles.
	retries = 6
)

// start creates the containers anew, unless the project is already healthy. If it fails, the caller runs stop.
func (a *agent) start(ctx context.Context) error {
	if r := a.readRecord(); r != nil {
		if containers, err := a.find(ctx, r); err == nil && a.verdict(r, containers) == nil {
			return nil
		}
	}
	e, tool, err := a.choose(ctx)
	if err != nil {
		return err
	}
	shared, err := a.groupStorage()
	if err != nil {
		return err
	}
	if dir := shared.unmounted(a.path); dir != "" {
		return fmt.Errorf("%s is not mounted on this node; only the active node may start %s, and Filesystem must come before Compose in haresources", dir, a.path)
	}
	p, err := a.load(ctx, e, tool)
	if err != nil {
		return err
	}
	// Containers from before a power cut or from a start by hand may have old settings, and may use a bare mount point.
	if err := a.stop(ctx, toStart); err != nil {
		return err
	}
	r := &record{Engine: e, Services: p.services}
	containers, err := a.create(ctx, p, r, shared)
	if err != nil {
		return err
	}
	if e == podman {
		err = a.startInOrder(ctx, p, containers)
	} else {
		_, err = a.up(ctx, p, "-d", "--no-recreate")
	}
	if err != nil {
		return err
	}
	if err := a.await(ctx, e, p.services, settleTime); err != nil {
		return err
	}
	r.Started = true
	return writeJSON(a.recordFile(), r)
}

// create creates the containers without starting them, and checks that it is safe to start them.
func (a *agent) create(ctx context.Context, p *project, r *record, shared storage) ([]container, error) {
	all, err := p.engine.list(ctx)
	if err != nil {
		return nil, err
	}
	if err := a.conflict(p, all); err != nil {
		return nil, err
	}
	if p.present, err = a.provideImages(ctx, p); err != nil {
		return nil, err
	}
	if err := writeJSON(a.recordFile(), r); err != nil {
		return nil, err
	}
	options := []string{"--no-start"}
	if p.engine == podman { // Otherwise "podman start" runs a completed dependency again.
		options = append(options, "--no-deps")
		if p, err = p.withoutRequires(); err != nil {
			return nil, err
		}
	}
	hint, err := a.up(ctx, p, options...)
	if err != nil {
		return nil, err
	}
	if all, err = p.engine.list(ctx); err != nil {
		return nil, err
	}
	containers := a.own(all)
	a.listForPause(containers)
	for _, s := range p.services {
		if replicas := s.replicas(containers); len(replicas) < s.Replicas {
			return nil, fmt.Errorf("%w%s", s.shortOf(replicas), hint)
		}
	}
	for _, c := range containers {
		if c.restarts() {
			return nil, fmt.Errorf("%v has not turned off the restart policy of service %s; remove the policy from %s", p.tool, c.service(), p.files[0])
		}
	}
	return containers, shared.checkData(ctx, containers)
}

// startInOrder starts Podman's containers after their dependencies. podman-compose 1.0.3 would not wait for the
// conditions of depends_on. It would also start the DNS server that all containers share in the project's directory,
// where the unmount would kill that server.
func (a *agent) startInOrder(ctx context.Context, p *project, containers []container) error {
	waves := map[int][]service{}
	for _, s := range p.services {
		waves[s.Depth] = append(waves[s.Depth], s)
	}
	for _, depth := range slices.Sorted(maps.Keys(waves)) {
		for _, s := range waves[depth] {
			for _, c := range s.replicas(containers) {
				if _, err := p.engine.run(ctx, "start", c.ID); err != nil {
					return fmt.Errorf("cannot start service %s: %w", s.Name, err)
				}
			}
		}
		if awaited := slices.DeleteFunc(waves[depth], func(s service) bool { return !s.Awaited }); len(awaited) > 0 {
			if err := a.await(ctx, p.engine, awaited, 0); err != nil {
				return err
			}
		}
	}
	return nil
}

// await waits until services have been healthy for the settle time. Meanwhile it stands in for the restart policies
// that were turned off.
func (a *agent) await(ctx context.Context, e engine, services []service, settle time.Duration) error {
	tries, due := map[string]int{}, map[string]time.Time{}
	last := fault{reason: "the engine does not answer"}
	healthySince := time.Time{}
	for ok := true; ok; ok = pace.Sleep(ctx, pollInterval) {
		all, err := e.list(ctx)
		if ctx.Err() != nil {
			break
		}
		if err != nil {
			return err
		}
		list := faults(services, a.own(all))
		switch {
		case len(list) > 0:
			last, healthySince = list[0], time.Time{}
		case healthySince.IsZero() && settle > 0:
			last, healthySince = fault{reason: "the containers have only just become healthy"}, time.Now()
		case time.Since(healthySince) >= settle:
			return nil
		}
		for _, f := range list {
			c := f.retry
			switch {
			case !f.pending:
				return f
			case c == nil:
			case tries[c.ID] == retries:
				return fmt.Errorf("%w, after %d restarts", f, retries)
			case due[c.ID].IsZero():
				due[c.ID] = time.Now().Add(pollInterval << tries[c.ID])
			case time.Now().After(due[c.ID]):
				tries[c.ID], due[c.ID] = tries[c.ID]+1, time.Time{}
				a.note("WARN: %v; starting it again", f)
				if _, err := e.run(ctx, "start", c.ID); err != nil {
					return err
				}
			}
		}
	}
	return fmt.Errorf("the project has not become healthy within start_timeout: %w", last)
}
