package drbd

import (
	"errors"
	"regexp"
	"strconv"
	"strings"
	"time"

	"example.org/classicha.git/drbdd/control"
	drbdstatus "example.org/classicha.git/drbdd/status"
	"example.org/classicha.git/drbdd/wire"
	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/arbiter"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/problem"
)

// This file finds the faults of a mirror that its connection and disk states do not show.

var (
	errDrbddSilent = errors.New("drbdd does not answer")
	errDrbddGone   = errors.New("drbdd does not run")
)

// untoldMirrors is the report of a node whose kernel has DRBD 9.
func untoldMirrors(node string) cluster.HostTroubles {
	text := "the state of the mirrors on " + node + " is unknown: DRBD 9 does not report it in " + kernelProc
	return cluster.HostTroubles{Source: "mirrors", List: []problem.Trouble{{Kind: "mirrors_not_reported", Subject: node, Text: text}}}
}

// readFaults takes them from drbdd's status of volume i of a resource.
func (v *volume) readFaults(r control.Resource, i int) {
	const kibPerBit = 4
	view := r.View.Volumes[i]
	c := view.Counters
	v.undecided, v.outOfSync = view.Undecided*kibPerBit, view.OOS*kibPerBit
	v.pending, v.moved = c.Application, c.ReadKiB+c.WrittenKiB+c.SentKiB+c.RecvKiB
	v.slow, v.evicted, v.waitsFor = view.Delays.Slow, view.Delays.Evicted, view.Delays.WaitsFor
	v.lastCopy = view.Delays.LastCopy
	v.splitBrain = i < len(r.Volumes) && drbdstatus.IsSplit(view, r.Volumes[i].Split)
	if r.Snapshots != nil {
		v.snapshotProblem = r.Snapshots.Problem
	}
	switch {
	case r.View.SuspFen:
		v.suspended = model.SuspendedFencing
	case r.View.SuspNod:
		v.suspended = model.SuspendedNoData
	case r.View.Susp:
		v.suspended = model.SuspendedByUser
	case view.Waits && view.Role != wire.Primary:
		v.suspended = model.SuspendedResuming
	}
}

// readDamage takes the scrub and the bad blocks from the same status.
func (v *volume) readDamage(r control.Resource, i int) {
	view := r.View.Volumes[i]
	s := view.Scrub
	v.scrub = model.Scrub{Running: s.Running, Waiting: s.Blocked, Overdue: i < len(r.Volumes) && r.Volumes[i].Scrub.Overdue,
		Finished: s.Finished.UTC(), Repaired: s.Last.Repaired, Unrepaired: s.Last.Undecided + s.Last.Unreadable, Changed: s.Last.Changed, OverLimit: s.OverLimit}
	whole := model.MirrorView{Connection: v.conn, Disk: v.disk, PeerDisk: v.peer}.Whole()
	v.scrub.Resolved = s.Last.Undecided > 0 && s.Last.Unreadable == 0 && whole && v.undecided+v.outOfSync == 0
	if i < len(r.Volumes) {
		v.scrub.Checksums = uint8(100 * r.Volumes[i].Scrub.Covered / max(s.Total, 1))
	}
	if s.Running {
		v.scrub.Percent, v.scrub.Changed = percent(drbdstatus.ScrubPercent(s)), max(s.Last.Changed, s.Current.Changed)
	}
	if m := view.Media; m != nil {
		v.badBlocks = model.BadBlocks{Unreadable: drbdstatus.UnreadableBlocks(view), Repaired: m.Rewritten + m.Corrected, Corrected: m.Corrected, LastRepair: m.LastRepair.UTC()}
	}
}

// procSuspended matches the first line of a device in /proc/drbd whose first I/O flag is s (drbd-cli 5.1).
var procSuspended = regexp.MustCompile(` ds:\S+ +(?:[ABC] +)?s\S+ *$`)

func (v *volume) readProcFlags(line string) {
	if procSuspended.MatchString(line) {
		v.suspended = model.SuspendedByKernel
	}
}

// readProcCounters takes the counters from the second line of a device in /proc/drbd, and ignores other lines.
func (v *volume) readProcCounters(line string) {
	if !strings.HasPrefix(strings.TrimSpace(line), "ns:") {
		return
	}
	for field := range strings.FieldsSeq(line) {
		name, text, _ := strings.Cut(field, ":")
		value, _ := strconv.ParseUint(text, 10, 63)
		switch name {
		case "ns", "nr", "dw", "dr":
			v.moved += value
		case "ap":
			v.pending = int(min(value, 1<<30))
		case "oos":
			v.outOfSync = value
		}
	}
}

// differing is how many KiB are out of sync while nothing is going to copy them.
func (v volume) differing() uint64 {
	if v.conn != "Connected" || v.disk != "UpToDate" || v.peer != "UpToDate" {
		return 0
	}
	return v.outOfSync
}

// stalledOn is what the requests of a stalled or slow volume wait for, if drbdd reports that.
func (v volume) stalledOn() string {
	if v.suspended != model.SuspendedStalled && v.slow == "" && v.waitsFor != arbiter.WaitsForRecord {
		return ""
	}
	return v.waitsFor
}

// stallLimit is how long requests may wait without any data being moved before the mirror counts as suspended.
const stallLimit = 15 * time.Second

// recordStallLimit replaces stallLimit while writes wait for the record of a disk failure.
const recordStallLimit = 2 * time.Second

// stallWatch notices a disk or a peer that hangs. DRBD has no state for that unless disk-timeout or ko-count is set.
type stallWatch map[volumeID]stall

type volumeID struct {
	resource string
	number   int
}

type stall struct {
	since time.Time
	moved uint64
}

// mark suspends the volumes that have stalled for stallLimit, and reports whether a volume may be stalling.
func (w *stallWatch) mark(now time.Time, volumes []volume) (stalling bool) {
	next := stallWatch{}
	for i := range volumes {
		v := &volumes[i]
		stalling = stalling || v.waitsFor != ""
		if v.pending == 0 || v.suspended != "" {
			continue
		}
		id := volumeID{v.resource, v.number}
		s, ok := (*w)[id]
		moved, limit := v.moved, stallLimit
		if v.waitsFor == arbiter.WaitsForRecord {
			moved, limit = 0, recordStallLimit // Reads from the peer still move data.
		}
		if ok && s.moved == moved {
			stalling = true
		} else {
			s = stall{now, moved}
		}
		next[id] = s
		if now.Sub(s.since) >= limit {
			v.suspended = model.SuspendedStalled
		}
	}
	*w = next
	return stalling
}
