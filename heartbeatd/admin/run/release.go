package run

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"example.org/classicha.git/heartbeatd/admin/host"
)

// oldestRelease is the first release whose nodes form a cluster with this one.
const oldestRelease = "0.6.0"

// software returns what a host has installed, or what its daemon runs if that is older.
func (s *Session) software(ctx context.Context, name string) (host.Software, error) {
	installed, err := s.On(name).Software(ctx)
	if err != nil || installed.Program != host.Heartbeatd {
		return installed, err
	}
	v, err := s.On(name).View(ctx)
	if errors.Is(err, host.ErrCut) || ctx.Err() != nil { // A node without a status will start the installed release.
		return installed, cmp.Or(err, ctx.Err())
	}
	if v.Program != "" && installed.AtLeast(v.Program) {
		installed.Version = v.Program
	}
	return installed, nil
}

// NodeBefore returns a node that has or runs anything but heartbeatd of this release or a later one, or "".
// It fails if a node cannot be reached.
func (s *Session) NodeBefore(ctx context.Context, release string) (string, error) {
	for _, node := range s.Nodes {
		if software, err := s.software(ctx, node); err != nil {
			return "", err
		} else if !software.AtLeast(release) {
			return node, nil
		}
	}
	return "", nil
}

// RefuseOldReleases fails if one of these hosts has or runs a heartbeatd that is no longer supported.
// It accepts Heartbeat 3.0.6, beside which some verbs work.
func (s *Session) RefuseOldReleases(ctx context.Context, hosts ...string) error {
	for _, name := range hosts {
		software, err := s.software(ctx, name)
		if err != nil {
			return err
		}
		if software.Program == host.Heartbeatd && !software.AtLeast(oldestRelease) {
			return fmt.Errorf("nothing was changed, because %s has or still runs %s; upgrade all nodes to %s first, and restart their daemons", name, software, oldestRelease)
		}
	}
	return nil
}

// RequireHeartbeatd fails unless these hosts have heartbeatd. what names the thing that needs it.
func (s *Session) RequireHeartbeatd(ctx context.Context, what string, hosts ...string) error {
	for _, name := range hosts {
		software, err := s.On(name).Software(ctx)
		if err != nil {
			return err
		}
		if software.Program != host.Heartbeatd {
			return fmt.Errorf("nothing was changed, because %s has %s, and %s needs heartbeatd; upgrade %[1]s first", name, software, what)
		}
	}
	return nil
}
