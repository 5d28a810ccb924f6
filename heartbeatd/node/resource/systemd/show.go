package systemd

import (
	"path"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Properties are those that [ParseShow] reads: systemctl show -p Properties.
const Properties = "Id,LoadState,ActiveState,SubState,Result,Type,Job,KillMode,TasksCurrent,ConsistsOf,Wants,After,Before," +
	"UnitFileState,WantedBy,RequiredBy,TriggeredBy,SourcePath,TimeoutStopUSec,ConditionResult,ConditionTimestampMonotonic," + sandboxProperties

// AllProperties adds those that are needed to judge targets, oneshot services and reloads.
const AllProperties = Properties + ",Requires,BindsTo,RemainAfterExit,StateChangeTimestampMonotonic"

// ProcessProperties are those that tell a crash from a restart.
const ProcessProperties = "MainPID,NRestarts"

// Unit is what systemd says of a unit.
type Unit struct {
	ID     string
	Load   string // loaded, not-found, masked, bad-setting, error
	Active string // active, reloading, inactive, failed, activating, deactivating, ...
	Sub    string // running, exited, dead, auto-restart, ...
	Result string // why it ended: success, exit-code, timeout, start-limit-hit, ...
	Type   string // of a service
	Job    bool   // something is about to be done with it

	unmet, tried bool // its conditions, when its start was tried the last time

	remains bool          // RemainAfterExit
	changed time.Duration // when it entered its state, on the monotonic clock
	needs   []string      // Requires and BindsTo

	MainPID  int  // 0 if it has no main process
	Killed   bool // A signal has ended its last main process. Result hides that if ExecStart has the prefix "-".
	Restarts int  // Restart= has acted so often since the last start by a command.

	Cgroup   string // ControlGroup
	killMode string
	tasks    uint64 // processes in its control group; 0 if systemd does not know

	ConsistsOf []string // units that are stopped with it (their PartOf)
	Wants      []string // units that are started with it
	After      []string // units that are started before it
	Before     []string // units that are started after it

	FileState   string   // enabled, disabled, static, masked, ...: whether it is started at boot
	WantedBy    []string // units that start it with them
	RequiredBy  []string // those that cannot do without it
	TriggeredBy []string // sockets, timers and the like that start it
	Triggers    []string // the services and targets that it starts, if it is a socket, a timer or a path unit
	Persistent  bool     // It is a timer that makes up for a missed run.
	schedule    string   // the directives of a timer, as TimersCalendar and TimersMonotonic show them
	Source      string   // what a generator made it of: an init script, /etc/fstab, ...

	StartTimeout time.Duration // TimeoutStartUSec; 0 means none
	StopTimeout  time.Duration // how long systemd lets it take to stop; 0: for ever

	sandbox sandbox
}

// ParseShow reads the output of "systemctl show": for each unit lines NAME=VALUE, an
// empty line between two units. Lines that are not known are passed over.
func ParseShow(text string) []Unit {
	var units []Unit
	for block := range strings.SplitSeq(strings.TrimSpace(text), "\n\n") {
		var u Unit
		for line := range strings.SplitSeq(block, "\n") {
			name, value, _ := strings.Cut(line, "=")
			u.set(name, strings.TrimSpace(value))
		}
		if u.Active != "" {
			units = append(units, u)
		}
	}
	return units
}

func (u *Unit) set(name, value string) {
	switch name {
	case "Id":
		u.ID = value
	case "LoadState":
		u.Load = value
	case "ActiveState":
		u.Active = value
	case "SubState":
		u.Sub = value
	case "Result":
		u.Result = value
	case "Type":
		u.Type = value
	case "Job":
		u.Job = value != "" && value != "0"
	case "MainPID":
		u.MainPID, _ = strconv.Atoi(value)
	case "ExecMainCode":
		u.Killed = value == "2" || value == "3" // These are CLD_KILLED and CLD_DUMPED.
	case "NRestarts":
		u.Restarts, _ = strconv.Atoi(value)
	case "ControlGroup":
		u.Cgroup = value
	case "KillMode":
		u.killMode = value
	case "TasksCurrent":
		// "[not set]", or the largest number, where there is no control group.
		if n, err := strconv.ParseUint(value, 10, 64); err == nil && n != 1<<64-1 {
			u.tasks = n
		}
	case "ConsistsOf":
		u.ConsistsOf = strings.Fields(value)
	case "Wants":
		u.Wants = strings.Fields(value)
	case "Requires", "BindsTo":
		u.needs = append(u.needs, strings.Fields(value)...)
	case "RemainAfterExit":
		u.remains = value == "yes"
	case "StateChangeTimestampMonotonic":
		us, _ := strconv.ParseInt(value, 10, 53)
		u.changed = time.Duration(us) * time.Microsecond
	case "After":
		u.After = strings.Fields(value)
	case "Before":
		u.Before = strings.Fields(value)
	case "UnitFileState":
		u.FileState = value
	case "WantedBy":
		u.WantedBy = strings.Fields(value)
	case "RequiredBy":
		u.RequiredBy = strings.Fields(value)
	case "TriggeredBy":
		u.TriggeredBy = strings.Fields(value)
	case "Triggers":
		u.Triggers = slices.DeleteFunc(strings.Fields(value), func(name string) bool { return path.Ext(name) != ".service" && path.Ext(name) != ".target" })
	case "Persistent":
		u.Persistent = value == "yes"
	case "TimersCalendar", "TimersMonotonic":
		u.schedule += value
	case "ConditionResult":
		u.unmet = value == "no"
	case "ConditionTimestampMonotonic":
		u.tried = value != "" && value != "0"
	case "SourcePath":
		u.Source = value
	case "TimeoutStartUSec":
		u.StartTimeout = timeSpan(value)
	case "TimeoutStopUSec":
		u.StopTimeout = timeSpan(value)
	default:
		u.sandbox.set(name, value)
	}
}

// Running: it does its work. "active (exited)" is the state of what has done it and
// stays in effect, such as the roof over all clusters of PostgreSQL.
func (u Unit) Running() bool {
	return u.Active == "active" || u.Active == "reloading" || u.Active == "refreshing"
}

// NeedsLastRun reports whether a persistent timer must know its last run. Any other timer must not: systemd would drop an
// OnBootSec= that has passed, and an interval would have no first run to count from.
func (u Unit) NeedsLastRun() bool {
	has := func(directive string) bool { return strings.Contains(u.schedule, "{ "+directive) }
	intervalFromBoot := has("OnUnit") && (has("OnBoot") || has("OnStartup"))
	return has("OnCalendar") && !intervalFromBoot
}

// Stopped: nothing of it runs, and nothing is about to start it. What failed is stopped
// unless processes of it are left that systemd should have ended.
func (u Unit) Stopped() bool {
	switch u.Active {
	case "inactive":
		return !u.Job
	case "failed":
		return !u.Job && (u.tasks == 0 || u.killMode == "process" || u.killMode == "none")
	}
	return false
}

// Empty reports that the unit is known to have no process, and that nothing is about to start one.
func (u Unit) Empty() bool {
	unmanaged := u.Cgroup != "" && (u.killMode == "process" || u.killMode == "none")
	return (u.Stopped() || u.Sub == "exited" && !u.Job) && u.tasks == 0 && !unmanaged
}

// NeedsProcess reports that the unit is a service that does its work only while it has a process.
func (u Unit) NeedsProcess() bool {
	return strings.HasSuffix(u.ID, ".service") && u.Load == "loaded" && !u.remains
}

// Moving: it is on its way from one state to another.
func (u Unit) Moving() bool {
	return u.Job || u.Active == "activating" || u.Active == "deactivating"
}

// Ended reports that a start has left nothing running. Systemd calls such a start a success if a condition of the unit
// is not met, if its process ends at once, or if the unit ignores the failure of its command.
func (u Unit) Ended() bool {
	if u.Active == "failed" {
		return true
	}
	return u.Active == "inactive" && u.Load == "loaded" && !u.Job && !u.Completed()
}

// Completed reports that the unit is a single command that is not meant to stay active, and that has not failed.
func (u Unit) Completed() bool {
	return u.Active == "inactive" && !u.Job && u.Type == "oneshot" && !u.remains && !u.Skipped() && (u.Result == "success" || u.Result == "")
}

// Skipped reports that the last start did nothing, because a Condition...= or ExecCondition= was not met.
// Systemd forgets this when it unloads an inactive unit that no other unit refers to.
func (u Unit) Skipped() bool {
	return u.Active == "inactive" && (u.tried && u.unmet || u.Result == "exec-condition")
}

// Crashed reports that the process has ended, and that systemd waits to start it again.
func (u Unit) Crashed() bool { return strings.HasPrefix(u.Sub, "auto-restart") }

// EndedBySignal reports that the unit does not run because its process was killed. A stop that bypasses systemd leaves the
// unit failed too, but with the exit code of its ExecStop.
func (u Unit) EndedBySignal() bool {
	return !u.Running() && (u.Killed || slices.Contains([]string{"signal", "core-dump", "oom-kill"}, u.Result))
}

// Commanded reports that systemd is stopping or starting the unit on request, and not because of Restart=.
func (u Unit) Commanded() bool {
	return u.Job && !u.Running() && !u.Crashed() && (u.Active != "activating" || u.Restarts == 0)
}

// Reloading returns for how long the unit has been reloading at the time now of the monotonic clock, or 0.
func (u Unit) Reloading(now time.Duration) time.Duration {
	if !u.Running() || u.Active == "active" || u.changed <= 0 {
		return 0
	}
	return now - u.changed
}

// Since returns the time between the last changes of state that two answers about a unit show.
func (u Unit) Since(earlier Unit) time.Duration { return u.changed - earlier.changed }

// Done: it does not run, and need not: its conditions are not met, as those of NFS with Kerberos
// without keys, or its one command has ended well.
func (u Unit) Done() bool {
	return u.Active == "inactive" && !u.Job && (u.Skipped() || u.tried && u.Type == "oneshot" && u.Result == "success")
}

// InitScript is the script of a unit that systemd made of one, if the script may know better:
// without a process it stays "active (exited)", whether it needs one or its daemon has died.
func (u Unit) InitScript() string {
	if u.Active == "active" && u.Sub == "exited" && path.Base(path.Dir(u.Source)) == "init.d" {
		return u.Source
	}
	return ""
}

// Parts are the units that do the work of an umbrella unit, which has no process itself. They are started and stopped
// with it, but each can end alone. An active target also depends on the services that it starts and does not stop.
func (u Unit) Parts() []string {
	target := strings.HasSuffix(u.ID, ".target")
	if u.Sub != "exited" && u.Active == "active" && !target {
		return nil
	}
	var parts []string
	for _, p := range u.Starts() {
		works := slices.Contains(u.ConsistsOf, p) || target && u.Running() && strings.HasSuffix(p, ".service")
		if works && !slices.Contains(parts, p) {
			parts = append(parts, p)
		}
	}
	return parts
}

// Starts returns the units that are started with it.
func (u Unit) Starts() []string { return slices.Concat(u.Wants, u.needs) }

// String is the state as systemctl status shows it.
func (u Unit) String() string {
	text := u.Active
	if u.Sub != "" {
		text += " (" + u.Sub + ")"
	}
	if u.Result != "" && u.Result != "success" {
		text += ", " + u.Result
	}
	if u.Skipped() {
		text += ", a start condition is not met"
	}
	return text
}

// timeSpan reads "1min 30s", as systemctl prints times (systemd.time(7)); "infinity" is 0.
func timeSpan(text string) time.Duration {
	var sum time.Duration
	for word := range strings.FieldsSeq(text) {
		at := strings.IndexFunc(word, func(c rune) bool { return c < '0' || c > '9' })
		if at < 0 {
			return 0
		}
		n, _ := strconv.ParseInt(word[:at], 10, 32)
		unit := map[string]time.Duration{
			"us": time.Microsecond, "ms": time.Millisecond, "s": time.Second, "min": time.Minute, "h": time.Hour,
			"d": 24 * time.Hour, "w": 7 * 24 * time.Hour,
		}[word[at:]]
		if unit == 0 {
			return 0
		}
		sum += time.Duration(n) * unit
	}
	return sum
}
