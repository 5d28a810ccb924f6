package drbdadm

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"example.org/classicha.git/drbdd/control"
	md "example.org/classicha.git/drbdd/metadata"
	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/drbdd/replica/gi"
	"example.org/classicha.git/drbdd/status"
	"example.org/classicha.git/drbdd/wire"
)

// split is all that is known of both copies of a volume on this node.
type split struct {
	name, res  string
	host, peer string
	v          replica.VolumeView
	said       control.Split
	now        time.Time
	b          strings.Builder
}

func (s *split) line(format string, a ...any) { fmt.Fprintf(&s.b, format+"\n", a...) }

// report is the text and the exit code.
func (s *split) report() (string, int) {
	s.peer = cmp.Or(s.peer, "the peer")
	code := s.judge()
	return s.b.String(), code
}

// judge compares as the handshake does. What the peer said counts only if the nodes
// did not agree then: what they agreed on is the past of both.
func (s *split) judge() int {
	v, p := &s.v, s.said.Peer
	if v.Conn >= wire.Connected {
		s.line("%s: no split brain: the nodes are connected (%s).", s.name, v.Conn)
		return 0
	}
	if v.Reverted != "" {
		s.foundReverted()
		return splitFound
	}
	changed := v.UUIDs.Bitmap != 0 && v.UUIDs.Current&^1 != md.JustCreated
	if p != nil && !p.Accepted {
		switch c := status.Compare(*v, s.said); {
		case c.Result == gi.SplitBrain || c.Result == gi.HardSplitBrain:
			s.found()
			return splitFound
		case c.Result == gi.Unrelated:
			s.line("%s: no split brain, but unrelated data: the two disks have no generation in common.", s.name)
			s.line("  Choose the node whose data you want to keep. On the other node, run drbdadm down, create-md and up; a full resync then overwrites that node's disk.")
			return 0
		case c.Result < 0:
			s.line("%s: no split brain: %s has newer data (reported %s), and this node has no changes of its own.", s.name, s.peer, s.heard())
			return 0
		case c.Result == 0:
			s.line("%s: no split brain: both copies have the same generation (reported by %s %s).", s.name, s.peer, s.heard())
			return 0
		}
	}
	if !changed {
		s.line("%s: no split brain: this node has no changes since it was last in sync with %s.", s.name, s.peer)
		s.line("  The connection is %s. This node does not know whether %s has changes, but they would not conflict.", v.Conn, s.peer)
		return 0
	}
	s.line("%s: this node changed its copy and does not know whether %s changed its copy too.", s.name, s.peer)
	s.own()
	switch {
	case p == nil:
		s.line("  %s: no contact since drbdd started on this node.", s.peer)
	case p.Accepted:
		s.line("  %s: last contact %s, before the copies diverged.", s.peer, s.heard())
	default:
		s.line("  %s: reported no changes of its own %s.", s.peer, s.heard())
	}
	s.line("  The connection is %s. Also run this command on the peer: drbdadm split-brain %s", v.Conn, s.res)
	return splitUnknown
}

// heard is when the peer said what we know of it.
func (s *split) heard() string { return s.at(s.said.Peer.At) }

func (s *split) at(ns int64) string {
	t := time.Unix(0, ns)
	return fmt.Sprintf("at %s, %s ago", stamp(t), max(0, s.now.Sub(t)).Round(time.Second))
}

// own tells of this node's copy.
func (s *split) own() {
	v, g := &s.v, &s.said
	s.line("  %s (this node): %s changed", s.host, amount(v.OOS))
	since, known := "unknown: the changes began before this drbdd attached the disk; search the log for \"new current UUID\"", g.Current == v.UUIDs.Current&^1 && g.Since != 0
	if known {
		since = s.at(g.Since)
	}
	s.line("    since:      %s", since)
	role := v.Role.String() + " now"
	if known {
		role = g.Role.String() + " then, " + role
	}
	if v.Role != wire.Primary && g.Until > 0 {
		role += ", was Primary until " + stamp(time.Unix(0, g.Until))
	}
	s.line("    role:       %s", role)
	s.line("    generation: %016X, based on %016X", v.UUIDs.Current, v.UUIDs.Bitmap)
}

// found tells of a split brain, and of the ways out.
func (s *split) found() {
	v, p := &s.v, s.said.Peer
	s.line("%s: SPLIT BRAIN: both copies changed while the nodes were disconnected.", s.name)
	s.own()
	s.line("  %s (the peer): %s changed, reported %s", s.peer, amount(p.UUIDs.DirtyBits), s.heard())
	s.line("    since:      unknown on this node; on the peer, run drbdadm split-brain %s", s.res)
	role := "Primary then (only a Primary changes data)"
	switch {
	case p.Role != wire.RoleUnknown:
		role += "; " + p.Role.String() + " at the time of its report"
	case p.UUIDs.Current&1 != 0:
		role += "; Primary at the time of its report"
	default:
		role += "; its current role is unknown"
	}
	s.line("    role:       %s", role)
	s.line("    generation: %016X, based on %016X", p.UUIDs.Current, p.UUIDs.Bitmap)
	s.line("  The connection is %s. You must discard the changes of one node; the resync then copies only the blocks that differ.", v.Conn)
	s.way(s.host+" (this node)", s.peer, v.OOS, true)
	s.way(s.peer, s.host+" (this node)", p.UUIDs.DirtyBits, false)
}

// foundReverted reports a split brain that the UUIDs and the bitmaps do not describe.
func (s *split) foundReverted() {
	this := s.host + " (this node)"
	reverted, newer := this, s.peer
	switch s.v.Reverted {
	case "both":
		cause := "both disks were reverted to earlier states or one is an image of the other"
		if s.v.WrittenDirectly {
			cause = "both disks were written directly or reverted"
		}
		s.line("%s: SPLIT BRAIN: %s, and each may have writes that the other lacks.", s.name, cause)
		s.line("  Run drbdadm connect --discard-my-data %s on the node whose data is to be overwritten, and drbdadm connect %[1]s on its peer.", s.res)
		return
	case "peer":
		reverted, newer = newer, reverted
	}
	if s.v.WrittenDirectly {
		s.foundWritten(reverted, newer, reverted == this)
		return
	}
	s.line("%s: SPLIT BRAIN: the disk of %s was reverted to an earlier state, and may have writes that %s lacks.", s.name, reverted, newer)
	s.line("  Only %s has what was written between that state and the revert. The resync copies the whole disk.", newer)
	blocks := s.v.OOS
	if p := s.said.Peer; reverted != this && p != nil {
		blocks = p.UUIDs.DirtyBits
	}
	s.way(reverted, newer, blocks, reverted == this)
	s.line("  To keep the reverted data instead and lose those writes, exchange the two nodes in these commands.")
}

// foundWritten reports a disk that was written directly while it had writes that the untouched disk lacks.
func (s *split) foundWritten(written, untouched string, here bool) {
	s.line("%s: SPLIT BRAIN: the disk of %s was written directly, past the mirror, and it alone has the last writes of its services.", s.name, written)
	known, uuid := !here, s.v.UUIDs.Bitmap
	if p := s.said.Peer; here && p != nil {
		known, uuid = true, p.UUIDs.Bitmap
	}
	if known && uuid == 0 {
		s.line("  %s has older data and no writes of its own. To lose no write, keep the disk of %s.", untouched, written)
	} else {
		s.line("  %s may have writes of its own too, which the following commands discard.", untouched)
	}
	s.way(untouched, written, s.v.OOS, !here)
	s.line("  If the direct write has damaged the data, exchange the two nodes in these commands. That loses the last writes of %s.", written)
}

// way is how one copy is given up.
func (s *split) way(victim, other string, blocks uint64, here bool) {
	s.line("  To discard the %d KiB changed on %s:", blocks<<2, victim)
	s.line("    on %s:", victim)
	if s.v.Role == wire.Primary || !here {
		s.line("      drbdadm secondary %s            # first stop everything that uses the device", s.res)
	} else {
		s.line("      drbdadm secondary %s", s.res)
	}
	if !here || s.v.Conn != wire.StandAlone {
		s.line("      drbdadm disconnect %s           # unless the connection is StandAlone", s.res)
	}
	s.line("      drbdadm split-brain --save=FILE %s   # saves the changed blocks to FILE", s.name)
	s.line("      drbdadm connect --discard-my-data %s", s.res)
	s.line("    on %s, if the connection is StandAlone:", other)
	s.line("      drbdadm connect %s", s.res)
}
