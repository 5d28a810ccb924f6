package tiebreaker

import (
	"encoding/binary"
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/quorum"
	"example.org/classicha.git/internal/proc"
)

// ConfirmedFile holds a time, and then a note with a vote that has not reached the disk. Without the note, a restart in
// place would forget that this node has the vote, and reset the machine. Both share one page, so the note needs no free space.
const (
	noteOffset = 8
	noteSize   = 120
)

// SaveConfirmed records when the peers last confirmed a heartbeat of this node. If the daemon is killed, the next one
// must stop the groups by the same deadline.
func (t *Tiebreaker) SaveConfirmed(lastConfirmed func() time.Time) {
	if t.confirmed == nil {
		return
	}
	if at := lastConfirmed(); !at.IsZero() {
		var b [8]byte
		binary.LittleEndian.PutUint64(b[:], uint64(proc.Uptime()-time.Since(at)))
		_, _ = t.confirmed.WriteAt(b[:], 0)
	}
}

// LoadConfirmed returns the time of SaveConfirmed, or zero if it is unknown.
func (t *Tiebreaker) LoadConfirmed() time.Time {
	var b [8]byte
	if t.confirmed == nil {
		return time.Time{}
	}
	if _, err := t.confirmed.ReadAt(b[:], 0); err != nil || b == [8]byte{} {
		return time.Time{}
	}
	ago := proc.Uptime() - time.Duration(binary.LittleEndian.Uint64(b[:]))
	if ago < 0 {
		return time.Time{} // of another boot
	}
	return time.Now().Add(-ago)
}

// bootID makes a note invalid after a reboot, also where /run is not a tmpfs.
func bootID() string {
	id, _ := os.ReadFile("/proc/sys/kernel/random/boot_id")
	return "boot=" + strings.TrimSpace(string(id))
}

// SaveUnwritten carries out cluster.NoteUnwritten.
func (t *Tiebreaker) SaveUnwritten(u *model.Unwritten) {
	if t.confirmed == nil {
		return
	}
	note := ""
	if u != nil {
		note = fmt.Sprintf("%s %t %s", bootID(), u.Harmless, u.Mind)
	}
	_, _ = t.confirmed.WriteAt(fmt.Appendf(nil, "%-*s", noteSize, note), noteOffset)
}

// loadUnwritten reads the note of the previous daemon. If there is none, it allocates the space for one.
func (t *Tiebreaker) loadUnwritten() *model.Unwritten {
	if t.confirmed == nil {
		return nil
	}
	var note [noteSize]byte
	n, _ := t.confirmed.ReadAt(note[:], noteOffset)
	u := parseUnwritten(string(note[:n]), bootID())
	t.SaveUnwritten(u)
	return u
}

func parseUnwritten(note, boot string) *model.Unwritten {
	f := strings.SplitN(note, " ", 3)
	if len(f) < 3 || f[0] != boot {
		return nil
	}
	harmless, err := strconv.ParseBool(f[1])
	mind, ok := quorum.ParseMind(f[2])
	if err != nil || !ok {
		return nil
	}
	return &model.Unwritten{Mind: mind, Harmless: harmless}
}
