package drbdadm

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"strconv"
	"syscall"
	"time"

	"example.org/classicha.git/drbdd/control"
	"example.org/classicha.git/drbdd/snapshot/views"
	"example.org/classicha.git/internal/proc"
)

// interrupted is the cause of a context that a signal has ended.
type interrupted syscall.Signal

func (i interrupted) Error() string { return syscall.Signal(i).String() }

// viewUser works with a view until it is finished or ctx ends, and returns an exit code.
type viewUser func(ctx context.Context, x target, v views.Opened) (int, error)

// withView opens a view that the daemon removes if this process dies, calls use, and closes the view.
// It returns 0 only if the view has worked the whole time: a backup program may skip what it cannot read.
func (t *tool) withView(x target, q control.Request, use viewUser) int {
	ctx, stop := context.WithCancelCause(context.Background())
	defer stop(nil)
	stopOnSignal(ctx, stop)
	// The connection outlasts a signal, so that the command can be stopped before its view goes.
	connection, disconnect := context.WithCancel(context.Background())
	defer disconnect()
	opened := make(chan views.Opened, 1)
	q.Resource, q.Minor = x.res.Name, -1
	go func() { stop(t.followView(connection, q, opened)) }()

	var v views.Opened
	select {
	case v = <-opened:
	case <-ctx.Done():
		return t.viewFailed(x, context.Cause(ctx))
	}
	t.printNotices(v.Warnings)
	code, err := use(ctx, x, v)
	err = cmp.Or(context.Cause(ctx), err)
	closeErr := t.closeHeldView(x, v.ID)
	if _, signalled := errors.AsType[interrupted](err); signalled || errors.Is(err, errViewEnded) {
		closeErr = nil
	}
	if err = errors.Join(err, closeErr); err != nil {
		return t.viewFailed(x, err)
	}
	return code
}

func stopOnSignal(ctx context.Context, stop context.CancelCauseFunc) {
	signals := make(chan os.Signal, 1)
	for _, s := range []os.Signal{syscall.SIGINT, syscall.SIGTERM, syscall.SIGHUP} {
		if !signal.Ignored(s) { // as under nohup
			signal.Notify(signals, s)
		}
	}
	go func() {
		select {
		case s := <-signals:
			stop(interrupted(s.(syscall.Signal)))
		case <-ctx.Done():
		}
	}()
}

var errViewEnded = errors.New("the view was closed while it was in use")

// followView sends the view to opened, and returns why it could not be opened or why it has ended.
func (t *tool) followView(ctx context.Context, q control.Request, opened chan<- views.Opened) error {
	var v views.Opened
	var refusal error
	err := control.Follow(ctx, t.env.Socket, q, func(a control.Answer) bool {
		if refusal = decodeAnswer(a, &v); refusal == nil {
			opened <- v
		}
		return refusal == nil
	})
	if err = cmp.Or(refusal, err); v.ID != "" {
		return fmt.Errorf("%w: %w", errViewEnded, err)
	}
	return err
}

// closeHeldView returns an error also if the view had I/O errors.
func (t *tool) closeHeldView(x target, id string) error {
	q := control.Request{Cmd: "view-close", Args: []string{id}, Options: map[string]string{"force": "yes"}}
	var closed views.Closed
	err := t.callDaemon(x, q, &closed)
	if closed.IOError != "" {
		return fmt.Errorf("the view had I/O errors: %s", closed.IOError)
	}
	return err
}

func (t *tool) viewFailed(x target, err error) int {
	if s, ok := errors.AsType[interrupted](err); ok {
		return 128 + int(s)
	}
	return t.commandFailed(x, err)
}

// holdView is --hold.
func (t *tool) holdView(ctx context.Context, _ target, v views.Opened) (int, error) {
	if err := t.printView(v.Description); err != nil {
		return 0, err
	}
	ctx, inputEnded := context.WithCancel(ctx)
	go func() {
		defer inputEnded()
		_, _ = io.Copy(io.Discard, t.in)
	}()
	<-ctx.Done()
	return 0, nil
}

// execInView is --exec.
func (t *tool) execInView(ctx context.Context, x target, v views.Opened) (code int, err error) {
	text, _ := t.ownOption("exec")
	cmd := exec.Command("/bin/sh", "-c", proc.WithCallersUmask(text))
	cmd.Stdin, cmd.Stdout, cmd.Stderr = t.in, t.out, t.err
	dataTime := ""
	if !v.Source.DataTime.IsZero() {
		dataTime = v.Source.DataTime.Format(time.RFC3339)
	}
	env := []string{
		"DRBD_RESOURCE=" + x.res.Name, "DRBD_SNAPSHOT=" + v.Snapshot, "DRBD_VIEW=" + v.ID, "DRBD_SNAPSHOT_ID=" + v.Source.ID,
		"DRBD_SNAPSHOT_NODE=" + v.Source.Node, "DRBD_DATA_STATE=" + string(v.Source.DataState), "DRBD_DATA_TIME=" + dataTime,
	}
	for _, d := range v.Volumes {
		env = append(env, fmt.Sprintf("DRBD_VIEW_DEVICE_%d=%s", d.Volume, d.Path))
	}
	// With several volumes it is empty, so that a script for one volume fails instead of saving a part of the data.
	only := ""
	if len(v.Volumes) == 1 {
		only = v.Volumes[0].Path
	}
	if t.mountsView() {
		tag, _ := t.ownOption("mount-tag")
		place, mountErr := mountView(x.res.Name, tag, v)
		if mountErr != nil {
			return 0, mountErr
		}
		defer func() { err = errors.Join(err, place.Release()) }()
		cmd.Dir = place.Dir
	}
	cmd.Env = append(cmd.Environ(), append(env, "DRBD_VIEW_DEVICE="+only, "DRBD_VIEW_DIR="+cmd.Dir)...)
	return runTree(ctx, cmd)
}

func mountView(resource, tag string, v views.Opened) (*views.MountPlace, error) {
	place, err := views.ReserveMount(v.MountDir, resource, tag)
	if err != nil {
		return nil, err
	}
	for _, d := range v.Volumes {
		sub := ""
		if len(v.Volumes) > 1 {
			sub = strconv.Itoa(d.Volume)
		}
		if err := place.Mount(d.Path, sub); err != nil {
			err = fmt.Errorf("cannot mount volume %d: %w; with --no-mount the command gets the device instead", d.Volume, err)
			return nil, errors.Join(err, place.Release())
		}
	}
	return place, nil
}
