package tools

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/node/ctl"
	"example.org/classicha.git/heartbeatd/node/state"
)

// What the daemon's scripts have in their environment besides the original's variables.
const (
	ControlEnv = ctl.ControlEnv // its control socket
	JobEnv     = ctl.JobEnv     // the job that waits for the script
)

const (
	restartWait = 15 * time.Second // for a daemon that has just been started, or executes itself again
	busyWait    = 30 * time.Minute // for what the daemon moves itself: as long as scripts may take
)

// errNoDaemon: this command has to act itself.
var errNoDaemon = errors.New("no daemon manages the groups")

// throughDaemon has the daemon of this machine start or stop a group, if there is one. The
// error is errNoDaemon, or a sentence.
func (m *manager) throughDaemon(ctx context.Context, verb, key string) (exit int, err error) {
	path := os.Getenv(ControlEnv)
	if path == "" {
		if m.dir != config.HADir {
			return 0, errNoDaemon // somebody's other directory
		}
		path = config.ControlSocket
	}
	caller := ""
	if os.Getenv("HA_TAKEOVER") == "daemon" {
		caller = "rc"
	}
	ctx, cancel := context.WithTimeout(ctx, busyWait)
	defer cancel()
	for end := time.Now().Add(restartWait); ; time.Sleep(200 * time.Millisecond) {
		r, err := ctl.Group(ctx, path, verb, key, os.Getenv(JobEnv), caller)
		switch {
		case errors.Is(err, ctl.ErrNotRunning) && !daemonRuns():
			return 0, errNoDaemon
		case (errors.Is(err, ctl.ErrNotRunning) || errors.Is(err, ctl.ErrLost)) && time.Now().Before(end):
			continue // it starts, or executes itself again
		case err != nil:
			return 1, err
		}
		switch r.Verdict {
		case "done":
			return 0, nil
		case "failed":
			return max(r.Exit, 1), nil
		case "yours", "unmanaged":
			return 0, errNoDaemon
		}
		return 1, errors.New(r.Text)
	}
}

// daemonRuns: a heartbeatd runs here, though nobody answers. The original's daemon has no
// control socket, and wants its scripts to act.
func daemonRuns() bool {
	pid, st := state.CheckPID(envOr("HA_PIDFILE", config.PIDFile))
	if st != state.Running {
		return false
	}
	exe, _ := os.Readlink(fmt.Sprintf("/proc/%d/exe", pid))
	return filepath.Base(strings.TrimSuffix(exe, " (deleted)")) != "heartbeat"
}
