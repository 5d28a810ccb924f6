package uring

import (
	"errors"
	"fmt"
	"os"
	"strings"

	"golang.org/x/sys/unix"
)

// disabledSysctl is kernel.io_uring_disabled. RHEL sets it to 2 by default.
const disabledSysctl = "/proc/sys/kernel/io_uring_disabled"

// explain adds the cause and the remedy to an error of io_uring_setup. The kernel returns EPERM both for the sysctl
// and for a seccomp filter, so only the value of the sysctl tells the operator what to change.
func explain(err error, sysctl string) error {
	if !errors.Is(err, unix.EPERM) {
		return err
	}
	text, _ := os.ReadFile(sysctl) // most kernels before Linux 6.6 do not have the file
	switch value := strings.TrimSpace(string(text)); value {
	case "", "0":
		return fmt.Errorf("%w: a security policy blocks io_uring, such as the seccomp profile of a container or systemd unit", err)
	case "1":
		return fmt.Errorf("%w: io_uring is restricted by kernel.io_uring_disabled=1 or by a seccomp profile "+
			"(give drbdd CAP_SYS_ADMIN, or run sysctl kernel.io_uring_disabled=0)", err)
	default:
		return fmt.Errorf("%w: io_uring is disabled by kernel.io_uring_disabled=%s, the default on RHEL "+
			"(to enable it, run sysctl kernel.io_uring_disabled=0 and restart drbdd)", err, value)
	}
}
