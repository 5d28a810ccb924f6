package proofs

import (
	"context"
	"fmt"
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/catalog"
	"example.org/classicha.git/heartbeatd/cluster/problem"
	"example.org/classicha.git/heartbeatd/node/resource"
	"example.org/classicha.git/heartbeatd/service/compose"
	"example.org/classicha.git/internal/pace"
	"example.org/classicha.git/internal/wording"
)

const (
	containerInterval = 20 * time.Second
	containerLimit    = 5 * time.Minute
	// containerRest is the pause after a survey as a multiple of its duration, because an engine may read whole images.
	containerRest = 30
)

// watchContainers reports the containers on this node that have data outside their mounts, wherever the groups run.
func (s *Prober) watchContainers(node string, groups []resource.Group) {
	var projects [][]string
	for _, g := range groups {
		for _, r := range g.Resources {
			if r.Script == catalog.Compose && len(r.Args) > 0 {
				projects = append(projects, r.Args)
			}
		}
	}
	found := make([][]problem.Trouble, len(projects))
	for pause := time.Duration(0); len(projects) > 0 && pace.Sleep(s.Loop.Context(), pause); {
		began := time.Now()
		for i, args := range projects {
			ctx, cancel := context.WithTimeout(s.Loop.Context(), containerLimit)
			if list, err := compose.Survey(ctx, args); err == nil || len(list) > 0 { // The resource's own check reports an engine that fails.
				found[i] = containerTroubles(node, list)
			}
			cancel()
		}
		list := slices.Concat(found...)
		s.Loop.Call(func() { s.containers = list })
		pause = min(max(containerInterval, containerRest*time.Since(began)), 3*containerLimit)
	}
}

func containerTroubles(node string, findings []compose.Finding) (list []problem.Trouble) {
	for _, f := range findings {
		kind, format := "container_has_local_data", "%[4]s is outside the mounts of the %[1]s container %[2]s on %[3]s, so a restart or a failover leaves it behind"
		if f.Kept {
			kind, format = "container_kept", "%[4]s is only in the stopped %[1]s container %[2]s on %[3]s, so the service lacks it"
		}
		list = append(list, problem.Trouble{Kind: kind, Subject: f.Container, Text: fmt.Sprintf(format, f.Engine, f.Container, node, wording.OneLine(f.File))})
	}
	return list
}
