//go:build !loong64 && !riscv64

package flushtest

import "golang.org/x/sys/unix"

const sysRenameat = unix.SYS_RENAMEAT
