package proof

import (
	"fmt"
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/catalog/services"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/problem"
	"example.org/classicha.git/internal/wording"
)

// WriteLimit is how long a small write may take.
const WriteLimit = 25 * time.Second

const (
	warnPercent = 90
	// A file system refuses writes before its last block is used.
	fullBytes = 1 << 20
	// A service that has failed for lack of space may have removed its unfinished file. A WAL segment has 16 MiB.
	tightBytes, tightInodes = 20 << 20, 16
	// snapshotTime is how long a snapshot tool may keep a file system frozen without an alert.
	snapshotTime = 10 * time.Second
)

// Outcome is how the probe of a file system has ended.
type Outcome uint8

// These are the outcomes. Only Measured and NoSpace come with figures.
const (
	NotMeasured Outcome = iota
	Measured            // The write has succeeded too, if one was requested.
	NoSpace
	WriteFailed
	Frozen
	Slow
)

// Space is the Result for a file system.
type Space struct {
	Outcome            Outcome
	Error              string
	Used, Available    uint64 // These are bytes. The blocks that are reserved for root are in neither, as in df.
	Inodes, FreeInodes uint64 // They are 0 if the file system has no limit.
	Settings           uint32 // This is the stamp of the settings in it, or 0.

	Unsynced string // This says why a line sync_writes is not in effect.

	Errors  int  // ext4 has recorded this many since the last fsck.
	Stopped bool // It has turned read-only or has shut down, and works again only when it is mounted again.
}

func percent(used, free uint64) uint64 {
	if used+free == 0 {
		return 0
	}
	return uint64(100 * float64(used) / float64(used+free))
}

// lacks names what the file system has less of than these limits, or returns "".
func (s Space) lacks(bytes, inodes uint64) string {
	switch {
	case s.FreeInodes < inodes && percent(s.Inodes-s.FreeInodes, s.FreeInodes) >= warnPercent:
		return "inodes"
	case s.Available < bytes && percent(s.Used, s.Available) >= warnPercent, s.Outcome == NoSpace:
		return "space"
	}
	return ""
}

// Tight reports whether the file system is so full that this explains the failure of a service.
func (s Space) Tight() bool { return s.lacks(tightBytes, tightInodes) != "" }

func (s Space) judge(t *Tracker, p *Probe) finding {
	found := func(kind string, grace time.Duration, format string, args ...any) finding {
		return finding{kind: kind, text: fmt.Sprintf("the file system %s on %s ", p.Dir, t.node) + fmt.Sprintf(format, args...), grace: grace}
	}
	if p.settings != 0 && p.settings != s.Settings { // There may be a new database.
		t.repeat(p.Group, OfDatabases)
	}
	p.settings = s.Settings
	if s.Outcome == Measured || s.Outcome == NoSpace {
		p.space = s
	}
	if s.Errors > 0 && !t.excludesDamage(p.Dir) {
		p.damage = finding{kind: KindDamaged, text: fmt.Sprintf("the file system %s is damaged and needs fsck: ext4 has recorded %s in it", p.Dir, wording.Count(s.Errors, "error", "errors"))}
	} else if s.Outcome != Frozen && s.Outcome != Slow {
		p.damage = finding{}
	}
	lacks := s.lacks(fullBytes, 1)
	if check := t.groups[p.Group].Check; check != model.CheckPassed && check != model.CheckNone {
		lacks = s.lacks(tightBytes, tightInodes)
	}
	blocks, inodes := percent(s.Used, s.Available), percent(s.Inodes-s.FreeInodes, s.FreeInodes)
	unsynced := finding{}
	if s.Unsynced != "" {
		unsynced = finding{kind: KindUnsynced, text: fmt.Sprintf("sync_writes is not in effect on %s, so a crash can lose acknowledged writes", t.node), names: s.Unsynced}
	}
	switch {
	case services.Within(p.Dir, t.Exclude...):
	case s.Outcome == NotMeasured && !t.Enabled: // The monitor of the file system reports why.
	case s.Outcome == NotMeasured:
		return found(KindMissing, startTime, "cannot be tested: %s", s.Error)
	case s.Outcome == Frozen:
		return found(KindFrozen, snapshotTime, "is frozen, so all writes wait")
	case s.Outcome == Slow:
		return found(KindSlow, 0, "has not completed a test within %g s", WriteLimit.Seconds())
	case s.Outcome == WriteFailed:
		return found(KindWriteFailed, afterDoubt, "refuses writes: %s", s.Error)
	case lacks != "":
		return found(KindFull, 0, "is full: it has no %s left", lacks)
	case blocks >= warnPercent:
		return found(KindAlmostFull, 0, "is %d%% full", blocks)
	case inodes >= warnPercent:
		return found(KindAlmostFull, 0, "has used %d%% of its inodes", inodes)
	}
	return unsynced
}

func (p *Plan) excludesDamage(dir string) bool { return slices.Contains(p.Exclude, "fsck:"+dir) }

// ShutDown returns the problem of an XFS that has shut down on this node. XFS records no errors, so the node keeps a note.
func (t *Tracker) ShutDown(dir, note string) (trouble problem.Trouble, shown bool) {
	f := finding{kind: KindDamaged, text: "the file system " + dir + " may be damaged and needs fsck: XFS has shut it down after an error",
		remedy: "when xfs_repair has passed, remove " + note + " on " + t.node}
	return f.trouble(dir), t.Enabled && !t.excludesDamage(dir)
}
