package drill

import (
	"runtime"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/heartbeatd/service/drillstate"
)

// Conditions can explain a failure for which the service is not to blame.
type Conditions struct {
	drillstate.HostStamp
	Overloaded bool
}

// ReadConditions returns those of this moment.
func ReadConditions() Conditions {
	var info unix.Sysinfo_t
	_ = unix.Sysinfo(&info)
	return Conditions{drillstate.StampHost("/"), float64(info.Loads[0])/(1<<unix.SI_LOAD_SHIFT) > float64(runtime.NumCPU())}
}

// Confirm runs a drill that nobody watches. Its failure raises an alert, and so counts only if it has no other explanation.
// A timeout and a check of the file system take too long to be repeated.
func Confirm(run func() drillstate.Result, conditions func() Conditions) drillstate.Result {
	before, r := conditions(), run()
	if r.Outcome == drillstate.Failed && r.Fault != drillstate.Timeout && r.Fault != drillstate.FileSystem {
		r = run()
	}
	if r.Outcome != drillstate.Failed {
		return r
	}
	switch after := conditions(); {
	case r.Fault == drillstate.FileSystem:
	case after.HostStamp != before.HostStamp || after.Installing:
		r.Outcome, r.Reason = drillstate.Aborted, "the node's packages or files have changed during the drill"
	case r.Fault == drillstate.Timeout && after.Overloaded:
		r.Outcome, r.Reason = drillstate.NotRun, "the node is too busy: "+r.Reason
	}
	return r
}
