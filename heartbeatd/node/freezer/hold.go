package freezer

import (
	"context"
	"fmt"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/internal/pace"
)

const holdInterval = 50 * time.Millisecond

// Hold protects frozen cgroups against systemctl. It freezes nothing after release has returned.
//
// systemd 252 thaws a unit for each start, stop and reload, so Hold freezes the unit again. systemd 257 creates the
// command in the frozen cgroup and hangs until it executes, so Hold kills the command.
//
// "systemctl freeze" is no alternative. It changes nothing in 252. A request cannot be withdrawn, and could freeze a
// resumed service. 257 refuses to start or stop a frozen unit, and to thaw one that has failed meanwhile.
func (h Host) Hold(ctx context.Context, targets []Target, warn func(string)) (release func()) {
	ctx, cancel := context.WithCancel(ctx)
	var freezing sync.WaitGroup
	freezing.Go(func() { repeat(ctx, targets, func(t Target) { t.freezeAgain(warn) }) })
	// kcmp can block on a process that waits for the mirror, so neither the freeze nor release waits for it.
	go repeat(ctx, targets, func(t Target) { h.killCommands(ctx, t, warn) })
	return func() {
		cancel()
		freezing.Wait()
	}
}

func repeat(ctx context.Context, targets []Target, visit func(cgroup Target)) {
	for pace.Sleep(ctx, holdInterval) {
		for _, t := range targets {
			if !t.isProcess() {
				visit(t)
			}
		}
	}
}

func (t Target) freezeAgain(warn func(string)) {
	if !t.thawed() {
		return
	}
	if err := t.set("1", unix.SIGSTOP); err != nil {
		warn(fmt.Sprintf("%s was thawed during the pause, and cannot be frozen again: %v", t, err))
		return
	}
	warn(fmt.Sprintf("%s was thawed during the pause, and has been frozen again; do not use systemctl on a paused service", t))
}

func (h Host) killCommands(ctx context.Context, t Target, warn func(string)) {
	for _, pid := range t.Processes() {
		if sharesMemory(h.Systemd, pid) && ctx.Err() == nil {
			_ = unix.Kill(pid, unix.SIGKILL) // The next round tries again.
			warn(fmt.Sprintf("killing a command in %s that blocks systemd; do not use systemctl on a paused service", t))
		}
	}
}

// sharesMemory is true for a parent and its child between vfork and exec.
func sharesMemory(parent, child int) bool {
	const kcmpVM = 1
	order, _, errno := unix.Syscall6(unix.SYS_KCMP, uintptr(parent), uintptr(child), kcmpVM, 0, 0, 0)
	return errno == 0 && order == 0
}
