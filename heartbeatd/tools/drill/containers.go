package drill

import (
	"context"
	"errors"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/catalog"
	"example.org/classicha.git/heartbeatd/service/compose"
	"example.org/classicha.git/heartbeatd/tools/sandbox"
)

// This file prepares the drill of Compose projects.

// findImages lets the sandbox run the projects of Podman. If the engine does not work, their start reports that.
func (j *Job) findImages(ctx context.Context) {
	for i := range j.Steps {
		s := &j.Steps[i]
		if s.Skip != "" || s.Spec.Name != catalog.Compose {
			continue
		}
		switch dir, driver, err := compose.ImageStore(ctx, s.Resource.Args); {
		case errors.Is(err, compose.ErrDocker):
			s.Skip = err.Error()
		case err == nil:
			j.Sandbox.Images = sandbox.ImageStore{Dir: dir, Driver: driver}
		}
	}
}

// sandboxLimits are the complaints of Podman about what only the sandbox lacks, each with its explanation.
var sandboxLimits = [][2]string{
	{"no space left on device", "its images do not fit into memory; a switchover loads them on this node"},
	{"cgroup controller", "the sandbox cannot limit CPU time or I/O"},
	{"stat /dev/", "the sandbox lacks a device that it uses"},
	{"capset", "the sandbox withholds a capability that it asks for"},
}

// limitOfSandbox returns why the failed start of a project says nothing about a failover, or "".
func limitOfSandbox(s step, output string) string {
	if i := slices.IndexFunc(sandboxLimits, func(l [2]string) bool { return strings.Contains(output, l[0]) }); i >= 0 && s.Spec.Name == catalog.Compose {
		return sandboxLimits[i][1]
	}
	return ""
}
