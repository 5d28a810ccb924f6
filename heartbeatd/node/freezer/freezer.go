// Package freezer finds and halts the processes of services, containers and guests for no_quorum_pause.
//
// It asks only the kernel, and never waits for a process. systemctl freeze, docker pause and virsh suspend all wait for
// I/O, which does not end while a mirror is suspended. A process that is blocked there halts when its system call returns.
package freezer

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"

	"golang.org/x/sys/unix"
)

// Target is the directory of a cgroup, or that of a process in /proc.
type Target string

func (t Target) isProcess() bool { return filepath.Dir(string(t)) == "/proc" }

// Ledger is a directory in /run with a symbolic link to each frozen target, for the daemon that follows a killed one.
// The empty Ledger records nothing.
type Ledger string

func (l Ledger) link(t Target) string {
	return filepath.Join(string(l), fmt.Sprintf("%x", sha256.Sum256([]byte(t))))
}

// Freeze halts a target. It does so even if the ledger cannot be written, because the node would otherwise reset itself.
func (l Ledger) Freeze(t Target) error {
	if l != "" && os.MkdirAll(string(l), 0o700) == nil {
		_ = os.Symlink(string(t), l.link(t))
	}
	err := t.set("1", unix.SIGSTOP)
	if err == nil && t.thawed() {
		return fmt.Errorf("the freeze of %s has not taken effect", t)
	}
	return err
}

// Thaw lets targets continue.
func (l Ledger) Thaw(targets []Target) (err error) {
	for _, t := range targets {
		if failure := t.set("0", unix.SIGCONT); failure != nil {
			err = errors.Join(err, failure)
		} else if l != "" {
			_ = os.Remove(l.link(t)) // A second thaw is harmless.
		}
	}
	return err
}

// Frozen returns the targets that have not been thawed.
func (l Ledger) Frozen() (targets []Target) {
	links, _ := os.ReadDir(string(l)) // Only a pause creates the directory.
	for _, link := range links {
		if to, err := os.Readlink(filepath.Join(string(l), link.Name())); err == nil {
			targets = append(targets, Target(to))
		}
	}
	return targets
}

// set succeeds if the target has ended.
func (t Target) set(freeze string, signal unix.Signal) (err error) {
	if t.isProcess() {
		err = signalThreads(filepath.Base(string(t)), signal)
	} else {
		err = os.WriteFile(filepath.Join(string(t), freezeFile), []byte(freeze), 0)
	}
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, unix.ENODEV) {
		return nil
	}
	return err
}

// signalThreads signals each thread. The kernel may give a signal for the whole process to a thread that is blocked on
// the mirror, and the other threads would keep running.
func signalThreads(process string, signal unix.Signal) error {
	pid, err := strconv.Atoi(process)
	if err != nil {
		return err
	}
	threads, err := os.ReadDir("/proc/" + process + "/task")
	for _, thread := range threads {
		tid, _ := strconv.Atoi(thread.Name()) // The kernel rejects 0.
		if err := unix.Tgkill(pid, tid, signal); err != nil && !errors.Is(err, unix.ESRCH) {
			return fmt.Errorf("signal process %d: %w", pid, err)
		}
	}
	return err
}
