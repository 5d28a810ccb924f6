package model

import (
	"strings"
)

// Runs reports whether a part of the group may be running.
func (s GroupState) Runs() bool { return s != GroupStopped && s != GroupFailed }

// Status is the life cycle of a node (heartbeat-wire 11).
type Status uint8

const (
	StatusInit Status = iota
	StatusUp
	StatusActive
	StatusDead
	StatusPing
)

func (s Status) String() string {
	return [...]string{"init", "up", "active", "dead", "ping"}[s]
}

func ParseStatus(s string) (Status, bool) {
	switch s {
	case "init":
		return StatusInit, true
	case "up":
		return StatusUp, true
	case "active":
		return StatusActive, true
	case "dead":
		return StatusDead, true
	case "ping":
		return StatusPing, true
	}
	return StatusInit, false
}

// GroupLetters has a letter for each GroupState.
const GroupLetters = "-srefk"

// JobKind says what a Run action does with its groups.
type JobKind uint8

const (
	Acquire JobKind = iota // start each group, left to right; running ones are left alone
	Release                // stop each group, right to left, without asking whether it runs
	Restore                // restore the virtual IPs that a running group has lost
	Adapt                  // stop resources removed from haresources, and start those added to these running groups
	Restart                // in one running group: stop the resources from Run.From on, right to left, and start them again
)

func (k JobKind) String() string {
	return [...]string{"acquire", "release", "restore", "adapt", "restart"}[k]
}

// GroupState is what a node knows about one of its groups.
type GroupState uint8

const (
	GroupStopped GroupState = iota
	GroupStarting
	GroupRunning
	GroupStopping
	GroupFailed // could not be started here and was given up
	GroupStuck  // could not be stopped here: it may still run
)

func (s GroupState) String() string {
	return [...]string{"stopped", "starting", "running", "stopping", "failed", "stuck"}[s]
}

// Ownership says which node owns a group at this moment.
type Ownership uint8

const (
	Unsettled Ownership = iota // The owner is changing or not yet known; check again later.
	Ours
	Theirs
)

// Failback is the auto_failback setting.
type Failback uint8

const (
	FailbackLegacy Failback = iota
	FailbackOn
	FailbackOff
)

func (f Failback) String() string {
	return [...]string{"legacy", "on", "off"}[f]
}

// Class is Heartbeat's view of what a node holds: two bits, seen from that node.
type Class uint8

const (
	HoldNone    Class = 0
	HoldLocal   Class = 1
	HoldForeign Class = 2
	HoldAll     Class = 3
)

func (c Class) String() string {
	return [...]string{"none", "local", "foreign", "all"}[c&3]
}

// ParseClass reads a value of rsc_hold or an argument of hb_standby; failback is foreign.
func ParseClass(s string) (Class, bool) {
	switch s {
	case "none":
		return HoldNone, true
	case "local":
		return HoldLocal, true
	case "foreign", "failback":
		return HoldForeign, true
	case "all":
		return HoldAll, true
	}
	return HoldNone, false
}

// Swap turns a class seen from one of two nodes into the same class seen from the other.
func (c Class) Swap() Class {
	return c&HoldLocal<<1 | c&HoldForeign>>1
}

// IdleLetters are the letters of stopped and failed groups.
var IdleLetters = GroupLetters[GroupStopped:GroupStopped+1] + GroupLetters[GroupFailed:GroupFailed+1]

// AnyRuns reports whether a value of reports.FieldRuns has a group that is neither stopped nor failed.
func AnyRuns(runs string) bool {
	return strings.Trim(runs, IdleLetters) != ""
}
