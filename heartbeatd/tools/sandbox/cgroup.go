package sandbox

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"
)

const cgroupRoot = "/sys/fs/cgroup"

// HostHasSystemd reports whether systemd runs this host (sd_booted(3)).
func HostHasSystemd() bool {
	info, err := os.Lstat(runtimeUnits)
	return err == nil && info.IsDir()
}

// Delegate moves a process into a new transient scope of the host's systemd, and returns the directory of its cgroup.
// The host removes the scope, with the cgroups that the sandbox's systemd makes in it, when its last process has ended.
func Delegate(ctx context.Context, pid int, name string) (string, error) {
	if _, err := os.Stat(cgroupRoot + "/cgroup.controllers"); err != nil {
		return "", errors.New("a host with systemd needs cgroup v2 on " + cgroupRoot + "; boot with systemd.unified_cgroup_hierarchy=1")
	}
	unit := fmt.Sprintf("%s-%d.scope", name, pid)
	// systemd-run can only put itself into a scope, so a shell keeps the scope alive until the process has joined it.
	// The cpu controller is left out: on some kernels, enabling it denies real-time scheduling to the other services.
	holder := exec.CommandContext(ctx, "systemd-run", "--quiet", "--scope", "--collect", "--unit="+unit, "--description="+name,
		"--property=Delegate=memory pids", "--property=TasksMax=50%", "--property=MemoryMax="+memoryLimit(),
		"--property=KillSignal=SIGKILL", "/bin/sh", "-c", "grep ^0:: /proc/self/cgroup && read -r _")
	var complaint bytes.Buffer
	holder.Stderr = &complaint
	input, err := holder.StdinPipe()
	if err != nil {
		return "", err
	}
	output, err := holder.StdoutPipe()
	if err != nil {
		return "", err
	}
	if err := holder.Start(); err != nil {
		return "", err
	}
	line, _ := bufio.NewReader(output).ReadString('\n')
	dir := cgroupRoot + strings.TrimSpace(strings.TrimPrefix(line, "0::"))
	created := strings.HasSuffix(dir, "/"+unit)
	if created {
		for _, weight := range []string{"/cpu.weight", "/io.weight"} { // They exist only if the host uses these controllers.
			_ = os.WriteFile(dir+weight, []byte("10"), 0)
		}
		err = os.WriteFile(dir+"/cgroup.procs", []byte(strconv.Itoa(pid)), 0)
	}
	_ = input.Close()
	_ = holder.Wait()
	if !created {
		return "", fmt.Errorf("systemd-run did not create %s: %s", unit, bytes.TrimSpace(complaint.Bytes()))
	}
	return dir, err
}

// memoryLimit is nine tenths of the available memory, so that a shortage hits the sandbox before the host's services.
func memoryLimit() string {
	text, _ := os.ReadFile("/proc/meminfo")
	for line := range strings.Lines(string(text)) {
		var availableKiB int64
		if _, err := fmt.Sscanf(line, "MemAvailable: %d", &availableKiB); err == nil {
			return fmt.Sprintf("%dK", availableKiB/10*9)
		}
	}
	return "50%"
}

// enterCgroup creates a cgroup and makes it the root of all that this thread sees.
func enterCgroup(dir string) error {
	if err := os.Mkdir(dir, 0o755); err != nil {
		return err
	}
	if err := os.WriteFile(dir+"/cgroup.procs", []byte("0"), 0); err != nil {
		return err
	}
	return unix.Unshare(unix.CLONE_NEWCGROUP)
}
