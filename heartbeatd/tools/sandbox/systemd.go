package sandbox

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/heartbeatd/node/resource/systemd"
	"example.org/classicha.git/internal/pace"
)

const (
	runtimeUnits = "/run/systemd/system"
	overrides    = "/run/systemd/system.control/" // It takes precedence over /etc/systemd/system.
	bootTarget   = "sandbox.target"
	emptyUnit    = "[Unit]\nDefaultDependencies=no\n"
)

// bootTargets have been reached by the host. In the sandbox they are empty: otherwise the first service would pull in
// the whole boot, with udev, swap, timers and all enabled services.
var bootTargets = []string{
	"sysinit", "basic", "local-fs", "remote-fs", "swap", "cryptsetup", "sockets", "timers", "paths", "getty",
	"network", "network-pre", "network-online", "time-set", "time-sync", "multi-user", "graphical",
}

// hardwareGenerators would make units for disks and terminals that the sandbox does not have.
var hardwareGenerators = []string{"fstab", "cryptsetup", "gpt-auto", "getty", "hibernate-resume", "integritysetup", "veritysetup"}

// configureSystemd runs inside the new root. The units of the services stay as they are.
func configureSystemd(stubs []string) (err error) {
	files := map[string]string{
		overrides + bootTarget: emptyUnit + "Wants=systemd-journald.service systemd-journald-dev-log.socket dbus.socket basic.target\n" +
			"After=systemd-journald.service dbus.socket\n",
		overrides + "systemd-journald-audit.socket":    "", // An empty file masks a unit or a generator.
		"/run/systemd/journald.conf.d/zz-sandbox.conf": "[Journal]\nStorage=volatile\nRuntimeMaxUse=32M\nReadKMsg=no\nForwardToSyslog=no\n",
	}
	for _, name := range hardwareGenerators {
		files["/run/systemd/system-generators/systemd-"+name+"-generator"] = ""
	}
	for _, name := range append([]string{"systemd-tmpfiles-setup", "systemd-remount-fs", "systemd-udev-settle"}, stubs...) {
		files[overrides+name+".service"] = emptyUnit + "[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=/bin/true\n"
	}
	for _, name := range bootTargets {
		files[overrides+name+".target"] = emptyUnit
		for _, dir := range systemd.Dirs {
			dependencies, _ := filepath.Glob(dir + "/" + name + ".target.*") // .wants, .requires and .d
			for _, d := range dependencies {
				err = errors.Join(err, mount("tmpfs", d, unix.MS_RDONLY, "mode=755"))
			}
		}
	}
	for path, text := range files {
		err = errors.Join(err, os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, []byte(text), 0o644))
	}
	return err
}

func execSystemd() (err error) {
	null, err := unix.Open(os.DevNull, unix.O_RDWR|unix.O_CLOEXEC, 0)
	if err != nil {
		return err
	}
	if err := errors.Join(unix.Dup3(null, 0, 0), unix.Dup3(null, 1, 0)); err != nil {
		return err
	}
	for _, program := range []string{"/usr/lib/systemd/systemd", "/lib/systemd/systemd"} {
		err = unix.Exec(program, []string{program, "--unit=" + bootTarget, "--log-target=journal", "--show-status=no"}, []string{"container=sandbox"})
	}
	return fmt.Errorf("execute systemd: %w", err)
}

// AwaitSystemd is for the payload. It returns when the sandbox's systemd has booted.
func AwaitSystemd(ctx context.Context) error {
	const limit = 2 * time.Minute
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	for pace.Sleep(ctx, 100*time.Millisecond) {
		if exec.CommandContext(ctx, "systemctl", "is-active", "--quiet", bootTarget).Run() == nil {
			return nil
		}
	}
	return fmt.Errorf("the sandbox's systemd did not boot within %v", limit)
}
