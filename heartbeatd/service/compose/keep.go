package compose

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

const (
	labelKept     = "heartbeat.kept"      // On a copy of a container with stray files, this is the path of the resource.
	labelKeptFile = "heartbeat.kept-file" // This is one of those files.

	keptProject = "heartbeat-kept"
	// maxKept is the number of copies for each service. The oldest stay, so that a series of failed starts cannot push out the
	// one with the real data.
	maxKept = 5
)

// kept returns the copies of the resource's containers, the oldest first.
func (a *agent) kept(all []container) []container {
	list := slices.DeleteFunc(slices.Clone(all), func(c container) bool { return c.Config.Labels[labelKept] != a.path })
	slices.SortStableFunc(list, func(x, y container) int { return x.Created.Compare(y.Created) })
	return list
}

// copyAside makes a stopped copy of a container outside its project. Renaming is not enough, because labels cannot change,
// and the Compose tool would reuse or remove a container that has them.
func (a *agent) copyAside(ctx context.Context, c container, file string) error {
	all, err := c.engine.list(ctx)
	if err != nil {
		return err
	}
	image, err := c.engine.run(ctx, "commit", c.ID)
	if err != nil {
		return err
	}
	name := c.Name + "-kept-" + time.Now().UTC().Format("20060102-150405")
	args := []string{"create", "--name", name, "--network", "none", "--no-healthcheck", "--entrypoint", "true"}
	for _, label := range []string{
		labelKept + "=" + a.path, labelKeptFile + "=" + file, labelService + "=" + c.service(), labelProject + "=" + keptProject,
		"io.podman.compose.project=" + keptProject, labelResource + "=", labelDir + "=", labelFiles + "=",
	} {
		args = append(args, "--label", label)
	}
	if _, err := c.engine.run(ctx, append(args, strings.TrimSpace(image))...); err != nil {
		return err
	}
	if layer, err := os.Open(filepath.Clean(c.GraphDriver.Data.UpperDir)); err == nil {
		defer func() { _ = layer.Close() }()
		if err := unix.Syncfs(int(layer.Fd())); err != nil { //nolint:gosec // A descriptor fits.
			return fmt.Errorf("cannot flush the copy %s: %w", name, err)
		}
	}
	a.note("WARN: container %s has files outside its mounts, such as %q; they are kept in the container %s", c.Name, file, name)
	earlier := slices.DeleteFunc(a.kept(all), func(k container) bool { return k.service() != c.service() })
	for _, k := range earlier[min(len(earlier), maxKept-1):] {
		if _, err := k.engine.run(ctx, "rm", k.ID); err == nil {
			a.note("WARN: container %s is removed, because at most %d are kept for a service", k.Name, maxKept)
			_, _ = k.engine.run(ctx, "rmi", k.Image) // An unused image does no harm.
		}
	}
	return nil
}
