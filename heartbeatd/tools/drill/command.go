package drill

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/catalog"
)

// This file runs the operator's command of hb_drill --standby --before.

// Rehearsal is a change that is made to the copy before its services start. The zero value is none.
type Rehearsal struct {
	Command string
	Dir     string // The command runs in this directory, if the sandbox has it.
	Scratch string // This is the --scratch of drbdadm view, or empty.
}

// commandPlace returns how many steps precede the command: all storage, and what follows it up to a service.
func commandPlace(steps []step) (n int) {
	for i, s := range steps {
		if s.Spec.Kind.IsStorage() {
			n = i + 1
		}
	}
	for n < len(steps) && steps[n].Spec.Kind != catalog.Service {
		n++
	}
	return n
}

// rehearse returns false if the drill has ended. Without its storage, the command might change stale files, and pass.
func (a agent) rehearse(ctx context.Context) bool {
	if a.job.Before.Command == "" {
		return true
	}
	if i := slices.IndexFunc(a.job.Steps, func(s step) bool { return s.Spec.Kind.IsStorage() && s.Skip != "" }); i >= 0 {
		send(event{Kind: broken, Text: "the command was not run, because the sandbox has no copy of " + a.job.Steps[i].Resource.Word})
		return false
	}
	return perform("the command", func() event {
		began := time.Now()
		if err := a.runCommand(ctx); err != nil {
			return event{Kind: failed, Text: fmt.Sprintf("%v after %.1f s", err, time.Since(began).Seconds())}
		}
		return event{Kind: succeeded}
	})
}

func (a agent) runCommand(ctx context.Context) error {
	cmd := exec.CommandContext(ctx, "/bin/sh", "-c", a.job.Before.Command) //nolint:gosec // root has given this command.
	cmd.Env = append(os.Environ(), "HA_DRILL=yes", "HA_EMERGENCY=log")
	if _, err := os.Stat(a.job.Before.Dir); err == nil {
		cmd.Dir = a.job.Before.Dir
	}
	output, write := io.Pipe()
	cmd.Stdout, cmd.Stderr, cmd.WaitDelay = write, write, time.Second // A daemon that it has started may keep the output open.
	ended := make(chan error, 1)
	go func() {
		ended <- cmd.Run()
		_ = write.Close()
	}()
	for lines := bufio.NewReaderSize(output, outputWidth); ; {
		line, _, err := lines.ReadLine()
		if err != nil {
			break
		}
		send(event{Kind: printed, Text: string(line)})
	}
	if err := <-ended; !errors.Is(err, exec.ErrWaitDelay) {
		return err
	}
	return nil
}

// outputWidth is where a line of the command is broken, so that hb_drill does not abridge it.
const outputWidth = 480
