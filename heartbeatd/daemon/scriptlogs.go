package daemon

import (
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"example.org/classicha.git/internal/hlog"
	"example.org/classicha.git/internal/proc"
	"example.org/classicha.git/internal/writer"
)

// systemLogDir is where the syslog daemon is assumed to write. It stops reading soon after that directory hangs.
const systemLogDir = "/var/log"

// startScript starts a script. Scripts, and the library of the OCF agents, write to the log files and to syslog by
// themselves: they would hang or fail with a sick destination, so the script is told to skip it.
func (d *Daemon) startScript(cmd *exec.Cmd) error {
	var skip []string
	for _, name := range []string{"HA_LOGFILE", "HA_DEBUGLOG"} {
		path := proc.Getenv(cmd.Env, name)
		if filepath.IsAbs(path) && !strings.HasPrefix(path, "/dev/") && d.logDirs.Check(filepath.Dir(path)) != nil {
			skip = append(skip, name+"=/dev/null")
		}
	}
	if facility := proc.Getenv(cmd.Env, "HA_LOGFACILITY"); facility != "" && facility != "none" {
		if d.syslogIsStalled() || d.logDirs.Check(systemLogDir) == writer.ErrHangs {
			skip = append(skip, "HA_LOGFACILITY=none")
		}
	}
	if len(skip) > 0 {
		d.often.Log("script logs", hlog.Warn, "a log destination is full, read-only or hanging: scripts run with "+strings.Join(skip, " "))
		cmd.Env = append(append(cmd.Env[:len(cmd.Env):len(cmd.Env)], skip...), "HA_LOGD=no")
	}
	return d.starter.Start(cmd)
}

// syslogIsStalled waits for a full queue of the syslog daemon to drain, unless it was stalled the last time too.
func (d *Daemon) syslogIsStalled() bool {
	wait := time.Second
	if d.syslogStalled.Load() {
		wait = 0
	}
	stalled := hlog.SyslogStaysStalled(hlog.SyslogSocket, wait)
	d.syslogStalled.Store(stalled)
	return stalled
}
