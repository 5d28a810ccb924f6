// Package vm runs a libvirt guest from a mirror. It does the work of the resource script VirtualMachine, of
// "hb add vm", and of hb_check for guests.
//
// All that belongs to a guest is in one directory, which has the guest's name. libvirt has no definition of its own: a
// start creates a transient domain, which disappears when it stops. So nothing can start the guest on the standby.
//
// A stop saves the memory of a healthy guest in that directory, and a start restores it if no file of the guest has
// changed since. Any other stop shuts the guest down or destroys it, and the next start boots it.
//
// Snapshots, block jobs and hotplug change the disks of a running guest. A watcher records them in the directory, and
// a start writes them into the definition. A boot is refused if the record and the files leave a doubt.
package vm

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"example.org/classicha.git/heartbeatd/node/resource"
	"example.org/classicha.git/internal/pace"
)

// These are in a guest's directory.
const (
	definitionFile = "domain.xml"
	tpmDir         = "tpm"
	memoryFile     = "memory.save"
	sealFile       = "memory.json"
	recordFile     = "disks.json"
	reserveFile    = "reserve"
)

// These are libvirt's directories.
const (
	libvirtState = "/var/lib/libvirt"
	libvirtRun   = "/run/libvirt/qemu"
)

// Exit codes, as in LSB and OCF.
const (
	exitOK       = 0
	exitFailed   = 1
	exitUsage    = 2
	exitUnknown  = 4
	exitStopped  = 7
	exitDegraded = 190
)

const (
	defaultLimit = 15 * time.Minute // This is the timeout of an operation that the daemon has not called.
	answerLimit  = 30 * time.Second // This is how long libvirtd may take to answer, or to restart.
	pollInterval = 250 * time.Millisecond
	bootLimit    = 5 * time.Minute // This is how long a guest may take to start its agent.
	fileLimit    = 2 * time.Second // This is how long a monitor waits for the mirror, which may be suspended.
)

// agent is one call of the resource script.
type agent struct {
	Node
	dir, name      string
	root           string // This is the prefix of libvirt's directories. It is empty except in tests.
	limit          time.Duration
	stdout, stderr io.Writer
}

// Main runs DIRECTORY OPERATION and returns the exit code.
func Main(args []string, stdout, stderr io.Writer) int {
	if len(args) != 2 {
		_, _ = fmt.Fprintln(stderr, "usage: VirtualMachine DIRECTORY {start|stop|status|monitor|check|accept}")
		return exitUsage
	}
	host, _ := os.Hostname()
	a := &agent{Node: Local(host), dir: filepath.Clean(args[0]), name: filepath.Base(args[0]), stdout: stdout, stderr: stderr}
	a.limit = cmp.Or(milliseconds("OCF_RESKEY_CRM_meta_timeout"), defaultLimit)
	if args[1] == "watch" {
		_ = os.WriteFile("/proc/self/comm", []byte("hb-guest-disks"), 0) // The process must not pass for the daemon.
	}
	return a.run(args[1])
}

func (a *agent) run(op string) int {
	// The operation ends before the daemon kills it, so that it can still give the reason.
	ctx, cancel := context.WithTimeout(context.Background(), a.limit-min(a.limit/20, 5*time.Second))
	defer cancel()
	var err error
	switch op {
	case "status", "monitor":
		return a.status(ctx, milliseconds("OCF_RESKEY_CRM_meta_interval") > 0)
	case "start":
		err = a.start(ctx)
	case "stop":
		err = a.stop(ctx, milliseconds(resource.KillVariable))
	case "check":
		err = a.check(ctx)
	case "accept":
		err = a.accept(ctx)
	case "watch": // Only this package calls the last two operations.
		err = a.watch(context.WithoutCancel(ctx))
	case "rehearse":
		if err := a.rehearse(ctx); err != nil {
			_, _ = fmt.Fprintln(a.stderr, err)
			return exitFailed
		}
	default:
		_, _ = fmt.Fprintf(a.stderr, "ERROR: unknown operation %q; use start, stop, status, monitor, check or accept\n", op)
		return exitUsage
	}
	if err != nil {
		_, _ = fmt.Fprintf(a.stderr, "ERROR: %s\n", oneLine(err))
		return exitFailed
	}
	return exitOK
}

func milliseconds(variable string) time.Duration {
	n, _ := strconv.ParseUint(os.Getenv(variable), 10, 40) // It is 0 if the variable is not set.
	return time.Duration(n) * time.Millisecond
}

// note prints a line that the script copies to the log.
func (a *agent) note(format string, args ...any) { _, _ = fmt.Fprintf(a.stdout, format+"\n", args...) }

func (a *agent) file(name string) string { return filepath.Join(a.dir, name) }

// startedFile has the definition from which the cluster has started the guest. It is in /run, so a reboot removes it.
func (a *agent) startedFile() string {
	return filepath.Join(cmp.Or(os.Getenv("HA_RSCTMP"), "/run/resource-agents"), "VirtualMachine-"+a.name+".xml")
}

// bootingFile exists while the guest agent is not connected. Its time is that of the start, or of the first monitor
// that has missed the agent.
func (a *agent) bootingFile() string { return a.startedFile() + ".booting" }

// mayExist is false only if a file is known to be missing.
func mayExist(file string) bool {
	_, err := os.Lstat(file)
	return !errors.Is(err, fs.ErrNotExist)
}

// state does not need libvirtd if there is no trace of the guest. libvirt writes both of its files before it starts QEMU,
// and they outlast libvirtd. Otherwise a standby on which libvirtd has stopped could not stop the group.
func (a *agent) state(ctx context.Context) (domain, error) {
	if !mayExist(a.startedFile()) && !mayExist(a.root+libvirtRun+"/"+a.name+".pid") && !mayExist(a.statusFile()) {
		return domain{}, nil
	}
	return a.await(ctx)
}

// await asks libvirt until it answers.
func (a *agent) await(ctx context.Context) (domain, error) {
	ctx, cancel := context.WithTimeout(ctx, answerLimit)
	defer cancel()
	var first error
	for {
		d, err := a.find(ctx, a.name)
		if err == nil {
			return d, nil
		}
		if first = cmp.Or(first, err); !pace.Sleep(ctx, pollInterval) {
			return d, fmt.Errorf("libvirt does not answer, so the state of guest %s is unknown; start or repair libvirtd: %w", a.name, first)
		}
	}
}

// status prints the state of the resource and returns the exit code. Callers search the standard output for "running"
// and "OK", so reasons, which contain names that the operator has chosen, go to the standard error.
func (a *agent) status(ctx context.Context, recurring bool) int {
	d, reason := a.state(ctx)
	text, code, result := resource.PartlyActive, exitUnknown, exitFailed
	switch {
	case reason != nil:
		a.note("%s (%s)", resource.Undetermined, oneLine(reason))
		return exitUnknown
	case !d.active():
		text, code, result = "INFO:  Resource is stopped", exitStopped, exitStopped
		if mayExist(a.startedFile()) {
			reason = fmt.Errorf("guest %s has crashed or powered off; see /var/log/libvirt/qemu/%[1]s.log", a.name)
		}
	case !mayExist(a.startedFile()):
		reason = fmt.Errorf("guest %s was started outside the cluster", a.name)
	case d.broken():
		reason = fmt.Errorf("guest %s is %s", a.name, d.state)
	default:
		text, code, result = "INFO:  Running OK", exitOK, exitOK
		if recurring {
			result, reason = a.health(ctx, d)
		}
	}
	a.note("%s", text)
	prefix := ""
	if recurring {
		a.note("ocf-monitor-result:%d", result)
		prefix = "ocf-exit-reason:"
	}
	if reason != nil {
		_, _ = fmt.Fprintln(a.stderr, prefix+oneLine(reason))
	}
	return code
}

// health returns the OCF code for a guest that is not broken.
func (a *agent) health(ctx context.Context, d domain) (int, error) {
	// This comes first, because it also replaces a lost watcher and updates the record.
	watcherProblem, nextStartProblem := a.startWatcher(ctx), a.nextStartProblem(ctx)
	if !d.running() {
		return exitDegraded, fmt.Errorf("guest %s is %s; if that is not intended, run virsh resume %[1]s", a.name, d.state)
	}
	live, code, err := a.askGuest(ctx, d)
	if err != nil {
		return code, err
	}
	if list := live.problems(a.dir); len(list) > 0 {
		return exitDegraded, list[0]
	}
	if d.persistent {
		return exitDegraded, a.definedProblem(a.dir)
	}
	if nextStartProblem != nil {
		return exitDegraded, nextStartProblem
	}
	if watcherProblem != nil {
		return exitDegraded, watcherProblem
	}
	return exitOK, nil
}

// nextStartProblem reports nothing if the mirror does not answer. Another process reads it, because that may hang.
func (a *agent) nextStartProblem(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, fileLimit)
	defer cancel()
	_, err := a.Run(ctx, a.command("rehearse")...)
	if ctx.Err() != nil {
		return nil //nolint:nilerr // The status reports a suspended mirror by itself.
	}
	return err
}

// rehearse returns the reason why a boot would now be refused or would lack a disk, such as an edit of the definition.
func (a *agent) rehearse(ctx context.Context) error {
	if err := a.track(ctx); err != nil {
		return err
	}
	def, err := a.load(ctx, a.dir)
	if err == nil {
		def, err = a.current(ctx, def, a.dir, false)
	}
	if err == nil {
		err = a.obstacle(ctx, def)
	}
	if err != nil {
		return fmt.Errorf("a failover of guest %s would fail: %w", a.name, err)
	}
	r, err := readRecord(a.dir)
	if list := r.dropped(def); len(list) > 0 {
		return list[0]
	}
	return err
}

// check reports what would keep this node from starting the guest. The daemon runs it on a standby.
func (a *agent) check(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, answerLimit/3) // The daemon allows 25 s for all resources.
	defer cancel()
	d, err := a.await(ctx)
	if err == nil && d.persistent {
		err = a.definedProblem(a.dir)
	}
	return err
}
