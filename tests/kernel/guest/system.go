package main

import (
	"fmt"
	"os"
	"time"

	"golang.org/x/sys/unix"
)

// agentName is the name under which this program serves the harness beside systemd.
const agentName = "guest-agent"

// bootSystem does the job of an initramfs: it mounts the root file system and becomes its systemd.
// It returns only with an error.
func bootSystem(disk string) error {
	if err := until(time.Minute, func() bool { _, err := os.Stat(disk); return err == nil }); err != nil {
		return fmt.Errorf("%s: %w", disk, err)
	}
	if err := os.MkdirAll("/root", 0o755); err != nil {
		return err
	}
	if err := unix.Mount(disk, "/root", "ext4", 0, ""); err != nil {
		return fmt.Errorf("mount %s: %w", disk, err)
	}
	for _, dir := range []string{"/proc", "/sys", "/dev"} {
		if err := unix.Mount(dir, "/root"+dir, "", unix.MS_MOVE, ""); err != nil {
			return fmt.Errorf("move %s: %w", dir, err)
		}
	}
	if err := enterRoot(); err != nil {
		return err
	}
	console, err := os.OpenFile("/dev/console", os.O_RDWR|unix.O_NOCTTY, 0)
	if err != nil {
		return err
	}
	agent := &os.ProcAttr{Files: []*os.File{console, console, console}, Sys: &unix.SysProcAttr{Setsid: true}}
	if _, err := os.StartProcess("/proc/self/exe", []string{agentName}, agent); err != nil {
		return err
	}
	return unix.Exec("/lib/systemd/systemd", []string{"/sbin/init"}, nil)
}
