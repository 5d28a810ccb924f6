package change

import (
	"archive/tar"
	"bytes"
	"cmp"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/internal/admin/files"
	"example.org/classicha.git/heartbeatd/remote"
)

const (
	historyDir  = config.StateDir + "/changes"
	historySize = 20
)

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

	old, next map[string]files.Set
	found     map[string]files.Set // These files were on disk and differed from both. They are in ID/old/NODE.found.
}

const (
	handEdits   = "edits"
	foundSuffix = ".found"
)

func (r *record) dir() string { return historyDir + "/" + r.ID }

func (r *record) unfinished() bool { return r != nil && (r.Phase == pending || r.Phase == restoring) }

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
	slices.SortFunc(h, func(a, b *record) int { return strings.Compare(a.ID, b.ID) })
	return h
}

// undoable returns the newest change that is still in effect.
func (h history) undoable() *record {
	undone := map[string]bool{}
	for _, r := range slices.Backward(h) {
		switch {
		case r.Phase != applied || undone[r.ID]:
		case r.Undoes != "":
			undone[r.Undoes] = true
		default:
			return r
		}
	}
	return nil
}

const readHistoryScript = "cd " + historyDir + " 2>/dev/null && tar -c --exclude='*.tar' [0-9]* 2>/dev/null | base64; :"

var validID = regexp.MustCompile(`^\d{6}-\w+$`)

// parseHistory reads a tar archive of the history. It skips a change that is damaged or has a later format.
func parseHistory(archive []byte) (h history) {
	byID := map[string]*record{}
	for in := tar.NewReader(bytes.NewReader(archive)); ; {
		header, err := in.Next()
		if err != nil {
			break
		}
		parts := strings.SplitN(header.Name, "/", 4)
		if header.Typeflag != tar.TypeReg || !validID.MatchString(parts[0]) || !filepath.IsLocal(parts[len(parts)-1]) {
			continue
		}
		r := cmp.Or(byID[parts[0]], &record{old: map[string]files.Set{}, next: map[string]files.Set{}, found: map[string]files.Set{}})
		byID[parts[0]] = r
		data, _ := io.ReadAll(io.LimitReader(in, int64(len(archive))))
		if len(parts) == 4 {
			r.addFile(parts[1], parts[2], parts[3], string(data))
		} else if header.Name == parts[0]+"/change.json" && json.Unmarshal(data, r) != nil {
			r.Version = 0
		}
	}
	for _, id := range slices.Sorted(maps.Keys(byID)) {
		if r := byID[id]; r.Version == 1 && r.ID == id && slices.Contains(phases, r.Phase) && len(r.next) > 0 {
			h = append(h, r)
		}
	}
	return h
}

func (r *record) addFile(side, node, name, text string) {
	set := r.old
	node, isFound := strings.CutSuffix(node, foundSuffix)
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

// unpackScript writes files below the working directory.
func unpackScript(set files.Set) string {
	var b strings.Builder
	for _, name := range files.Names(set) {
		fmt.Fprintf(&b, "[ -d %s ] || mkdir -p %[1]s\n{\n%s\n} | cat >%s\n", remote.Quote("./"+path.Dir(name)), remote.Print([]byte(set[name])), remote.Quote(name))
	}
	return b.String()
}

func (r *record) jsonIn(p phase) string {
	copied := *r
	copied.Phase = p
	text, _ := json.MarshalIndent(copied, "", " ")
	return string(text) + "\n"
}

// storeScript also writes change.json for each later phase, so that a full disk cannot keep a change from ending.
func (r *record) storeScript(more files.Set) string {
	all := files.Set{"change.json": r.jsonIn(r.Phase)}
	maps.Copy(all, more)
	for _, p := range phases[slices.Index(phases, r.Phase)+1:] {
		all[".phase-"+string(p)] = r.jsonIn(p)
	}
	for format, sets := range map[string]map[string]files.Set{"old/%s/%s": r.old, "new/%s/%s": r.next, "old/%s" + foundSuffix + "/%s": r.found} {
		for node, set := range sets {
			for name, text := range set {
				all[fmt.Sprintf(format, node, name)] = text
			}
		}
	}
	return fmt.Sprintf(`mkdir -p %s
umask 077
mkdir -p %s
cd %[2]s
chown "$(id -u)" .
chmod 700 .
[ ! -d %s ] || exit 0
ls -d [0-9]* 2>/dev/null | head -n -%d | xargs rm -rf .new
mkdir .new
(cd .new
%s)
find .new -exec sync {} +
mv .new %[3]s
sync .`, config.StateDir, historyDir, r.ID, historySize-1, unpackScript(all))
}

func (r *record) phaseScript() string {
	return fmt.Sprintf("cd %s 2>/dev/null || exit 0\n[ ! -e .phase-%s ] || mv .phase-%[2]s change.json\nsync .", r.dir(), r.Phase)
}
