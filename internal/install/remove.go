package install

import (
	"cmp"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// remove takes away what prepare and commit put in place. It returns what stays since it is
// not as this program brings it: somebody has changed it, or it is another's.
func (w *work) remove(l List) (stays []string, err error) {
	w.removeRetired(l)
	dirs := map[string]bool{}
	for _, it := range slices.Backward(l.items) { // the program last: after an error it is called again
		c := change{item: it, at: w.dest + it.path}
		if it.mode.IsDir() {
			dirs[it.path] = true
			continue
		}
		for up := filepath.Dir(it.path); up != "/" && up != "."; up = filepath.Dir(up) {
			dirs[up] = true
		}
		if before := keptAs(c.at, 0); exists(before) {
			w.kept = append(w.kept, before)
		}
		st, err := os.Lstat(c.at)
		if err != nil {
			continue
		}
		if st.IsDir() || !it.is(c.at, st) && it.old != replace && (it.old != keepTheirs && it.old != leaveTheirs || !w.ours(c.at, it.mode)) {
			stays = append(stays, c.at)
			continue
		}
		if err := os.Remove(c.at); err != nil {
			return nil, err
		}
		w.changed++
	}
	// Directories with a name of ours, if they are empty now: deeper ones first.
	var ours []string
	for d := range dirs {
		if strings.Contains(d, "/heartbeat") || strings.Contains(d, "/drbd") || strings.Contains(d, "/ha.d") {
			ours = append(ours, d)
		}
	}
	slices.SortFunc(ours, func(a, b string) int { return cmp.Compare(len(b), len(a)) })
	for _, d := range ours {
		_ = os.Remove(w.dest + d)
	}
	return stays, nil
}

// removeRetired deletes the files that only an earlier release has. One that cannot be deleted does no harm.
func (w *work) removeRetired(l List) {
	for _, name := range l.retired {
		_ = os.Remove(w.dest + name)
	}
}
