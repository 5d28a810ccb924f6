package daemon

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/daemon/internal/resources"
	"example.org/classicha.git/heartbeatd/network/resolve"
	"example.org/classicha.git/heartbeatd/node/ctl"
	"example.org/classicha.git/heartbeatd/node/state"
	"example.org/classicha.git/internal/fdwait"
	"example.org/classicha.git/internal/hlog"
	"example.org/classicha.git/internal/redact"
	"example.org/classicha.git/internal/sdnotify"
	"example.org/classicha.git/internal/writer"
)

// Exit codes of heartbeat (heartbeat-config 6).
const (
	exitNoMedium  = 1
	exitStale     = 1 // -s
	exitUnstopped = 1 // -k
	exitUsage     = 2
	exitStopped   = 3 // -s
	exitNoRight   = 4
	exitConfig    = config.ExitConfigError
)

// hlogFlush bounds waits for the log.
const hlogFlush = time.Second

// Main is the command heartbeat (heartbeatd). args is what follows the name by which it
// was called, and is the end of os.Args. It returns the exit code; a daemon returns when
// it has stopped.
func Main(args []string, stdout, stderr io.Writer) int {
	o, ok := parseOptions(os.Args[0], args, stderr)
	if !ok {
		return exitUsage
	}
	p := DefaultPaths()
	switch o.command {
	case cmdVersion:
		fmt.Fprintln(stdout, version)
		return 0
	case cmdVersions:
		_, _ = fmt.Fprintln(stdout, Versions())
		return 0
	case cmdDefaults:
		config.PrintDefaults(stdout, o.wiki)
		return 0
	case cmdHelp:
		fmt.Fprint(stdout, helpText)
		return 0
	case cmdStatus:
		return status(p, stdout)
	case cmdKill:
		return kill(p, stderr)
	case cmdReload:
		if pid, st := state.CheckPID(p.PID); st == state.Running {
			return reloadOther(p, o, pid, stderr)
		}
	}
	return start(p, o, args, stderr)
}

// start checks what can be checked before detaching and goes on in the daemon's process.
func start(p Paths, o options, args []string, stderr io.Writer) int {
	if o.restart || isChild() {
		return run(p, o, args)
	}
	if sdnotify.FromEnv() != "" {
		o.crashed = readFilesInUse(p)
	}
	l, found := loadFor(p.Conf, o)
	lines, ok := config.StartLog(found)
	if !ok {
		sayOnce(l.Config, stderr, lines)
		if isUnknownHost(l.Config) && startedByBoot() {
			awaitHostName(p.Conf)
			return start(p, o, args, stderr)
		}
		return exitConfig
	}
	if pid, st := state.CheckPID(p.PID); st == state.Running {
		sayOnce(l.Config, stderr, alreadyRunning(pid))
		return 0
	}
	if o.foreground {
		return run(p, o, args)
	}
	return detach(stderr)
}

func alreadyRunning(pid int) []config.LogLine {
	return []config.LogLine{{Level: "info", Text: fmt.Sprintf("heartbeat: already running [pid %d].", pid)}}
}

// sayOnce logs lines of a process that will not become a daemon.
func sayOnce(c *config.Config, stderr io.Writer, lines []config.LogLine) {
	if writer.Start((*exec.Cmd).Start) == nil { // a log file on a frozen file system must not block the command
		defer writer.Stop(hlogFlush)
	}
	log := hlog.New(hlog.Options{Entity: "heartbeat"}, logConfig(c, stderr))
	logStart(log, stderr, lines)
	log.Close()
}

// nodeName is our own name as the cluster knows it.
func nodeName(p Paths) string {
	l, _ := precheck(p.Conf, resolve.Default)
	if l.HA != nil && l.HA.Node != "" {
		return l.HA.Node
	}
	name, _ := os.Hostname()
	return name
}

// status is -s.
func status(p Paths, stdout io.Writer) int {
	pid, st := state.CheckPID(p.PID)
	switch st {
	case state.Running:
		host, _ := os.Hostname()
		fmt.Fprintf(stdout, "heartbeat OK [pid %d et al] is running on %s [%s]...\n", pid, host, nodeName(p))
		return 0
	case state.StalePID:
		fmt.Fprintln(stdout, "heartbeat is stopped. No process")
		return exitStale
	}
	fmt.Fprintln(stdout, "heartbeat is stopped. No process")
	return exitStopped
}

// kill is -k: ask for a graceful stop and wait for the end, however long it takes.
func kill(p Paths, stderr io.Writer) int {
	pid, st := state.CheckPID(p.PID)
	if st != state.Running {
		fmt.Fprintln(stderr, "INFO: Heartbeat already stopped.")
		return 0
	}
	fd, fdErr := unix.PidfdOpen(pid, 0)
	if fdErr == nil {
		defer unix.Close(fd)
	}
	if err := syscall.Kill(pid, syscall.SIGTERM); err != nil {
		if errors.Is(err, syscall.ESRCH) {
			return 0
		}
		fmt.Fprintf(stderr, "ERROR: Cannot stop heartbeat [pid %d]: %v\n", pid, err)
		return exitNoRight
	}
	for {
		if fdErr != nil {
			time.Sleep(100 * time.Millisecond)
		} else if ended, _ := fdwait.Ready(fd, unix.POLLIN, fdwait.Forever); ended {
			return reportUnstopped(p, stderr)
		}
		if now, st := state.CheckPID(p.PID); st != state.Running || now != pid {
			return reportUnstopped(p, stderr)
		}
	}
}

// reloadOther is -r with a daemon running.
func reloadOther(p Paths, o options, pid int, stderr io.Writer) int {
	c, found := precheck(p.Conf, resolve.Default)
	lines, ok := config.StartLog(found)
	if !ok {
		// The lines before this one are Heartbeat's, which say "not started" for a reload too.
		keeps := fmt.Sprintf("The reload is refused: heartbeat [pid %d] continues with its current configuration.", pid)
		sayOnce(c, stderr, append(lines, config.LogLine{Level: "ERROR", Text: keeps}))
		return config.ExitReloadError
	}
	sayOnce(c, stderr, []config.LogLine{{Level: "info", Text: fmt.Sprintf("Signalling heartbeat pid %d to reread config files", pid)}})
	if reached, refusal := requestReload(p, stderr); refusal != nil {
		_, _ = fmt.Fprintf(stderr, "ERROR: heartbeat [pid %d] has refused the reload and keeps its current configuration: %v\n", pid, refusal)
		return config.ExitReloadError
	} else if reached {
		return 0
	}
	if err := syscall.Kill(pid, syscall.SIGHUP); err != nil {
		fmt.Fprintf(stderr, "ERROR: Cannot signal heartbeat [pid %d]: %v\n", pid, err)
		return exitNoRight
	}
	return 0
}

// requestReload uses the control socket, which returns a refusal as a signal cannot. It waits for the end of
// a restart in place.
func requestReload(p Paths, stderr io.Writer) (reached bool, refusal error) {
	if os.Geteuid() != 0 {
		return false, nil
	}
	before, viewErr := ctl.View(context.Background(), p.control())
	c, err := ctl.Dial(context.Background(), p.control())
	if err != nil {
		return false, nil
	}
	defer func() { _ = c.Close() }()
	var reply reloadReply
	if err := c.Call(context.Background(), &reply, "reload"); errors.Is(err, ctl.ErrLost) {
		reply.Restarts = true // The restart has closed the socket first.
	} else if err != nil {
		return true, err
	}
	if reply.Restarts && viewErr == nil && before.CommUp && !awaitRejoin(p, before) {
		_, _ = fmt.Fprintf(stderr, "WARN: heartbeat has accepted the reload, but has not restarted and rejoined the cluster within %v; check hb mon before the next step\n", rejoinLimit)
	}
	return true, nil
}

// executable is the program to execute again: the one that stands where we were called
// from, so that an upgrade takes effect, or else ourselves.
var executable = func() string {
	if exe, err := os.Executable(); err == nil {
		if st, err := os.Stat(exe); err == nil && st.Mode().IsRegular() && filepath.IsAbs(exe) {
			return exe
		}
	}
	return "/proc/self/exe"
}

// reportUnstopped names the groups that a daemon which has just ended could not stop, and returns the exit code of -k.
func reportUnstopped(p Paths, stderr io.Writer) int {
	record, _ := resources.ReadLedger(p.running()) // without the file, no group was ever started
	left := record.Unfinished
	if len(left) == 0 {
		return 0
	}
	for _, key := range slices.Sorted(maps.Keys(left)) {
		why := "heartbeat exited before the stop scripts finished"
		if stuck := left[key]; stuck != nil {
			why = stuck.Reason
		}
		_, _ = fmt.Fprintf(stderr, "ERROR: group %s could not be stopped: %s\n", redact.Word(key), why)
	}
	_, _ = fmt.Fprintln(stderr, "ERROR: heartbeat has ended, but resources may still run here while another node takes over. Stop them by hand or power this node off.")
	return exitUnstopped
}
