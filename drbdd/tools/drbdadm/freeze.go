package drbdadm

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"slices"
	"syscall"

	"example.org/classicha.git/drbdd/control"
	"example.org/classicha.git/drbdd/snapshot/snapshots"
	"example.org/classicha.git/drbdd/wire"
)

// freezeScript keeps a file system frozen until its standard input closes, and for at most a minute. It runs in a
// session of its own, so the file system is thawed even if drbdadm is killed or stopped. The daemon cannot do this: if
// it were killed in FIFREEZE, its thread would wait for ever for its own device.
const freezeScript = `trap '' HUP INT TERM PIPE
PATH=$PATH:/usr/sbin:/sbin
fsfreeze --freeze "$0" || exit
echo
timeout -s KILL 60 cat; late=$?
fsfreeze --unfreeze "$0" || exit
[ $late = 0 ] || { echo "it was thawed early, so the snapshot may be only crash-consistent" >&2; exit 1; }`

// freezer holds file systems frozen.
type freezer struct{ thaws []func() error }

// freeze freezes all file systems of a resource.
func (t *tool) freeze(x target, f *freezer) error {
	r, err := t.runningResource(x)
	if err != nil {
		return err
	}
	if r.View.Role != wire.Primary {
		return errors.New("--freeze works only on the Primary; omit it to take a crash-consistent snapshot here")
	}
	var devices []string
	for _, v := range r.Volumes {
		devices = append(devices, v.Device)
	}
	points, err := snapshots.MountPoints(devices)
	if err != nil {
		return err
	}
	if len(points) == 0 {
		return errors.New("--freeze found no mounted file system on this resource; omit it to take a crash-consistent snapshot")
	}
	for _, point := range points {
		if err := f.add(point); err != nil {
			return fmt.Errorf("cannot freeze %w", err)
		}
	}
	return nil
}

func (f *freezer) add(point string) error {
	var messages bytes.Buffer
	cmd := exec.Command("/bin/sh", "-c", freezeScript, point)
	cmd.Stderr, cmd.SysProcAttr = &messages, &syscall.SysProcAttr{Setsid: true}
	hold, errIn := cmd.StdinPipe()
	ready, errOut := cmd.StdoutPipe()
	err := errors.Join(errIn, errOut)
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		return fmt.Errorf("%s: %w", point, err)
	}
	thaw := func() error {
		_ = hold.Close()
		if err := cmd.Wait(); err != nil {
			return fmt.Errorf("%s: %s (%w)", point, bytes.TrimSpace(messages.Bytes()), err)
		}
		return nil
	}
	if _, err := io.ReadFull(ready, make([]byte, 1)); err != nil {
		return cmp.Or(thaw(), err)
	}
	f.thaws = append(f.thaws, thaw)
	return nil
}

func (f *freezer) thaw() (err error) {
	for _, thaw := range slices.Backward(f.thaws) {
		err = errors.Join(err, thaw())
	}
	return err
}

// runningResource returns the daemon's status of the target's resource.
func (t *tool) runningResource(x target) (control.Resource, error) {
	all, err := t.env.Status(context.Background())
	if err != nil {
		return control.Resource{}, err
	}
	i := slices.IndexFunc(all, func(r control.Resource) bool { return r.View.Name == x.res.Name })
	if i < 0 {
		return control.Resource{}, fmt.Errorf("the resource is not up; run drbdadm up %s first", x.res.Name)
	}
	return all[i], nil
}
