// Package compose does the work of the resource script Compose, which runs a Compose project with Podman or Docker.
//
// Only a start reads the project's files. It adds an override file that turns off every restart policy, so that no
// container ever exists that the engine would start at boot. It then creates the containers, checks where they keep
// their data, starts them and waits until they are healthy. It leaves a record of the expected services in /run.
//
// Status and stop find the containers by their labels, and so work while the project's file system is not mounted.
package compose

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"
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

// defaultLimit is the time limit of an operation that the daemon has not called.
const defaultLimit = 15 * time.Minute

// agent is one call of the resource script.
type agent struct {
	path   string // the directory or file, as haresources names it
	wanted string // the engine that haresources names, or ""
	limit  time.Duration

	stdout, stderr io.Writer
}

// Main runs DIRECTORY-OR-FILE [ENGINE] OPERATION and returns the exit code.
func Main(args []string, stdout, stderr io.Writer) int {
	if len(args) != 2 && len(args) != 3 {
		_, _ = fmt.Fprintln(stderr, "usage: Compose DIRECTORY-OR-FILE [podman|docker] {start|stop|status|monitor|check|save}")
		return exitUsage
	}
	a := &agent{path: filepath.Clean(args[0]), limit: cmp.Or(milliseconds("OCF_RESKEY_CRM_meta_timeout"), defaultLimit), stdout: stdout, stderr: stderr}
	if len(args) == 3 {
		a.wanted = args[1]
	}
	ctx, release := signal.NotifyContext(context.Background(), syscall.SIGTERM, syscall.SIGINT, syscall.SIGHUP)
	defer release()
	// The operation ends before the daemon kills it, so that it can still give the reason.
	ctx, cancel := context.WithTimeout(ctx, a.limit-min(a.limit/10, 5*time.Second))
	defer cancel()

	var err error
	switch op := args[len(args)-1]; op {
	case "status", "monitor":
		return a.status(ctx, milliseconds("OCF_RESKEY_CRM_meta_interval") > 0)
	case "start":
		err = a.start(ctx)
	case "stop":
		err = a.stop(ctx, toStop)
	case "check":
		err = a.check(ctx)
	case "save":
		err = a.save(ctx)
	default:
		_, _ = fmt.Fprintf(stderr, "ERROR: unknown operation %q; use start, stop, status, monitor, check or save\n", op)
		return exitUsage
	}
	if err != nil {
		_, _ = fmt.Fprintf(stderr, "ERROR: %s\n", oneLine(err))
		return exitFailed
	}
	return exitOK
}

// note prints a line that the script copies to the log.
func (a *agent) note(format string, args ...any) { _, _ = fmt.Fprintf(a.stdout, format+"\n", args...) }

// command is how an administrator calls an operation of this resource.
func (a *agent) command(op string) string {
	words := []string{filepath.Join(haDir(), "resource.d/Compose"), a.path, a.wanted, op}
	if strings.ContainsAny(a.path, " \t") {
		words[1] = "'" + a.path + "'"
	}
	if a.wanted == "" {
		words = []string{words[0], words[1], op}
	}
	return strings.Join(words, " ")
}

// validate checks the arguments. A stop and a status do not call it: with bad arguments they find no containers.
func (a *agent) validate() error {
	switch {
	case !filepath.IsAbs(a.path):
		return fmt.Errorf("%q is not an absolute path; write Compose::/srv/app, for example", a.path)
	case a.wanted != "" && a.wanted != podman && a.wanted != docker:
		return fmt.Errorf("unknown engine %q; write Compose::%s::podman or Compose::%[2]s::docker", a.wanted, a.path)
	}
	return nil
}

func haDir() string { return cmp.Or(os.Getenv("HA_DIR"), "/etc/ha.d") }

func milliseconds(variable string) time.Duration {
	n, _ := strconv.ParseUint(os.Getenv(variable), 10, 40) // It is 0 if the variable is not set.
	return time.Duration(n) * time.Millisecond
}

func oneLine(err error) string { return strings.ReplaceAll(err.Error(), "\n", "; ") }

// firstOf returns the first error and the number of the others, so that a message stays short.
func firstOf(list []error) error {
	if len(list) < 2 {
		return errors.Join(list...)
	}
	return fmt.Errorf("%w (and %d more)", list[0], len(list)-1)
}
