// Package sandbox makes a disposable copy of the running host, in which a service can be started without any effect on the
// host or its network.
//
// The copy has its own mount, network, PID, IPC, UTS and cgroup namespaces. It sees the host's local file systems through
// overlays that keep all changes in memory, has unconnected interfaces with the host's addresses, and boots its own systemd.
// All of this belongs to the namespaces, so the kernel removes it when the first process ends, for whatever reason.
//
// What a service takes in the sandbox may not be free on the host. The payload lists it as claims, and Compare checks them.
//
// The sandbox contains what a service does in the ordinary course of starting. Its processes are still root and can mount
// file systems, so it is no defence against a program that tries to break out.
package sandbox

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"syscall"

	"golang.org/x/sys/unix"
)

// Spec describes a sandbox.
type Spec struct {
	Hidden  []string          // mount points of the host that the sandbox must not keep busy
	Named   []string          // paths that the group names, whose file systems it needs
	Devices map[string]uint64 // the only block devices that exist, by their paths below /dev
	Network Network
	Images  ImageStore // With it, the sandbox can run Podman.
	Cgroup  string     // a directory from Delegate; if it is set, the sandbox boots systemd
	Stubs   []string   // services that start successfully and do nothing
}

// Attributes are those with which the process that calls Boot must be started.
func Attributes() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{
		Setsid:       true,
		Cloneflags:   unix.CLONE_NEWPID | unix.CLONE_NEWNET | unix.CLONE_NEWIPC | unix.CLONE_NEWUTS,
		Unshareflags: unix.CLONE_NEWNS, // With this flag, Go also makes all mounts private.
	}
}

// Boot builds the sandbox around the calling process, starts payload in it, and becomes its init process. It calls absent
// for each of the host's file systems that it cannot provide. Boot returns only an error.
func Boot(s Spec, payload *exec.Cmd, absent func(mountPoint, why string)) error {
	if os.Getpid() != 1 {
		return errors.New("the process has no namespaces of its own")
	}
	runtime.LockOSThread() // The cgroup namespace and the capabilities belong to the thread.
	unix.Umask(0o022)
	if s.Cgroup != "" {
		if err := enterCgroup(filepath.Join(s.Cgroup, "sandbox")); err != nil {
			return fmt.Errorf("enter the cgroup: %w", err)
		}
	}
	if err := os.WriteFile("/proc/self/oom_score_adj", []byte("1000"), 0); err != nil {
		return err
	}
	if err := s.Network.create(); err != nil {
		return err
	}
	continuePIDs()
	if err := mount("tmpfs", staging, 0, "mode=755,size=25%"); err != nil {
		return err
	}
	layers, err := os.Open(staging)
	if err != nil {
		return err
	}
	payload.ExtraFiles = []*os.File{layers} // for InheritLayers
	if err := enterRoot(s, absent); err != nil {
		return err
	}
	if err := s.Images.configure(); err != nil {
		return err
	}
	if s.Cgroup != "" {
		if err := configureSystemd(s.Stubs); err != nil {
			return err
		}
	}
	if err := dropCapabilities(); err != nil {
		return fmt.Errorf("drop capabilities: %w", err)
	}
	lowerPriority()
	if err := payload.Start(); err != nil {
		return err
	}
	if s.Cgroup != "" {
		return execSystemd()
	}
	for {
		if pid, err := unix.Wait4(-1, nil, 0, nil); pid == payload.Process.Pid || errors.Is(err, unix.ECHILD) {
			return errors.New("the program in the sandbox has ended")
		}
	}
}

// lowerPriority is inherited by all programs that this thread starts. It is not the lowest, because a starved process
// can hold a lock of the kernel that a failover needs.
func lowerPriority() {
	const nice, whoProcess, lowestBestEffort = 10, 1, 2<<13 | 7
	_ = unix.Setpriority(unix.PRIO_PROCESS, 0, nice)
	_, _, _ = unix.Syscall(unix.SYS_IOPRIO_SET, whoProcess, 0, lowestBestEffort)
}

// hostCapabilities act on parts of the kernel that have no namespace.
var hostCapabilities = []uintptr{
	unix.CAP_MKNOD, unix.CAP_SYS_MODULE, unix.CAP_SYS_RAWIO, unix.CAP_SYS_TIME, unix.CAP_SYS_BOOT, unix.CAP_SYSLOG,
	unix.CAP_AUDIT_CONTROL, unix.CAP_AUDIT_READ, unix.CAP_MAC_ADMIN, unix.CAP_WAKE_ALARM, unix.CAP_BLOCK_SUSPEND,
}

// dropCapabilities takes effect for the programs that this thread executes.
func dropCapabilities() error {
	for _, c := range hostCapabilities {
		if err := unix.Prctl(unix.PR_CAPBSET_DROP, c, 0, 0, 0); err != nil {
			return err
		}
	}
	header := unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}
	var sets [2]unix.CapUserData
	if err := unix.Capget(&header, &sets[0]); err != nil {
		return err
	}
	sets[0].Inheritable, sets[1].Inheritable = 0, 0
	return unix.Capset(&header, &sets[0])
}
