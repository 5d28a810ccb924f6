// Package local finds out why the daemon of this machine gives no View.
package local

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/node/ctl"
	"example.org/classicha.git/heartbeatd/node/drbd"
	"example.org/classicha.git/heartbeatd/node/state"
	"example.org/classicha.git/heartbeatd/node/sysenv"
	"example.org/classicha.git/heartbeatd/status/overview"
)

// Cause explains the error of a request for the View. Its subject is the name of this machine. The configuration is in dir.
func Cause(err error, socket, dir string) overview.Problem {
	host, _ := os.Hostname()
	node := strings.ToLower(host)
	switch {
	case errors.Is(err, fs.ErrPermission):
		return overview.NoAccess(node)
	case !errors.Is(err, ctl.ErrNotRunning):
		return overview.NoAnswer(node, "heartbeat does not answer on "+node+": "+err.Error())
	case socket != config.ControlSocket: // The files and processes of this machine may belong to another node.
		return overview.NotRunning(node)
	}
	if _, s := state.CheckPID(config.PIDFile); s == state.Running {
		return overview.NoSocket(node)
	}
	file := filepath.Join(dir, config.HACfName)
	if _, err := os.Stat(file); errors.Is(err, fs.ErrNotExist) {
		return overview.NoCluster(node, file)
	}
	if c, _ := config.Load(sysenv.Files(dir), sysenv.Env(dir)); c != nil && c.HA != nil && len(c.HA.Nodes) > 0 && !slices.Contains(c.HA.Nodes, c.HA.Node) {
		return overview.UnknownHost(node, c.HA.SameHost())
	}
	if pid := BootWait(os.DirFS("/proc")); pid != "" {
		return overview.BootWait(node, pid, drbd.Disks(context.Background()))
	}
	return overview.NotRunning(node)
}

// BootWait returns the PID of the process with which DRBD's boot script waits for the peer, or "" if there is none.
func BootWait(proc fs.FS) (pid string) {
	names, _ := fs.Glob(proc, "[0-9]*/comm")
	for _, name := range names {
		// The command line of another process may be unreadable while that process waits for a disk.
		if comm, _ := fs.ReadFile(proc, name); !strings.HasPrefix(string(comm), "drbdadm") {
			continue
		}
		pid := path.Dir(name)
		if args, _ := fs.ReadFile(proc, pid+"/cmdline"); slices.Contains(strings.Split(string(args), "\x00"), "wait-con-int") {
			return pid
		}
	}
	return ""
}
