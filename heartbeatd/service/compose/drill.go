package compose

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

// ErrDocker is the reason why a project of Docker is not drilled.
var ErrDocker = errors.New("the Docker daemon cannot lend its images to a second one, and a drill must not change the node's own")

// ImageStore returns the directory and the driver of the store whose images a start with these arguments would use.
func ImageStore(ctx context.Context, args []string) (dir, driver string, _ error) {
	args = append(args[:len(args):len(args)], "", "")
	a := &agent{path: filepath.Clean(args[0]), wanted: args[1]}
	e, _, err := a.choose(ctx)
	if err != nil {
		return "", "", err
	} else if e != podman {
		return "", "", ErrDocker
	}
	out, err := e.run(ctx, "info", "--format", "{{.Store.GraphDriverName}} {{.Store.GraphRoot}}")
	if driver, dir, _ = strings.Cut(strings.TrimSpace(out), " "); err == nil && !filepath.IsAbs(dir) {
		err = fmt.Errorf("podman info names no store: %q", out)
	}
	return dir, driver, err
}

// inDrill reports that there is no registry.
func inDrill() bool { return os.Getenv("HA_DRILL") == "yes" }
