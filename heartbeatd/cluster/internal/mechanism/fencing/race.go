package fencing

import (
	"fmt"
	"strconv"
	"strings"
	"time"
)

// Field is in a status whose Report is not zero. docs/specs/arbitration.md has its format.
const Field = "hbd_race"

// longestTime bounds a measurement, so that a wrong one cannot postpone fencing for ever.
const longestTime = 5 * time.Minute

// Report is what a node tells its peers so that they can avoid a fence race.
type Report struct {
	Took     time.Duration // The sender's slowest device needs this long to cut the power.
	Concedes bool          // If the nodes lose each other now, the sender waits for two more delays.
}

// String returns the value of Field.
func (r Report) String() string {
	flags := 0
	if r.Concedes {
		flags = 1
	}
	return fmt.Sprintf("%x %x", r.Took.Milliseconds(), flags)
}

// ParseReport reads Field. It returns the zero Report if the text is empty or not valid, and ignores further words.
func ParseReport(text string) Report {
	words := strings.Fields(text)
	if len(words) < 2 {
		return Report{}
	}
	ms, errTime := strconv.ParseUint(words[0], 16, 32)
	flags, errFlags := strconv.ParseUint(words[1], 16, 32)
	if errTime != nil || errFlags != nil {
		return Report{}
	}
	return Report{Took: min(time.Duration(ms)*time.Millisecond, longestTime), Concedes: flags&1 != 0}
}

// Race is what this node and one peer have told each other.
type Race struct {
	Took       time.Duration // This node's device needs this long to cut the power of the peer. Zero means unknown.
	ConcededAt time.Time     // This node last sent Concedes at this time.
	Peer       Report
}

func (r *Race) Measured(took time.Duration) { r.Took = took }
func (r *Race) Concede(now time.Time)       { r.ConcededAt = now }
func (r *Race) Receive(field string)        { r.Peer = ParseReport(field) }

// DeviceTime returns the time of the slower direction, so that both nodes count in the same delays.
func (r *Race) DeviceTime() time.Duration { return min(max(r.Took, r.Peer.Took), longestTime) }
