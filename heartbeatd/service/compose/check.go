package compose

import (
	"context"
	"fmt"
	"maps"
	"slices"
)

// check reports what would keep this node from starting the project, and changes nothing. The daemon runs it on a
// standby. It can examine the files and the images only if the project is not on an unmounted file system.
func (a *agent) check(ctx context.Context) error {
	e, tool, err := a.choose(ctx)
	if err != nil {
		return err
	}
	all, err := e.list(ctx)
	if err != nil {
		return fmt.Errorf("%s does not answer; start or repair it: %w", e, err)
	}
	for _, c := range a.own(all) {
		if c.restarts() {
			return fmt.Errorf("%s could start the container %s at boot; run %s", e, c.Name, a.command("stop"))
		}
	}
	shared, err := a.groupStorage()
	if err != nil {
		return err
	}
	if dir := shared.unmounted(a.path); dir != "" {
		a.note("INFO: %s answers; the files and images of the project were not checked, because %s is not mounted", e, dir)
		return nil
	}
	p, err := a.load(ctx, e, tool)
	if err != nil {
		return err
	}
	if err := a.conflict(p, all); err != nil {
		return err
	}
	index, err := a.saved()
	if err != nil {
		return err
	}
	present := p.images(ctx)
	for _, name := range slices.Sorted(maps.Keys(present)) {
		if present[name] == "" && index[name] == "" {
			return fmt.Errorf("image %s is missing; run %s pull %[1]s", name, e)
		}
	}
	a.note("INFO: %s answers, the files of the project are valid, and its images are present or saved", e)
	return nil
}
