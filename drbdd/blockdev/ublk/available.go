package ublk

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"time"

	"golang.org/x/sys/unix"
)

// Available says why there can be no device of this kind here, and what would help; nil if nothing speaks against
// it. A module that is there and not loaded is loaded.
func Available() error {
	if _, err := os.Stat(controlPath); err != nil {
		if err := load(modulesOf()); err != nil {
			return err
		}
	}
	have, err := features(kernel{})
	if err == nil && have&needed != needed {
		err = errOld
	}
	return explain(err)
}

// Grows tells that there can be devices here, and that their size can change while they are open (Linux 6.16).
func Grows() bool { return Available() == nil && has(kernel{}, featSize) }

// ErrNone is why a kernel has none.
var ErrNone = errors.New("this kernel has no ublk: the module ublk_drv is missing")

// modulesOf is the directory of the modules of the running kernel.
func modulesOf() string {
	var u unix.Utsname
	if unix.Uname(&u) != nil {
		return ""
	}
	return "/lib/modules/" + unix.ByteSliceToString(u.Release[:])
}

// load loads the driver, if the list of modules has it. Nobody is asked for what is not there: where
// there is no ublk, nothing happens at all.
func load(modules string) error {
	list, err := os.ReadFile(modules + "/modules.dep")
	if err != nil || !bytes.Contains(list, []byte("/ublk_drv.ko")) {
		return ErrNone
	}
	if out, err := exec.Command("modprobe", "ublk_drv").CombinedOutput(); err != nil {
		return fmt.Errorf("modprobe ublk_drv: %w %s", err, bytes.TrimSpace(out))
	}
	for range 50 { // udev or the kernel makes the node
		if _, err = os.Stat(controlPath); err == nil {
			return nil
		}
		time.Sleep(20 * time.Millisecond)
	}
	return fmt.Errorf("ublk_drv is loaded, but %s does not exist; in a container, add it to the container's devices", controlPath)
}

// explain adds what to do to an error whose text does not tell.
func explain(err error) error {
	var refused *ringError
	switch {
	case errors.As(err, &refused): // package uring has named the cause
		return err
	case errors.Is(err, unix.EPERM), errors.Is(err, unix.EACCES):
		return fmt.Errorf("%w: ublk needs the capability CAP_SYS_ADMIN", err)
	}
	return err
}
