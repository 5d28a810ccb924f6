package rt

import (
	"runtime"
	"runtime/debug"
	"sync"
)

// turns counts the programs that are being started.
var turns struct {
	sync.Mutex
	alone     bool
	starting  int
	gcPercent int // this and the next as they were before a start
	limit     int64
}

// startLimit is the memory that we may have before the collector runs although a program is being started: hours
// of garbage. Then we wait for the disk, too.
const startLimit = 256 << 20

// TakeTurns lets one thread at a time run Go code; system calls and waiting do not count. Call it once,
// at the start.
//
// With more the runtime's threads wait for each other by spinning, mostly when the collector sweeps.
// Under SCHED_RR a spinning thread keeps its processor for 100 ms, while the one that it waits for stands
// in the queue behind those of other daemons. Measured with 16 daemons on two processors: with two
// threads they never settled and used both processors up; with one they settle in 9 s, and each
// takes 0.3 s of processor time for it, as under the normal policy.
func TakeTurns() {
	turns.Lock()
	defer turns.Unlock()
	turns.alone = true
	runtime.GOMAXPROCS(1)
}

// beginStart lets a second thread run while a program is started. The one that starts it waits in the
// kernel until the program was read from its disk, and the runtime does not know that it waits: heartbeats
// would stop for as long as a disk hangs. So would they if the collector ran, which has to stop that thread.
// One program is started at a time (syscall.ForkLock).
func beginStart() {
	turns.Lock()
	defer turns.Unlock()
	if turns.starting++; turns.alone && turns.starting == 1 {
		runtime.GOMAXPROCS(2)
		turns.gcPercent = debug.SetGCPercent(-1)
		turns.limit = debug.SetMemoryLimit(startLimit)
	}
}

func endStart() {
	turns.Lock()
	defer turns.Unlock()
	if turns.starting--; turns.alone && turns.starting == 0 {
		debug.SetMemoryLimit(turns.limit)
		debug.SetGCPercent(turns.gcPercent)
		runtime.GOMAXPROCS(1)
	}
}
