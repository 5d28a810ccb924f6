package control

import (
	"os"
	"strconv"
)

// drbdd repeats a command of drbdadm that has failed at the boot or before a resync. Each such run is an attempt.
const (
	// CmdRetry has pairs of a command and a target as Args. They replace the command of the attempt that sends it.
	CmdRetry = "retry"
	// CmdEndRetries reports a command of the operator that would not reach the daemon otherwise.
	CmdEndRetries = "end-retries"

	// RetryAdjust and RetryConnect are the commands that can be repeated.
	RetryAdjust  = "adjust-with-progress"
	RetryConnect = "connect"

	// AttemptVariable has the number of the attempt to which a process belongs.
	AttemptVariable = "DRBDD_ATTEMPT"

	// HandlerNotRun is the note of a helper that has failed before it could run the configured handler.
	HandlerNotRun = "drbdadm has failed before it could run the handler; check the configuration with drbdadm dump"
)

// Attempt returns the number of the attempt to which this process belongs, or 0.
func Attempt() uint64 {
	n, _ := strconv.ParseUint(os.Getenv(AttemptVariable), 10, 64)
	return n
}
