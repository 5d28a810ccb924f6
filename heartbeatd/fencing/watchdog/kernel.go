package watchdog

import (
	"os"
	"path/filepath"
	"strings"
	"unsafe"

	"golang.org/x/sys/unix"
)

// These are the identities of the drivers that need special treatment.
const (
	softdog = "Software Watchdog"
	itco    = "iTCO_wdt"
	ipmi    = "IPMI"
)

// Tests replace these calls and timeoutIoctl with modelled drivers.
var (
	openDevice  = unix.Open
	writeDevice = unix.Write
	closeDevice = unix.Close
	identify    = driverIdentity
)

// driverIdentity returns the name of the driver, or "" if the file is not a watchdog.
func driverIdentity(fd int) string {
	var info unix.WatchdogInfo
	if _, _, errno := unix.Syscall(unix.SYS_IOCTL, uintptr(fd), unix.WDIOC_GETSUPPORT, uintptr(unsafe.Pointer(&info))); errno != 0 {
		return ""
	}
	return unix.ByteSliceToString(info.Identity[:])
}

// findSoftdog returns the device of softdog, or "". It opens no device, because that would arm it.
func findSoftdog() string {
	entries, _ := os.ReadDir(filepath.Join(sysfs, "class/watchdog"))
	for _, e := range entries {
		if readSysfs("class/watchdog/"+e.Name()+"/identity") == softdog {
			return "/dev/" + e.Name()
		}
	}
	return ""
}

func readSysfs(name string) string {
	b, _ := os.ReadFile(filepath.Join(sysfs, name))
	return strings.TrimSpace(string(b))
}
