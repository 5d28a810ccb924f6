package timeline

import (
	"bytes"
	"slices"
)

// Fragments returns texts of which every line that matters to a story contains at least one. Searching for them is far
// cheaper than parsing a line. A new pattern in episode.go or align.go needs a fragment here.
func Fragments() []string {
	return []string{
		`"number"`, `"why"`, // Decision
		"Running ", "Return code", " done. RC=", "foreign resources acquired", " resource release completed",
		" resource acquisition completed", "All HA resources relinquished", "takeover complete",
		": is dead", " was last heard ", " wants to go standby ", "Received shutdown notice", "Heartbeat shutdown in progress",
		" has failed", "Configuration validated", "Heartbeat restart on node", "Status update for node", "Local status now set to",
		"returning after partition", " now reset", " not reset", "Resetting node", "CRIT", "Both machines own", "both nodes run",
		"this node is cut off", "rain detected", " is to leave", "Giving up resources", "the witness lets", "nothing is taken over",
		"Heartbeat restart triggered", " was run by hand",
		" must fail over", "the witness has given its vote", "no failover from ",
		"accepts no clients", "accepts clients again",
		commandBy, "command has ", " is in maintenance", "maintenance mode on ", "the backup of group ", " is back on ",
		"NetworkFailure )", "Timeout )", "BrokenPipe )", "ProtocolError )", " Failed )",
	}
}

// byPair indexes the fragments by their first two bytes, so that one pass over a line finds any of them.
var byPair = func() (index struct {
	slot  [1 << 16]uint8 // 0 means that no fragment starts with these bytes
	lists [][][]byte
}) {
	index.lists = append(index.lists, nil)
	for _, f := range Fragments() {
		slot := &index.slot[pair([]byte(f))]
		if *slot == 0 {
			*slot = uint8(len(index.lists))
			index.lists = append(index.lists, nil)
		}
		index.lists[*slot] = append(index.lists[*slot], []byte(f))
	}
	return index
}()

func pair(b []byte) uint16 { return uint16(b[0])<<8 | uint16(b[1]) }

// MayMatter reports whether a raw log line contains one of the Fragments.
func MayMatter(line []byte) bool {
	for ; len(line) >= 2; line = line[1:] {
		slot := byPair.slot[pair(line)]
		if slot != 0 && slices.ContainsFunc(byPair.lists[slot], func(f []byte) bool { return bytes.HasPrefix(line, f) }) {
			return true
		}
	}
	return false
}
