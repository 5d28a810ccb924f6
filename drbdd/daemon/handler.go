package daemon

import (
	"cmp"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/drbdd/control"
	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/internal/emergency"
	"example.org/classicha.git/internal/proc"
)

// handlerLimit bounds a handler: one that hangs must not keep the resource
// waiting for ever. The original has no limit.
const handlerLimit = 10 * time.Minute

// exitKilled is the exit code of a handler that did not end by itself.
const exitKilled = 255

// runHandler runs the helper program for a handler (drbd-cli 7).
func (r *resource) runHandler(a replica.RunHandler) {
	name := r.name
	target, prefix := name, "drbd "+name
	if v := r.volume(a.Vol); a.Vol >= 0 && v != nil {
		target, prefix = fmt.Sprintf("minor-%d", v.minor), "block "+v.name()
	}
	code, notes := 0, []string(nil)
	if prog := r.s.set.Helper; prog != "" {
		r.s.helper(control.Helper{Resource: name, Volume: a.Vol, Name: a.Name})
		if !a.Again {
			r.s.logf(replica.Info, prefix, "helper command: %s %s %s", prog, a.Name, target)
		}
		code, notes = r.runHelper(a.Name, target, a.Again)
		if !a.Again {
			for _, l := range notes {
				r.s.logf(replica.Warn, "drbd "+r.name, "%s", l)
			}
			r.s.logf(replica.Info, prefix, "helper command: %s %s %s exit code %d (%#x)", prog, a.Name, target, code, code<<8)
		}
		r.s.helper(control.Helper{Resource: name, Volume: a.Vol, Name: a.Name, Done: true, Code: code})
	}
	done := replica.HandlerDone{ID: a.ID, Code: code}
	if strings.HasPrefix(a.Name, "before-resync-") && slices.Contains(notes, control.HandlerNotRun) {
		r.finishUnrunHandler(done, a.Name, target)
		return
	}
	r.loop.post(done)
}

// helperCommand returns a call of the helper. If file is empty, the configuration is that of the daemon's settings.
func (s *Server) helperCommand(file string, args ...string) proc.Command {
	if file = cmp.Or(file, s.set.Config); file != "" {
		args = append([]string{"-c", file}, args...)
	}
	cmd := proc.Command{Path: s.set.Helper, Args: args, Timeout: handlerLimit}
	// The original's drbdadm asks the kernel module for its version; we have none (drbd-cli 2.1).
	cmd.Env = []string{"HOME=/", "TERM=linux", "PATH=/sbin:/usr/sbin:/bin:/usr/bin", "DRBD_DRIVER_VERSION_OVERRIDE=" + Version}
	for _, k := range []string{"DRBDD_SOCKET", emergency.Variable} {
		if v := os.Getenv(k); v != "" {
			cmd.Env = append(cmd.Env, k+"="+v)
		}
	}
	return cmd
}

// runHelper returns the exit code and the notes of the helper. A helper that cannot be run counts as 0, as
// the original has it.
func (r *resource) runHelper(name, target string, again bool) (code int, lines []string) {
	call := name + " " + target
	if pgid, ok := r.s.unkillable.Load(call); ok && proc.GroupRuns(pgid.(int)) {
		if !again {
			r.s.logf(replica.Error, "drbd "+r.name, "handler %s is not run: its previous call (process group %d) cannot be killed", name, pgid)
		}
		return exitKilled, nil
	}
	r.s.unkillable.Delete(call)
	cmd := r.s.helperCommand("", name, target)
	r.mu.Lock()
	remote := r.remote
	r.mu.Unlock()
	if a, err := parseAddr(remote); err == nil {
		cmd.Env = append(cmd.Env, "DRBD_PEER_AF="+family(a), "DRBD_PEER_ADDRESS="+a.Addr().String())
	}
	notes, err := control.NewNotes()
	if err == nil {
		cmd.Env = append(cmd.Env, notes.Env())
		cmd.Start = func(c *exec.Cmd) error {
			c.ExtraFiles = []*os.File{notes.File()}
			return c.Start()
		}
		defer func() { lines = notes.Lines() }()
	}
	res := proc.Run(r.ctx, cmd)
	switch code, err := res.ExitCode(); {
	case err == nil:
		return code, nil
	case res.Group == 0:
		r.s.logf(replica.Error, "drbd "+r.name, "helper %s cannot be run: %v", cmd.Path, err)
		return 0, nil
	case errors.Is(err, proc.ErrUnkillable):
		r.s.unkillable.Store(call, res.Group)
		r.s.logf(replica.Error, "drbd "+r.name, "handler %s cannot be killed and is treated as failed; it is probably waiting for a disk", name)
	}
	return exitKilled, nil
}

func family(a netip.AddrPort) string {
	if a.Addr().Is4() {
		return "ipv4"
	}
	return "ipv6"
}
