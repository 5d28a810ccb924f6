package change

import (
	"cmp"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"maps"
	"net/netip"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/admin/files"
	"example.org/classicha.git/heartbeatd/admin/host"
)

const historySize = 20

// phase says how far a change has come. It only advances, in the order of phases.
type phase string

const (
	pending   phase = "pending"
	restoring phase = "restoring"
	failed    phase = "failed"
	applied   phase = "applied"
)

var phases = []phase{pending, restoring, failed, applied}

// record is a change as it is stored: ID/change.json, ID/old/NODE/FILE and ID/new/NODE/FILE.
type record struct {
	Version int       `json:"version"`
	ID      string    `json:"id"` // This is a serial number and a random suffix.
	Title   string    `json:"title"`
	Time    time.Time `json:"time"`
	Phase   phase     `json:"phase"`
	Undoes  string    `json:"undoes,omitempty"` // This is an ID, or handEdits.
	Options Options   `json:"options"`
	Known   []string  `json:"known_problems,omitempty"` // These problems existed before the change.
	// ServiceFiles were changed too. old/services.tar has those that existed before.
	ServiceFiles []string `json:"service_files,omitempty"`

	// The oldest stored records lack the following.
	ServiceDirs []string            `json:"service_dirs,omitempty"` // These are like ServiceFiles, but a directory on some node.
	Saved       map[string][]string `json:"saved,omitempty"`        // A rollback restores these paths of each node from old/NODE.tar.
	Further     bool                `json:"further,omitempty"`      // The further files of each node are in NODE.more, if it has any.
	Drbdd       []string            `json:"drbdd,omitempty"`        // drbdd is restarted on these nodes.
	Rebinds     bool                `json:"rebinds,omitempty"`      // A service listened on a virtual IP that the change removes.

	// Old records lack the following too.
	Bound []netip.Addr `json:"bound,omitempty"` // These are the virtual IPs that the groups of those services lose, or new ones that their files name.
	Away  []string     `json:"away,omitempty"`  // These nodes had missed a change, so their old files are not the previous version.

	// Written is sorted. The change gives all nodes the version of these paths that new/services.tar has, or removes them.
	Written []string `json:"written,omitempty"`

	old, next map[string]files.Set
	found     map[string]files.Set // These files were on disk and differed from both. They are in ID/old/NODE.found.
}

const (
	handEdits   = "edits"
	foundSuffix = ".found"
	moreSuffix  = ".more"
)

func (r *record) dir() string { return host.HistoryDir + "/" + r.ID }

func (r *record) unfinished() bool { return r != nil && (r.Phase == pending || r.Phase == restoring) }

// covers reports whether the record knows if a file existed.
func (r *record) covers(name string) bool { return r.Further || !files.IsFurther(name) }

// changes reports whether the change is unfinished and concerns a file.
func (r *record) changes(name string) bool {
	return r.unfinished() && slices.ContainsFunc(slices.Collect(maps.Keys(r.next)), func(node string) bool { return r.old[node][name] != r.next[node][name] })
}

// adoptFurther lets a change that 0.2.0 has left unfinished keep the files that it knew nothing of.
func (r *record) adoptFurther(nodes []*node) {
	if !r.unfinished() || r.Further {
		return
	}
	for _, n := range nodes {
		for name, text := range n.disk {
			if files.IsFurther(name) && r.old[n.name] != nil && r.next[n.name] != nil {
				r.old[n.name][name], r.next[n.name][name] = text, text
			}
		}
	}
}

// result returns the files that a node has after the change. It is nil if the node did not take part.
func (r *record) result(node string) files.Set {
	switch {
	case r == nil:
		return nil
	case r.Phase == failed || r.Phase == restoring:
		return r.old[node]
	}
	return r.next[node]
}

// informed returns the nodes that had the previous version, the source first.
func (r *record) informed() []string {
	nodes := append([]string{r.Options.Source}, slices.Sorted(maps.Keys(r.old))...)
	return slices.DeleteFunc(nodes, func(node string) bool { return slices.Contains(r.Away, node) })
}

// onlyCatchesUp reports whether the change has only given a node what it had missed.
func (r *record) onlyCatchesUp() bool {
	return len(r.Away) > 0 && r.Undoes == "" && len(r.servicePaths()) == 0 &&
		!slices.ContainsFunc(r.informed(), func(node string) bool { return len(changedNames(r.old[node], r.next[node])) > 0 })
}

// history is sorted, with the newest change last.
type history []*record

func (h history) last() *record {
	if len(h) == 0 {
		return nil
	}
	return h[len(h)-1]
}

func (h history) find(id string) *record {
	if i := slices.IndexFunc(h, func(r *record) bool { return r.ID == id }); i >= 0 {
		return h[i]
	}
	return nil
}

func (h history) nextID() string {
	serial := 0
	if r := h.last(); r != nil {
		number, _, _ := strings.Cut(r.ID, "-")
		serial, _ = strconv.Atoi(number)
	}
	return fmt.Sprintf("%06d-%s", serial+1, strings.ToLower(rand.Text()[:4]))
}

// with adds the changes of another node, and gives those that both have the later phase.
func (h history) with(other history) history {
	for i, r := range other {
		known := h.find(r.ID)
		if known == nil {
			h = append(h, r)
			continue
		}
		known.Phase = phases[max(slices.Index(phases, known.Phase), slices.Index(phases, r.Phase))]
		other[i] = known
	}
	slices.SortFunc(h, func(a, b *record) int { // Without tar, 0.2.0 gave all changes the same number.
		return cmp.Or(strings.Compare(a.ID[:6], b.ID[:6]), a.Time.Compare(b.Time), strings.Compare(a.ID, b.ID))
	})
	return h
}

// undoable returns the newest change that is still in effect.
func (h history) undoable() *record {
	undone := map[string]bool{}
	for _, r := range slices.Backward(h) {
		switch {
		case r.Phase != applied || undone[r.ID] || r.onlyCatchesUp():
		case r.Undoes != "":
			undone[r.Undoes] = true
		default:
			return r
		}
	}
	return nil
}

var validID = regexp.MustCompile(`^\d{6}-\w+$`)

// parseHistory takes the files of the history by their relative names. It skips a change that is damaged or has a later format.
func parseHistory(stored map[string]string) (h history) {
	byID := map[string]*record{}
	for name, text := range stored {
		parts := strings.SplitN(name, "/", 4)
		if !validID.MatchString(parts[0]) || !filepath.IsLocal(parts[len(parts)-1]) {
			continue
		}
		r := cmp.Or(byID[parts[0]], &record{old: map[string]files.Set{}, next: map[string]files.Set{}, found: map[string]files.Set{}})
		byID[parts[0]] = r
		if len(parts) == 4 {
			r.addFile(parts[1], parts[2], parts[3], text)
		} else if name == parts[0]+"/"+host.ChangeFile && json.Unmarshal([]byte(text), r) != nil {
			r.Version = 0
		}
	}
	for _, id := range slices.Sorted(maps.Keys(byID)) {
		if r := byID[id]; r.Version == 1 && r.ID == id && slices.Contains(phases, r.Phase) && len(r.next) > 0 {
			r.Options.Inverse = strings.TrimPrefix(r.Options.Inverse, formerInverse)
			h = append(h, r)
		}
	}
	return history(nil).with(h)
}

func (r *record) addFile(side, node, name, text string) {
	set := r.old
	node, isFound := strings.CutSuffix(strings.TrimSuffix(node, moreSuffix), foundSuffix)
	if isFound {
		set = r.found
	} else if side == "new" {
		set = r.next
	}
	if set[node] == nil {
		set[node] = files.Set{}
	}
	set[node][name] = text
}

// formerInverse is no real inverse. The records of 0.6.0 still have it.
const formerInverse = `it has changed files that this release does not know, so run "hb undo" on a node with heartbeatd 0.3.0 or later`

// storedName returns where a record has a file of a node. dir is old/NODE, new/NODE or old/NODE.found.
func storedName(dir, name string) string {
	if files.IsFurther(name) {
		dir += moreSuffix
	}
	return dir + "/" + name
}

func (r *record) jsonIn(p phase) string {
	copied := *r
	copied.Phase = p
	text, _ := json.MarshalIndent(copied, "", " ")
	return string(text) + "\n"
}

func phaseFile(p phase) string { return ".phase-" + string(p) }

// texts returns the files of the record. It has change.json for each later phase too, so that a full disk cannot keep a
// change from ending.
func (r *record) texts() map[string]string {
	all := map[string]string{host.ChangeFile: r.jsonIn(r.Phase)}
	for _, p := range phases[slices.Index(phases, r.Phase)+1:] {
		all[phaseFile(p)] = r.jsonIn(p)
	}
	for format, sets := range map[string]map[string]files.Set{"old/%s": r.old, "new/%s": r.next, "old/%s" + foundSuffix: r.found} {
		for node, set := range sets {
			for name, text := range set {
				if dir := fmt.Sprintf(format, node); !files.IsFurther(name) || text != "" || strings.HasSuffix(dir, foundSuffix) {
					all[storedName(dir, name)] = text
				}
			}
		}
	}
	return all
}
