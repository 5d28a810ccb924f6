package ctl

// The daemon sets these environment variables for its scripts, in addition to those of Heartbeat. A command
// that a script runs uses them to send its request to that daemon.
const (
	ControlEnv = "HEARTBEATD_CTL" // ControlEnv holds the path of the control socket.
	JobEnv     = "HEARTBEATD_JOB" // JobEnv identifies the job that waits for the script.
)
