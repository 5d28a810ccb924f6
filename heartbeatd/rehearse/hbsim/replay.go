package hbsim

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/timeline"
)

// upTo is the past until the episode with a number of hb_timeline, which is its last.
func upTo(past []*timeline.Episode, number string) ([]*timeline.Episode, error) {
	i := slices.IndexFunc(past, func(e *timeline.Episode) bool { return e.Number > 0 && strconv.Itoa(e.Number) == number })
	switch {
	case i < 0:
		return nil, fmt.Errorf("--replay %q: there is no such number; write one that hb_timeline shows on this machine", number)
	case past[i].Event == "":
		return nil, fmt.Errorf("--replay %s: %s: that is nothing that happens to a cluster by itself", number, past[i].Cause)
	}
	return past[:i+1], nil
}

// recorded tells what really happened, what the node knew, and the reasons that it gave. dir has the files of today.
func recorded(e *timeline.Episode, dir string) string {
	var b strings.Builder
	_ = timeline.Print(&b, []*timeline.Episode{e}) // memory takes everything
	if e.Before == nil {
		return b.String() + "Played again, with each group at home (a log does not say where they were):\n"
	}
	list := func(head string, lines []string) {
		if len(lines) > 0 {
			b.WriteString(head + "\n     " + strings.Join(lines, "\n     ") + "\n")
		}
	}
	list("What this node knew:", e.Before.Facts())
	list("What it said:", e.Reasons)
	var changed []string
	for _, name := range []string{config.HACfName, config.HaresourcesName, config.ExtName} {
		if st, err := os.Stat(filepath.Join(dir, name)); err == nil && st.ModTime().After(e.Before.Files) {
			changed = append(changed, name)
		}
	}
	if len(changed) > 0 {
		return b.String() + "Played again, by files that were changed since (" + strings.Join(changed, ", ") + "):\n"
	}
	return b.String() + "Played again:\n"
}
