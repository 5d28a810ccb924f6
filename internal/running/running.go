// Package running compares the daemons of this node with their programs on disk, and says how to restart them.
//
// After an upgrade the tools are new while the daemons are still old, so the comparison needs no help from a daemon:
// the kernel names the process that listens on a control socket, and /proc has the program that it runs.
package running

import (
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"time"

	"example.org/classicha.git/internal/proc"
	"example.org/classicha.git/internal/unixsock"
)

// timeout bounds a connection attempt, and a program that prints its version.
const timeout = 5 * time.Second

// Daemon is a running heartbeatd or drbdd.
type Daemon struct {
	Name string
	PID  int
}

// Find returns the daemon that listens on a control socket. It ignores the process of another user, because Versions
// would run that user's program.
func Find(name, socket string) (Daemon, bool) {
	conn, err := net.DialTimeout("unix", socket, timeout)
	if err != nil {
		return Daemon{}, false
	}
	defer func() { _ = conn.Close() }()
	peer, err := unixsock.Peer(conn)
	if err != nil || peer.Pid == 0 || int(peer.Uid) != os.Geteuid() { // The PID is 0 if it is in another namespace.
		return Daemon{}, false
	}
	return Daemon{name, int(peer.Pid)}, true
}

// Versions returns the running and the installed version, if both are known and they differ.
// It starts no process unless the program's file has been replaced.
func (d Daemon) Versions() (running, installed string, differ bool) {
	dir := fmt.Sprintf("/proc/%d/", d.PID)
	link, _ := os.Readlink(dir + "exe")
	path, replaced := strings.CutSuffix(link, " (deleted)")
	if !replaced {
		return "", "", false
	}
	running, installed = d.version(dir+"exe"), d.version(dir+"root"+path)
	return running, installed, running != "" && installed != "" && running != installed
}

func (d Daemon) version(program string) string {
	out, err := proc.MemFile("version")
	if err != nil {
		return ""
	}
	defer func() { _ = out.Close() }()
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	cmd := exec.CommandContext(ctx, program, "--version")
	cmd.Args[0], cmd.Stdout = d.Name, out
	if cmd.Start() != nil || proc.Wait(ctx, cmd) != nil {
		return ""
	}
	return parseVersion(proc.ReadHead(out, 4096))
}

var versionLine = regexp.MustCompile(`(?m)^\w+ ([!-~]+), behaves as .*?( \(commit [\w-]+\))?$`)

// parseVersion extracts the version and the commit from the line that release.Line writes.
func parseVersion(output string) string {
	if m := versionLine.FindStringSubmatch(output); m != nil {
		return m[1] + m[2]
	}
	return ""
}
