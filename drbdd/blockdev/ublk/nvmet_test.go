package ublk

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/drbdd/blockdev/blocktest"
)

// TestNVMeTarget: the kernel's NVMe target has the device open, neither exclusively nor in a process.
// The subsystem has no port, so nothing is reachable from a network.
func TestNVMeTarget(t *testing.T) {
	needDevices(t)
	if _, err := os.Stat("/sys/module/nvmet"); err != nil {
		t.Skip("the module nvmet is not loaded")
	}
	const config = "/sys/kernel/config"
	if unix.Mount("configfs", config, "configfs", 0, "") == nil { // else it is mounted already
		defer func() { _ = unix.Unmount(config, 0) }()
	}
	m := blocktest.NewMem(4 << 20)
	defer m.Close()
	d := attachReal(t, m, options(t))
	subsystem := config + "/nvmet/subsystems/" + filepath.Base(base)
	namespace := subsystem + "/namespaces/1"
	set := func(name, value string) error { return os.WriteFile(namespace+"/"+name, []byte(value), 0o600) }
	defer func() { _, _ = os.Remove(namespace), os.Remove(subsystem) }()
	if err := errors.Join(os.MkdirAll(namespace, 0o700), set("device_path", d.Device()), set("enable", "1")); err != nil {
		t.Fatal(err)
	}
	if err := d.Close(t.Context()); err == nil || !strings.Contains(err.Error(), "NVMe target (echo 0 >"+namespace+"/enable)") {
		t.Errorf("close of an exported device: %v", err)
	}
	if err := errors.Join(set("enable", "0"), d.Close(t.Context())); err != nil {
		t.Errorf("close after the export has ended: %v", err)
	}
}
