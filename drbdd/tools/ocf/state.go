package ocf

import (
	"fmt"
	"slices"
	"time"

	"example.org/classicha.git/drbdd/control"
	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/drbdd/wire"
)

type volume = replica.VolumeView

// state is that of a resource's volumes; empty if the daemon does not have it.
type state []volume

func (s state) some(is func(volume) bool) bool { return slices.ContainsFunc(s, is) }

func (s state) all(is func(volume) bool) bool {
	return len(s) > 0 && !s.some(func(v volume) bool { return !is(v) })
}

// primary includes a volume that a new daemon is about to make Primary again for its applications.
func primary(v volume) bool     { return v.Role == wire.Primary || v.Waits }
func resuming(v volume) bool    { return v.Role != wire.Primary && v.Waits }
func up(v volume) bool          { return primary(v) || v.Disk != wire.Diskless || v.Conn != wire.StandAlone }
func seeking(v volume) bool     { return v.Conn != wire.StandAlone && v.Conn < wire.Connected }
func good(v volume) bool        { return v.Disk == wire.UpToDate }
func consistent(v volume) bool  { return good(v) || v.Disk == wire.Consistent }
func attaching(v volume) bool   { return v.Disk == wire.Attaching || v.Disk == wire.Negotiating }
func peerGood(v volume) bool    { return v.Pdsk == wire.UpToDate }
func peerUnknown(v volume) bool { return v.Pdsk == wire.DUnknown }
func peerPrimary(v volume) bool { return v.Peer == wire.Primary }

// glance is the time between two questions to the daemon.
const glance = 100 * time.Millisecond

// look asks the daemon. One that has ended with the resource up gets a successor, whatever the action: until then
// applications stand still, and not even their file system can be unmounted.
func (a *agent) look() (state, error) {
	if a.checkName() != nil {
		return nil, nil
	}
	for {
		s, err := a.Volumes(a.resource)
		if err == nil {
			return s, nil
		}
		if control.NotRunning(err) {
			if left, unsure := a.Remembers(a.resource); !left && unsure == nil && a.action != "start" {
				return nil, nil
			}
			if err := a.startDaemon(); err != nil {
				return nil, fmt.Errorf("cannot start drbdd: %w", err)
			}
		}
		if !a.pause(glance) {
			return nil, err
		}
	}
}

// handOver is how long a daemon that is ending may keep the next from starting, with some to spare.
const handOver = 8 * time.Second

func (a *agent) startDaemon() error {
	for end := time.Now().Add(handOver); ; {
		if err := a.StartDaemon(); err == nil || time.Now().After(end) || !a.pause(retry) {
			return err
		}
	}
}

// running is look for actions that need a started resource.
func (a *agent) running() (state, error) {
	s, err := a.look()
	if err == nil && !s.some(up) {
		err = fmt.Errorf("%s is not up on this node; start it first", a.resource)
	}
	return s, err
}
