//go:build loong64 || riscv64

package flushtest

// sysRenameat matches no call, because these architectures have only renameat2.
const sysRenameat = ^uint32(0)
