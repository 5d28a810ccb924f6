package ctl

import (
	"cmp"
	"context"
	"errors"
	"time"

	"example.org/classicha.git/internal/pace"
)

// GroupReply answers the requests takegroup and givegroup.
type GroupReply struct {
	Verdict string `json:"verdict"` // done, failed, busy, refused, yours, unmanaged: see cluster.Verdict
	Text    string `json:"text,omitempty"`
	Exit    int    `json:"exit,omitempty"` // of the script that failed
}

// slow are the requests whose answer takes as long as resource scripts or fence agents do.
var slow = map[string]bool{"fence-drill": true, "takegroup": true, "givegroup": true}

// busyPause is the time between two tries while heartbeat moves something itself.
const busyPause = 300 * time.Millisecond

// Group asks the daemon at path to start (takegroup) or stop (givegroup) a group, and again as
// long as it is busy. mark is that of the job in whose scripts we run, caller "rc" for one of rc.d.
func Group(ctx context.Context, path, verb, key, mark, caller string) (r GroupReply, err error) {
	for {
		if err = Do(ctx, path, &r, verb, key, cmp.Or(mark, "-"), cmp.Or(caller, "-")); err != nil || r.Verdict != "busy" {
			return r, err
		}
		if !pace.Sleep(ctx, busyPause) {
			return r, errors.New("heartbeat is busy")
		}
	}
}
