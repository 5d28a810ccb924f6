package ublk

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/drbdd/blockdev"
	"example.org/classicha.git/drbdd/blockdev/devnode"
)

// served reports whether a running process serves the device. The kernel calls a device live until its
// server has closed it, which a killed server cannot do while one of its threads waits for I/O.
func served(k driver, i info) bool {
	if i.state != live {
		return false
	}
	proc := fmt.Sprintf("/proc/%d", i.server)
	status, _ := os.ReadFile(proc + "/status")
	if !strings.Contains(string(status), "\nState:\tZ") {
		return true
	}
	// The PID may be one of another PID namespace, so the zombie must have the device open.
	n, err := numbersOf(k, i.dev)
	if err != nil {
		return true
	}
	fds, _ := filepath.Glob(proc + "/task/*/fd/*")
	for _, fd := range fds {
		var st unix.Stat_t
		to, _ := os.Readlink(fd)
		if strings.Contains(to, "/ublkc") && unix.Stat(fd, &st) == nil && st.Rdev == n.char {
			return false
		}
	}
	return true
}

// Orphans lists the kernel's names (ublkb0) of all devices whose I/O waits for a server that is gone.
func Orphans() []string { return orphans(kernel{}) }

func orphans(k driver) (names []string) {
	for _, n := range k.all() {
		if i, err := look(k, n); err == nil && i.state != dead && !served(k, i) {
			names = append(names, filepath.Base(blockPath(n)))
		}
	}
	return names
}

// GiveUp removes the device ublkbN unless it is served, whatever run-dir its server had. I/O that waits
// on it fails. Nodes in nodeDir that lead to it, and its note in runDir, go with it.
func GiveUp(dev uint32, runDir, nodeDir string) error { return giveUp(kernel{}, dev, runDir, nodeDir) }

func giveUp(k driver, dev uint32, runDir, nodeDir string) error {
	i, err := look(k, dev)
	if errors.Is(err, unix.ENODEV) {
		err = os.ErrNotExist
	}
	if err != nil {
		return fmt.Errorf("%s: %w", blockPath(dev), explain(err))
	}
	nodes, _ := filepath.Glob(filepath.Join(nodeDir, "drbd[0-9]*"))
	return discard(k, i, filepath.Join(runDir, filepath.Base(blockPath(dev))), nodes...)
}

// discard removes a device that nobody serves, even if it is open.
func discard(k driver, i info, note string, nodes ...string) error {
	if served(k, i) {
		return fmt.Errorf("%s is served by another process (PID %d)", blockPath(i.dev), i.server)
	}
	if n, err := numbersOf(k, i.dev); err == nil {
		for _, node := range nodes {
			devnode.Leave(node, n.block)
		}
	}
	_ = os.Remove(note)
	err := stop(k, i.dev)
	if errors.Is(err, unix.ETIMEDOUT) && i.state == live {
		return fmt.Errorf("the kernel holds the requests of %s until process %d has exited, but a thread of that process is waiting for I/O "+
			"(see cat /proc/%[2]d/task/*/stack). Restore the disk that the thread is waiting for; if it is waiting for %[1]s itself, reboot", blockPath(i.dev), i.server)
	}
	if err == nil {
		err = remove(k, i.dev)
	}
	if err != nil {
		return fmt.Errorf("cannot remove %s, which the previous drbdd left behind: %w", blockPath(i.dev), err)
	}
	return nil
}

// ForgetUnused is Forget for a device that is not open. Otherwise the error is a *blockdev.BusyError.
func ForgetUnused(ctx context.Context, opt Options) error { return forgetUnused(ctx, kernel{}, opt) }

func forgetUnused(ctx context.Context, k driver, opt Options) error {
	i, ok := find(k, markOf(opt.File))
	if !ok {
		return nil
	}
	if i.state == quiesced {
		n, _ := numbersOf(k, i.dev) // the kernel forgets them when the device stops
		err := stopUnused(ctx, k, i.dev)
		if errors.Is(err, unix.EBUSY) {
			return &blockdev.BusyError{Device: opt.Node}
		}
		if err != nil {
			return fmt.Errorf("cannot stop %s, which the previous drbdd left behind: %w", blockPath(i.dev), err)
		}
		devnode.Leave(opt.Node, n.block)
	}
	return clean(k, opt)
}
