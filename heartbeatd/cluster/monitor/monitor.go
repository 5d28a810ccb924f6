// Package monitor decides about one service that is asked for its state: when it is asked, when bad answers are a
// failure, and how often it may be started again here before its group moves.
//
// It is pure: package cluster has a Watch for each monitored resource of a group that runs here, and package probe asks.
package monitor

import "time"

// Action is what a failure leads to.
type Action uint8

// Actions of a Rule.
const (
	Failover Action = iota // start it again here, then move its group
	Restart                // start it again here, and never move
	Alert                  // only say it
)

func (a Action) String() string { return [...]string{"failover", "restart", "alert"}[a] }

// Rule is how a resource is watched: the options of a line of haext.cf.
type Rule struct {
	Interval time.Duration // from one answer to the next question
	Timeout  time.Duration // a later answer is none
	Fall     int           // so many bad or late answers in a row are one failure
	Grace    time.Duration // after a start: what is not good yet does not count
	Restarts int           // starts here inside Within; the failure after them moves the group
	Within   time.Duration // how long a start, and a move, is remembered
	Action   Action
	Codes    Codes // what the exit codes of a check program mean

	// Kill is how long the stop of the failed resource may take before its systemd units are killed. Zero means never.
	Kill time.Duration
}

// DefaultRule is a line without options.
func DefaultRule() Rule {
	return Rule{Interval: 30 * time.Second, Timeout: 20 * time.Second, Fall: 3, Grace: time.Minute, Restarts: 2, Within: time.Hour}
}

// Answer is what came of one question.
type Answer uint8

// Answers. One that came late while the machine itself stood still is Stalled and says nothing of the service.
const (
	Good Answer = iota
	Bad
	Late
	Stalled
	Mute      // the health is unknown: the check cannot tell, or could not be carried out
	Degraded  // the service works, and the check reports a warning
	Crashed   // as Bad, and the process has died without a stop, so more checks would add nothing
	InRestart // as Bad, but systemd is carrying out an operator's command for the unit
	Blocked   // as Bad, but a full or frozen file system is the cause, so a restart would not help
	StalePID  // as Crashed, except after a start, when the PID file may be that of an earlier process
	NotReady  // the service accepts no clients, as in a crash recovery, and a restart would only delay that
	Vanished  // as Blocked by a full file system, but no process of the service is left, so a restart can do no harm
)

// NotReadyLine turns any result of a check but a success into NotReady, if it is a line of the check's output.
const NotReadyLine = "hb-monitor-result:recovering"

func (a Answer) String() string {
	return [...]string{"good", "bad", "late", "stalled", "mute", "degraded", "crashed", "in restart", "blocked", "stale PID", "not ready", "vanished"}[a]
}
