package compose

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"
)

// Labels that every Compose tool sets.
const (
	labelProject = "com.docker.compose.project"
	labelDir     = "com.docker.compose.project.working_dir"
	labelFiles   = "com.docker.compose.project.config_files"
	labelService = "com.docker.compose.service"
)

const (
	labelResource = "heartbeat.resource"   // set by a start: the path of the resource
	labelOneShot  = "heartbeat.oneshot"    // set by the user: "true" if the service runs to completion
	labelLocal    = "heartbeat.local-data" // set by the user: paths in the container whose data need not survive a failover
)

// container is the part of "container inspect" that Podman and Docker have in common.
type container struct {
	engine engine
	lost   bool // The engine calls it running, but its process has ended.

	ID, Name string
	Image    string
	Created  time.Time
	Pod      string // the ID; only Podman has pods
	State    struct {
		Status      string
		ExitCode    int
		Pid         int
		Health      healthState
		Healthcheck healthState // the name of Health in older versions of Podman
	}
	Config struct {
		Labels      map[string]string
		Healthcheck struct {
			Test              []string
			Interval, Timeout time.Duration
		}
	}
	HostConfig struct{ RestartPolicy struct{ Name string } }
	Mounts     []mount
	// UpperDir has what the container has written. Only the storage drivers for overlayfs report it.
	GraphDriver struct{ Data struct{ UpperDir string } }
}

type healthState struct {
	Status string
	Log    []struct{ End string } // The newest result comes last.
}

type mount struct {
	Type, Name, Source, Destination string
	RW                              bool
}

func parseContainers(e engine, data []byte) ([]container, error) {
	var list []container
	if err := json.Unmarshal(data, &list); err != nil {
		return nil, fmt.Errorf("cannot read the output of %s container inspect: %w", e, err)
	}
	for i := range list {
		list[i].engine, list[i].Name = e, strings.TrimPrefix(list[i].Name, "/")
		// Podman learns of an exit from conmon, and so never if conmon was killed too.
		pid := list[i].State.Pid
		list[i].lost = e == podman && pid > 0 && errors.Is(syscall.Kill(pid, 0), syscall.ESRCH)
	}
	return list, nil
}

func (c container) service() string { return c.Config.Labels[labelService] }

// managed reports whether a start of a Compose resource has created the container.
func (c container) managed() bool { return c.Config.Labels[labelResource] != "" }

// exited reports whether the container has run and ended. Podman says "stopped" until it has cleaned up.
func (c container) exited() bool { return c.State.Status == "exited" || c.State.Status == "stopped" }

// live reports whether the container may have processes. A state that is not known here counts as live.
func (c container) live() bool {
	return !c.exited() && !slices.Contains([]string{"created", "configured", "initialized", "dead"}, c.State.Status)
}

// restarts reports whether the engine may start the container by itself.
func (c container) restarts() bool { return cmp.Or(c.HostConfig.RestartPolicy.Name, "no") != "no" }

// health is healthy, starting or unhealthy. A container without a healthcheck is healthy.
func (c container) health() string {
	if test := c.Config.Healthcheck.Test; len(test) == 0 || strings.EqualFold(test[0], "none") {
		return "healthy"
	}
	return cmp.Or(c.State.Health.Status, c.State.Healthcheck.Status, "starting")
}

// own returns the containers that belong to the resource, including those that were started by hand from its files.
func (a *agent) own(all []container) []container {
	paths := []string{a.path, realPath(a.path)}
	return slices.DeleteFunc(slices.Clone(all), func(c container) bool { return !c.belongsTo(paths) })
}

func (c container) belongsTo(paths []string) bool {
	labels := c.Config.Labels
	if c.managed() {
		return slices.Contains(paths, labels[labelResource])
	}
	file, _, _ := strings.Cut(labels[labelFiles], ",") // The others are override files, which projects may share.
	if !filepath.IsAbs(file) {
		file = filepath.Join(labels[labelDir], filepath.Base(file))
	}
	return filepath.IsAbs(file) && (slices.Contains(paths, file) || slices.Contains(paths, labels[labelDir]))
}
