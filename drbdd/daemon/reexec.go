package daemon

import (
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/drbdd/blockdev/ublk"
	"example.org/classicha.git/drbdd/control"
	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/internal/unixsock"
)

const (
	// firstReminder is when the log says that the wait for the lock goes on. The interval then doubles.
	firstReminder = 2 * handoverPatience
	// exitGrace bounds the wait for a predecessor that has released the lock and still closes its disks and sockets.
	exitGrace = 5 * time.Second
)

// replace ends the running daemon and takes the lock of the PID file. Whatever can be
// refused is refused before the signal; after it, this process does not give up while there is no daemon.
func (s *Server) replace(l *pidLock) error {
	pid := s.set.Running()
	if pid == 0 {
		s.logf(replica.Info, "drbd", "--reexec found no running drbdd to replace")
		return s.set.lock(l)
	}
	// The handle is a pidfd (Linux 5.3 and later). The process is examined again once the handle is
	// open, so the signal cannot reach another process that has got the same PID.
	old, err := os.FindProcess(pid)
	if err != nil {
		return err
	}
	defer func() { _ = old.Release() }()
	if !s.set.isDaemon(pid) {
		return s.set.lock(l)
	}
	s.inherited = openStateMemory(pid)
	if err = s.set.canFollow(pid, s.inherited); err == nil {
		err = old.Signal(syscall.SIGTERM)
	}
	if err != nil && !errors.Is(err, os.ErrProcessDone) {
		err = fmt.Errorf("%w; the running drbdd (PID %d) was not replaced: fix this and run drbdd --reexec again", err, pid)
		s.logf(replica.Error, "drbd", "%v", err)
		return err
	}
	s.logf(replica.Info, "drbd", "--reexec: waiting for the running drbdd (PID %d) to exit", pid)
	if err := s.awaitLock(l, pid); err != nil {
		s.logf(replica.Error, "drbd", "%v", err)
		return err
	}
	awaitExit(old)
	return nil
}

// awaitLock waits for the lock as long as it takes, unless another new daemon gets it first.
func (s *Server) awaitLock(l *pidLock, old int) error {
	began, remind := time.Now(), firstReminder
	for lastSeen := began; ; time.Sleep(lockPoll) {
		if locked, err := l.try(time.Since(lastSeen) > lockGrace); locked || err != nil {
			return err
		}
		holder := fmt.Sprintf("the running drbdd (PID %d) to exit; kill -9 %[1]d stops it at once, but causes a resync", old)
		if s.set.isDaemon(old) {
			lastSeen = time.Now()
		} else {
			if other := s.set.Running(); other != 0 {
				return fmt.Errorf("drbdd is already running: PID %d has replaced PID %d first", other, old)
			}
			holder = "the lock on " + s.set.pidFile() + "; use lslocks to find the process that holds it"
		}
		if time.Since(began) >= remind {
			s.logf(replica.Warn, "drbd", "--reexec: after %v still waiting for %s", remind, holder)
			remind *= 2
		}
	}
}

// awaitExit waits until a process has closed all its files. Its pidfd is readable then, also if it stays a zombie.
func awaitExit(p *os.Process) {
	_ = p.WithHandle(func(pidfd uintptr) { // without a pidfd the lock has to do
		fds := []unix.PollFd{{Fd: int32(pidfd), Events: unix.POLLIN}}
		for end := time.Now().Add(exitGrace); time.Now().Before(end); {
			if n, _ := unix.Poll(fds, int(lockPoll.Milliseconds())); n > 0 {
				return
			}
		}
	})
}

// canFollow finds what would keep a daemon with these settings from starting, or from
// going on with the devices, once the daemon with the given PID has ended.
func (set Settings) canFollow(pid int, memory *os.File) error {
	state, inMemory := readStateMemory(memory)
	// On a full file system, a daemon without a copy in memory may not have saved its latest state.
	if err := writable(set.RunDir, !inMemory); err != nil {
		return fmt.Errorf("run-dir: %w", err)
	}
	inFile, err := set.readState()
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if !inMemory {
		state = inFile
	}
	if len(state.Hung) > 0 {
		return fmt.Errorf("%s still has not completed I/O from before it was detached, and drbdd cannot exit until it does; "+
			"repair the device, or switch over and reboot this node", state.Hung[0])
	}
	if err := set.canServe(state); err != nil {
		return err
	}
	if err := set.canListen(pid); err != nil {
		return fmt.Errorf("socket: %w", err)
	}
	if err := os.MkdirAll(filepath.Dir(set.ProcFile), 0o755); err != nil {
		return fmt.Errorf("proc-file: %w", err)
	}
	return nil
}

// canServe checks the front end, and that it can take over the devices of Primary volumes.
func (set Settings) canServe(state saved) error {
	switch set.FrontEnd {
	case frontUblk:
		if err := ublk.Available(); err != nil {
			return fmt.Errorf("front-end ublk: %w", err)
		}
	case frontFuse:
		if !hasFuse() {
			return errors.New("front-end fuse needs /dev/fuse and /dev/loop-control")
		}
	}
	for _, r := range state.Resources {
		for _, v := range r.Volumes {
			name := fmt.Sprintf("drbd%d", v.Minor)
			if _, err := os.Stat(filepath.Join(set.RunDir, name+".sock")); v.Exposed == 0 || err == nil {
				continue // it has no block device
			}
			if set.FrontEnd == frontExport {
				return fmt.Errorf("front-end export cannot resume the block device %s; run drbdadm secondary %s first", name, r.Name)
			}
			if _, err := os.Stat(set.DevDir); err != nil {
				return fmt.Errorf("dev-dir: %w", err)
			}
		}
	}
	return nil
}

// canListen checks that the control socket is free or belongs to the daemon with the given PID.
func (set Settings) canListen(pid int) error {
	conn, err := net.DialTimeout("unix", set.Socket, time.Second)
	if errors.Is(err, syscall.EAGAIN) { // the queue of a daemon that hangs is full
		return writable(filepath.Dir(set.Socket), false)
	}
	if err != nil {
		ln, err := control.Listen(set.Socket)
		if err != nil {
			return err
		}
		return ln.Close()
	}
	defer func() { _ = conn.Close() }()
	peer, err := unixsock.Peer(conn)
	if err != nil {
		return err
	}
	if int(peer.Pid) != pid {
		return fmt.Errorf("process %d is listening on %s", peer.Pid, set.Socket)
	}
	return writable(filepath.Dir(set.Socket), false)
}

// writable checks that a file can be created in dir and, if needSpace is set, that data can be written to it.
func writable(dir string, needSpace bool) error {
	f, err := os.CreateTemp(dir, ".probe-")
	if err != nil {
		return err
	}
	if needSpace {
		_, err = f.WriteString("\n")
	}
	return errors.Join(err, f.Close(), os.Remove(f.Name()))
}
