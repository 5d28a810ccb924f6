package drill

import (
	"context"
	"path"
	"time"

	"example.org/classicha.git/heartbeatd/catalog"
	"example.org/classicha.git/heartbeatd/node/resource"
	"example.org/classicha.git/heartbeatd/tools/sandbox"
)

// This file checks what the isolation hides: in the sandbox, every port, lock and mount point is free.

const (
	comparison = "comparison with the host"
	notTested  = "the firewall, routes, other hosts, the state of the host's systemd, fencing and the promotion of mirrors"
)

// claims returns what the running group has taken in the sandbox.
func (a agent) claims(ctx context.Context, layers sandbox.Layers, began time.Time) []sandbox.Claim {
	claims, err := sandbox.Held(ctx)
	if err != nil {
		send(event{Kind: skipped, Subject: "ports and sockets of the group", Text: err.Error()})
	}
	for _, s := range a.job.Steps {
		switch {
		case s.Skip != "":
		case s.Spec.Kind == catalog.Mount && path.IsAbs(s.Spec.FS.Dir):
			claims = append(claims, sandbox.MountClaim(resource.RealPath(path.Clean(s.Spec.FS.Dir))))
		case s.Spec.Kind == catalog.VirtualIP:
			claims = append(claims, sandbox.InterfaceClaims(s.Spec.VIP.IP)...)
		}
	}
	return append(claims, layers.Written(began)...)
}

// compareWithHost runs after the sandbox has ended. It returns false if ctx ends first, as when a file system hangs.
func (s *session) compareWithHost(ctx context.Context, claims []sandbox.Claim) bool {
	s.doing = "the " + comparison
	result := make(chan []sandbox.Conflict, 1)
	go func() { result <- sandbox.Compare(ctx, claims) }()
	var conflicts []sandbox.Conflict
	select {
	case conflicts = <-result:
	case <-ctx.Done():
	}
	if ctx.Err() != nil {
		return false
	}
	for _, c := range conflicts {
		e := event{Kind: failed, Subject: c.Subject, Text: c.Why}
		if c.Uncertain {
			e.Kind = skipped
		}
		s.note(e)
	}
	if len(conflicts) == 0 {
		s.note(event{Kind: succeeded, Subject: comparison})
	}
	s.note(event{Kind: noted, Subject: "not tested", Text: notTested})
	return true
}
