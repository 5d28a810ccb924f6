package drbdadm

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"

	"example.org/classicha.git/drbdd/control"
)

// This file tells drbdd which commands to repeat, and when to stop that.

// endRetriesCommand is for the init script.
const endRetriesCommand = "sh-end-retries"

// endRetries handles the commands that must end the retries even if they fail, or if they do not need the daemon.
func (t *tool) endRetries() {
	if slices.Contains([]string{endRetriesCommand, "down", "disconnect", "detach", "invalidate", "create-md", "wipe-md", "set-gi"}, t.cmd.name) {
		t.notifyDaemon(control.Request{Cmd: control.CmdEndRetries, Minor: -1})
	}
}

// requestRetries passes on what the command of the boot has left undone. A disk that has failed to attach is not
// among that: the peer may be written meanwhile, which only attachOrAwait allows for.
func (t *tool) requestRetries(code int, err error) {
	if t.cmd == nil || t.cmd.name != control.RetryAdjust || t.stacked || t.skipDisk || t.skipNet || code == 0 && err == nil {
		return
	}
	q := control.Request{Cmd: control.CmdRetry, Minor: -1, Options: map[string]string{}}
	if t.configFile != "" {
		q.Options["config"], _ = filepath.Abs(t.configFile)
	}
	switch {
	case t.plan.failed != nil:
		for _, r := range t.conf.Resources {
			if t.plan.failed[r] {
				q.Args = append(q.Args, control.RetryAdjust, r.Name)
			} else if slices.Contains(t.plan.unconnected, r) {
				q.Args = append(q.Args, control.RetryConnect, r.Name)
			}
		}
	case t.hasConfiguration(err):
		for _, name := range t.names {
			q.Args = append(q.Args, control.RetryAdjust, name)
		}
	}
	t.notifyDaemon(q)
}

// hasConfiguration is false on a new installation, where the first resource must wait for its metadata.
func (t *tool) hasConfiguration(failure error) bool {
	if t.conf == nil {
		file, _ := t.chooseFile()
		_, err := os.Stat(file)
		return err == nil
	}
	return !errors.Is(failure, errNoResources)
}

// noteUnrunHandler tells drbdd that a failure is not the answer of a handler.
func (t *tool) noteUnrunHandler(code int, err error) {
	if t.cmd != nil && t.cmd.group == handlerGroup && !t.handlerAnswers && (code != 0 || err != nil) && t.env.Note != nil {
		t.env.Note(control.HandlerNotRun)
	}
}

// notifyDaemon reports no error, because drbdd may not run, and an older one lacks these commands.
func (t *tool) notifyDaemon(q control.Request) {
	if t.dry || t.env.Socket == "" {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), procLimit)
	defer cancel()
	_, _ = control.Call(ctx, t.env.Socket, q)
}
