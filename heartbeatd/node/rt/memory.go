package rt

import (
	"fmt"
	"os"
	"runtime"
	"runtime/debug"

	"example.org/classicha.git/internal/memlock"
)

// What LimitGC sets. The daemon's live heap is about 1 MiB; with half of it as
// allowance the heap stays at the runtime's minimum. The limit is a brake for
// floods of messages, far enough away not to make the collector run for ever.
const (
	gcPercent   = 50
	memoryLimit = 16 << 20
)

// LimitGC trades a little CPU for a small heap.
func LimitGC() {
	debug.SetGCPercent(gcPercent)
	debug.SetMemoryLimit(memoryLimit)
}

// LockMemory keeps the process in memory, so that a machine that swaps does not
// delay heartbeats, and takes reserveKB (memreserve) in advance. The results
// are lines to log at WARN.
func LockMemory(reserveKB int) (warnings []string) {
	if err := memlock.All(); err != nil {
		return []string{fmt.Sprintf("Cannot lock ourselves into memory: %v; heartbeats may be late when the machine swaps", err)}
	}
	reserve(reserveKB)
	return nil
}

// Resident is the resident size in KiB, for the start's debug line.
func Resident() int64 {
	kb, _ := statusLine("VmRSS")
	return kb
}

// ProtectFromOOM asks the kernel to kill anything else first. The result is a line to log
// at WARN, or "" on success: then Starter.ResetOOM gives children the normal value back.
func ProtectFromOOM() (warning string) {
	if err := os.WriteFile("/proc/self/oom_score_adj", []byte("-1000\n"), 0); err != nil {
		return fmt.Sprintf("Cannot protect heartbeat from the out-of-memory killer: %v", err)
	}
	return ""
}

// reserve lets the heap grow by the amount and touches every page. The
// collector takes it back into its free pages: later allocations find them
// present, so the reserve is not added to what the daemon needs later.
func reserve(kb int) {
	if kb <= 0 {
		return
	}
	b := make([]byte, min(kb, 64<<10)<<10)
	for i := 0; i < len(b); i += os.Getpagesize() {
		b[i] = 1
	}
	runtime.KeepAlive(b)
}
