package state

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/plan"
	"example.org/classicha.git/internal/durable"
	"example.org/classicha.git/internal/writer"
)

// Held is what a run leaves to the next when the daemon executes itself again
// with its resources running (SIGHUP with a changed ha.cf, or a restart after a
// partition). The original passes the class on the command line (-C); the keys
// of the groups do not fit there.
type Held struct {
	PID    int      `json:"pid"`  // exec keeps the number: another one means an old file
	Boot   string   `json:"boot"` // the kernel's boot id
	Class  string   `json:"held"` // none, local, foreign, all
	Took   string   `json:"took"` // those of them that were taken over from a dead node
	Groups []string `json:"groups"`
	Idle   []string `json:"idle,omitempty"` // in maintenance: held, and not running
	// PerGroup is set if two nodes were placing each group on its own. Pinned lists the groups that do not fail back.
	PerGroup bool     `json:"per_group,omitempty"`
	Pinned   []string `json:"pinned,omitempty"`
	// Lines is the haresources that the groups were started by; none from earlier versions.
	Lines []HeldGroup `json:"lines,omitempty"`
	// Services is those with monitors that have failed; none from earlier versions.
	Services []HeldService `json:"services,omitempty"`
	// Dead is the nodes that people know to be dead; none from earlier versions.
	Dead []string `json:"dead,omitempty"`
	// FailedStops are those that are still reported; none from earlier versions.
	FailedStops []HeldStop `json:"failed_stops,omitempty"`
	// Earlier versions write none of the following members.
	FailedStarts []HeldStop     `json:"failed_starts,omitempty"`
	Found        bool           `json:"found,omitempty"`     // A killed daemon has left the groups, and their owner is not settled yet.
	Away         []string       `json:"away,omitempty"`      // This node has given these groups up on purpose.
	Leftovers    []HeldResource `json:"leftovers,omitempty"` // These were removed from haresources, and may still run.
	Down         []string       `json:"down,omitempty"`      // These peers are dead and run nothing.
	Lost         []string       `json:"lost,omitempty"`      // These peers are dead and may still run groups.
	Single       bool           `json:"single,omitempty"`    // ha.cf had no other node.
	// StopTimeExtended is model.Saved.StopTimeExtended.
	StopTimeExtended bool `json:"stop_time_extended,omitempty"`
}

// HeldStop is a failed stop of a group on this node or on a peer.
type HeldStop struct {
	Node  string `json:"node"`
	Group string `json:"group"`
	HeldFailure
}

// HeldService is what counts of the past of a monitored service.
type HeldService struct {
	Group    string      `json:"group"`
	Resource string      `json:"resource"`
	Starts   []time.Time `json:"starts,omitempty"`
	Failures []time.Time `json:"failures,omitempty"`
	Pauses   int         `json:"pauses,omitempty"`
	Reason   string      `json:"reason,omitempty"`
	Marked   bool        `json:"marked,omitempty"`  // its group was given up here
	Stopped  string      `json:"stopped,omitempty"` // what a failed start has left stopped
	Failing  int         `json:"failing,omitempty"` // which monitor of the resource fails now, from 1
}

// HeldGroup is a line of haresources as it was when the daemon executed itself again.
type HeldGroup struct {
	Home      string         `json:"home"`
	Runs      bool           `json:"runs"` // here
	Resources []HeldResource `json:"resources"`
	Stuck     *HeldFailure   `json:"stuck,omitempty"` // its stop has failed; none from earlier versions

	// These are as in plan.LineState. Earlier versions do not write them.
	Stopped bool          `json:"stopped,omitempty"`
	Parked  bool          `json:"parked,omitempty"`
	Due     bool          `json:"due,omitempty"`
	Absent  []plan.Absent `json:"absent,omitempty"`

	Interrupted bool `json:"-"` // A killed daemon has left it partly started or stopped.
}

// HeldFailure is when and why a script failed.
type HeldFailure struct {
	Time   time.Time `json:"time"`
	Reason string    `json:"reason"`
}

// HeldResource is a word of it, read.
type HeldResource struct {
	Word   string   `json:"word"`
	Script string   `json:"script"`
	Args   []string `json:"args,omitempty"`
	ID     string   `json:"id,omitempty"` // Earlier versions do not write it.
}

// Key is the name of the group: its first resource.
func (g HeldGroup) Key() string {
	if len(g.Resources) == 0 {
		return ""
	}
	return g.Resources[0].Word
}

// SaveHeld writes the file for a release that takes no handover in memory; pid and boot are filled in.
func SaveHeld(path string, h Held) error {
	h.PID, h.Boot = os.Getpid(), bootID()
	b, err := json.Marshal(h)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(context.Background(), time.Second) // the peers are waiting for the restart
	defer cancel()
	return writer.Do(ctx, writer.Request{Op: writer.OpWrite, File: durable.File{Path: path, Mode: 0o600}, Data: append(b, '\n')})
}

// TakeHeld reads the file and removes it, so that it is used once. ok is false
// when there is none or when it does not belong to this process: then this is a
// normal start. An error means that an own file was there and could not be read.
func TakeHeld(path string) (h Held, ok bool, err error) {
	b, err := readSmall(path, 1<<20)
	if errors.Is(err, os.ErrNotExist) {
		return Held{}, false, nil
	}
	_ = writer.Remove(JSONFile(path))
	if err != nil {
		return Held{}, false, err
	}
	if err := json.Unmarshal(b, &h); err != nil {
		return Held{}, false, fmt.Errorf("%s: %w", path, err)
	}
	if h.PID != os.Getpid() || h.Boot != bootID() {
		return Held{}, false, nil
	}
	return h, true, nil
}

func bootID() string {
	b, _ := os.ReadFile("/proc/sys/kernel/random/boot_id")
	return string(b)
}
