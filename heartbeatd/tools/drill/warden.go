package drill

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"

	"example.org/classicha.git/heartbeatd/service/drillstate"
	"example.org/classicha.git/heartbeatd/tools/sandbox"
	"example.org/classicha.git/internal/proc"
)

// runWarden opens the views, and closes them after the sandbox has ended and has thereby unmounted them.
func runWarden(ctx context.Context, lock drillstate.Lock) error {
	if err := lock.Take(); err != nil {
		return err
	}
	send(event{Kind: locked})
	job, err := readJob()
	if err != nil {
		return err
	}
	// The PATH of cron lacks drbdadm and e2fsck.
	if err := os.Setenv("PATH", os.Getenv("PATH")+":/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"); err != nil {
		return err
	}
	held := views{scratch: job.Before.Scratch}
	defer func() { _ = held.close() }()
	for _, s := range job.Steps {
		if s.isMirror() && s.Skip == "" {
			if err := held.open(ctx, s.Spec.MirrorName()); err != nil {
				return err
			}
		}
	}
	job.useVolumes(held.volumes)
	last, err := runSandbox(ctx, job)
	if err := errors.Join(err, held.close()); err != nil { // A service whose view has failed is not to blame.
		return err
	}
	send(last)
	return nil
}

// runSandbox passes the events on, except the last one.
func runSandbox(ctx context.Context, job Job) (last event, err error) {
	input, err := proc.MemFile("drill-job")
	if err != nil {
		return last, err
	}
	defer func() { _ = input.Close() }()
	if err := json.NewEncoder(input).Encode(job); err != nil {
		return last, err
	}
	if _, err := input.Seek(0, io.SeekStart); err != nil {
		return last, err
	}
	first := stage(ctx, "init")
	first.SysProcAttr, first.Stdin, first.Stderr = sandbox.Attributes(), input, os.Stderr
	out, err := first.StdoutPipe()
	if err != nil {
		return last, err
	}
	if err := first.Start(); err != nil {
		return last, fmt.Errorf("cannot create the namespaces: %w", err)
	}
	defer func() {
		_ = first.Process.Kill()
		_ = first.Wait()
	}()
	for e := range events(out) {
		if e.Kind == failed || e.Kind == broken || e.Kind == finished {
			send(event{Kind: begun, Subject: "the cleanup"})
			return e, nil
		}
		send(e)
	}
	return last, errors.New("the sandbox ended unexpectedly; the kernel's log shows whether it ran out of memory")
}
