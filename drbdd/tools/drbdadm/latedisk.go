package drbdadm

import (
	"context"
	"io"
	"os"
	"syscall"

	"example.org/classicha.git/drbdd/config"
	"example.org/classicha.git/drbdd/control"
	"example.org/classicha.git/drbdd/control/options"
	"example.org/classicha.git/drbdd/status/drbddiff"
)

// attachOrAwait is attachSteps, but at a boot it leaves a missing disk to drbdd, which attaches it when it appears.
func (t *tool) attachOrAwait(x target) (step string, code int, err error) {
	late := t.plan.progress && t.env.Socket != "" && (isAbsent(x.vol.Disk) || isAbsent(metaDev(x.vol)))
	step, code, err = t.attachSteps(x)
	if late && code != 0 {
		t.awaitDisk(x)
	}
	return step, code, err
}

// isAbsent is also true of a RAID or a loop device that has its node, but has not been started.
func isAbsent(device string) bool {
	f, err := os.OpenFile(device, os.O_RDONLY|syscall.O_NONBLOCK, 0)
	if err != nil {
		return true
	}
	defer func() { _ = f.Close() }()
	size, err := f.Seek(0, io.SeekEnd)
	return err != nil || size == 0
}

// awaitDisk reports no error, because the attach has already failed, and an older drbdd lacks the command.
func (t *tool) awaitDisk(x target) {
	q := control.Request{Cmd: "await-disk", Minor: x.vol.Minor, Args: []string{x.vol.Disk, metaDev(x.vol), x.vol.MetaIndex}, Options: map[string]string{}}
	args, _ := t.diskArgs(x.res, x.vol)
	for _, o := range drbddiff.Parsed(config.SectionDisk, args) {
		value, err := options.Value(o.Def, o.Value)
		if err != nil {
			return
		}
		q.Options[o.Name] = value
	}
	ctx, cancel := context.WithTimeout(context.Background(), procLimit)
	defer cancel()
	_, _ = control.Call(ctx, t.env.Socket, q)
}
