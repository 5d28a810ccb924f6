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

// NineTLS reports whether that directory also has tlshd. It must then have a drbdsetup that knows --tls, too.
func NineTLS() bool {
	_, err := os.Stat(filepath.Join(os.Getenv(nineEnv), "tlshd"))
	return Nine() && err == nil
}

// tlsModules are kernel TLS and its ciphers. The guest cannot load modules on demand.
var tlsModules = []string{"tls", "ctr", "ghash_generic", "gcm", "chacha_generic", "poly1305_generic", "chacha20poly1305"}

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
	load := append(slices.Clone(modules), "drbd_transport_tcp")
	if NineTLS() {
		for _, name := range []string{"tlshd", "drbdsetup"} {
			tools["/sbin/"+name] = filepath.Join(os.Getenv(nineEnv), name)
		}
		load = append(load, tlsModules...)
	}
	return k.initrd(guest, tools, load)
}
