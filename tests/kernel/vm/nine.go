package vm

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
)

// nineEnv names a directory with the modules of a DRBD 9 that fit the kernel.
const nineEnv = "INTEROP_KERNEL_NINE"

// Nine tells that machines have those in place of the kernel's own DRBD.
func Nine() bool { return os.Getenv(nineEnv) != "" }

func (k *Kernel) initrdNine(guest string) ([]byte, error) {
	files, _ := filepath.Glob(filepath.Join(os.Getenv(nineEnv), "*.ko"))
	for _, f := range files {
		k.Modules[moduleName(filepath.Base(f))] = f
	}
	if k.Modules["drbd_transport_tcp"] == "" {
		return nil, fmt.Errorf("%s: no drbd_transport_tcp.ko in %s", nineEnv, os.Getenv(nineEnv))
	}
	tools := maps.Clone(programs)
	tools["/sbin/drbdsetup"] = "/sbin/drbdsetup"
	return k.initrd(guest, tools, append(slices.Clone(modules), "drbd_transport_tcp"))
}
