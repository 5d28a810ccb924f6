package hbsim

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/status/timeline"
)

// upTo is the past until the episode with a number of hb_timeline, which is its last.
func upTo(past []*timeline.Episode, number string) ([]*timeline.Episode, error) {
	i := slices.IndexFunc(past, func(e *timeline.Episode) bool { return e.Number > 0 && strconv.Itoa(e.Number) == number })
	switch {
	case i < 0:
		return nil, fmt.Errorf("--replay %q: no event has this number; use a number that hb timeline shows on this machine", number)
	case past[i].Event == "":
		return nil, fmt.Errorf("--replay %s: %s: this event cannot be simulated", number, past[i].Cause)
	}
	return past[:i+1], nil
}

// recorded tells what really happened, what the node knew, and the reasons that it gave. dir has the files of today.
func recorded(e *timeline.Episode, dir string) string {
	var b strings.Builder
	_ = timeline.Print(&b, []*timeline.Episode{e}) // memory takes everything
	if e.Before == nil {
		return b.String() + "Simulation, with each group on its preferred node (the log does not show where the groups ran):\n"
	}
	list := func(head string, lines []string) {
		if len(lines) > 0 {
			b.WriteString(head + "\n     " + strings.Join(lines, "\n     ") + "\n")
		}
	}
	list("Cluster state as this node saw it:", e.Before.Facts())
	list("Log of this node:", e.Reasons)
	var changed []string
	for _, name := range []string{config.HACfName, config.HaresourcesName, config.ExtName} {
		if st, err := os.Stat(filepath.Join(dir, name)); err == nil && st.ModTime().After(e.Before.Files) {
			changed = append(changed, name)
		}
	}
	if len(changed) > 0 {
		return b.String() + "Simulation, with configuration files that have changed since the event (" + strings.Join(changed, ", ") + "):\n"
	}
	return b.String() + "Simulation:\n"
}
