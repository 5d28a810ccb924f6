// Package launch starts the daemon's child processes. They run at normal priority, and scripts are kept away from log
// destinations that would block them.
package launch

import (
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"time"

	"example.org/classicha.git/heartbeatd/node/rt"
	"example.org/classicha.git/internal/hlog"
	"example.org/classicha.git/internal/proc"
	"example.org/classicha.git/internal/writer"
)

// Launcher is safe for concurrent use.
type Launcher struct {
	limited       *hlog.Limiter
	starter       rt.Starter
	logDirs       writer.Checker
	syslogStalled atomic.Bool // when the last script was started
}

// New returns a Launcher that logs its warnings to limited.
func New(limited *hlog.Limiter) *Launcher { return &Launcher{limited: limited} }

// ResetOOM sets whether children lose the daemon's protection from the OOM killer. It must precede the first child.
func (l *Launcher) ResetOOM(reset bool) { l.starter.ResetOOM = reset }

// Program starts a child with an unchanged environment.
func (l *Launcher) Program(cmd *exec.Cmd) error { return l.starter.Start(cmd) }

// CheckDir returns why a directory cannot be written.
func (l *Launcher) CheckDir(dir string) error { return l.logDirs.Check(dir) }

// systemLogDir is where the syslog daemon is assumed to write. It stops reading soon after that directory hangs.
const systemLogDir = "/var/log"

// Script starts a script. Scripts, and the library of the OCF agents, write to the log files and to syslog by
// themselves: they would hang or fail with a sick destination, so the script is told to skip it.
func (l *Launcher) Script(cmd *exec.Cmd) error {
	var skip []string
	for _, name := range []string{"HA_LOGFILE", "HA_DEBUGLOG"} {
		path := proc.Getenv(cmd.Env, name)
		if filepath.IsAbs(path) && !strings.HasPrefix(path, "/dev/") && l.logDirs.Check(filepath.Dir(path)) != nil {
			skip = append(skip, name+"=/dev/null")
		}
	}
	if facility := proc.Getenv(cmd.Env, "HA_LOGFACILITY"); facility != "" && facility != "none" {
		if l.syslogIsStalled() || l.logDirs.Check(systemLogDir) == writer.ErrHangs {
			skip = append(skip, "HA_LOGFACILITY=none")
		}
	}
	if len(skip) > 0 {
		l.limited.Log("script logs", hlog.Warn, "a log destination is full, read-only or hanging: scripts run with "+strings.Join(skip, " "))
		cmd.Env = append(append(cmd.Env[:len(cmd.Env):len(cmd.Env)], skip...), "HA_LOGD=no")
	}
	return l.Program(cmd)
}

// syslogIsStalled waits for a full queue of the syslog daemon to drain, unless it was stalled the last time too.
func (l *Launcher) syslogIsStalled() bool {
	wait := time.Second
	if l.syslogStalled.Load() {
		wait = 0
	}
	stalled := hlog.SyslogStaysStalled(hlog.SyslogSocket, wait)
	l.syslogStalled.Store(stalled)
	return stalled
}
