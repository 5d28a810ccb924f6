package samefiles

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"maps"
	"os/user"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"example.org/classicha.git/heartbeatd/wire/manifest"
	"example.org/classicha.git/internal/proc"
)

// Limits of one scan. A root that exceeds one of them is unknown, as is a single file that is too large.
const (
	MaxFileSize  = 4 << 20
	MaxTotalSize = 32 << 20

	defaultStall = 15 * time.Second
)

// The reasons for which a path is unknown.
var (
	ReasonTooLarge = fmt.Sprintf("it is larger than %d MiB", MaxFileSize>>20)
	ReasonTooMany  = fmt.Sprintf("it exceeds the limit of %d files or %d MiB for all compared paths", manifest.MaxEntries, MaxTotalSize>>20)
)

// More reasons for which a path is unknown.
const (
	ReasonSpecial = "it is a FIFO, socket or device"
	ReasonHangs   = "its file system hangs"
)

// File is an entry of a manifest with what only this node needs to know.
type File struct {
	manifest.Entry
	Origin  Origin
	Changed time.Time
	// LeadsTo is the absolute target of a link. It is not cleaned, because ".." after another link is not lexical.
	LeadsTo string
	// publicSum is the digest of the file without its recognizable secrets. It is empty if not all users may read the file.
	publicSum string
}

// Tree is the result of a scan. Its digests are plain SHA-256, so they must not be sent to the network: see Sealed.
type Tree struct {
	Spec   Spec
	Roots  []Root // including the targets of roots that are symbolic links
	Mounts Mounts
	Files  map[string]File
	// Failure is why nothing could be examined, if that is so.
	Failure string
}

// Manifest returns the entries of the tree.
func (t *Tree) Manifest() *manifest.Manifest {
	if t.Failure != "" {
		return manifest.Unreadable(t.Failure)
	}
	m := &manifest.Manifest{Excluded: t.Spec.Excluded(), Lines: digest([]byte(strings.Join(t.Spec.Same, "\x00") + "\x00\x00" + strings.Join(t.Spec.PerNode, "\x00")))}
	m.Roots = t.patterns()
	for _, f := range t.Files {
		m.Entries = append(m.Entries, f.Entry)
	}
	m.Sort()
	return m
}

func (t *Tree) patterns() (list []string) {
	for _, r := range t.Roots {
		list = append(list, r.Pattern)
	}
	return list
}

func digest(data []byte) string { return fmt.Sprintf("%x", sha256.Sum256(data)) }

// Scanner reads trees. It remembers digests, so that a repeated scan reads only the files that have changed. The zero
// value is ready for use, by one goroutine at a time.
type Scanner struct {
	// Stall is how long a file system may take to answer; the default is 15 s.
	Stall time.Duration
	// WithoutSecret also computes the digests that Tree.Sealed needs for a key without a secret.
	WithoutSecret bool
	// Verbatim treats the files of DRBD like all others, as a copy must.
	Verbatim bool

	hanging map[string]<-chan struct{} // steps that have not returned, by name
	digests sync.Map                   // path to digested
	lookups lookups
}

// Scan examines the files of spec. It always returns: what cannot be read has an entry of the kind Unknown.
func (s *Scanner) Scan(spec Spec) *Tree {
	var roots []Root
	var links *resolver
	if !s.guard("", new(atomic.Int64), func() { roots, links = s.roots(spec), newResolver(spec) }) {
		return &Tree{Spec: spec, Failure: "a file system with configuration files hangs"}
	}
	t := &Tree{Spec: spec, Roots: roots, Mounts: links.avoid, Files: map[string]File{}}
	left, excluded := budget{manifest.MaxEntries, MaxTotalSize}, manifest.NewPatterns(spec.Excluded())
	for i := 0; i < len(t.Roots); i++ {
		root := t.Roots[i]
		w := &walk{scanner: s, spec: spec, links: links, excluded: excluded, root: root, left: left}
		switch {
		case !s.guard(root.Pattern, &w.progress, w.run):
			t.add(unknown(root.Pattern, root.Origin, ReasonHangs))
		case w.left.exceeded():
			t.add(unknown(root.Pattern, root.Origin, ReasonTooMany))
		default:
			left = w.left
			t.add(w.found...)
			for _, target := range w.targets {
				if !slices.ContainsFunc(t.Roots, func(r Root) bool { return Below(target.Pattern, r.Pattern) }) {
					t.Roots = append(t.Roots, target)
				}
			}
		}
	}
	s.addTargets(t, &walk{scanner: s, spec: spec, links: links, excluded: excluded, left: left})
	s.digests.Range(func(name, _ any) bool {
		if _, exists := t.Files[name.(string)]; !exists {
			s.digests.Delete(name)
		}
		return true
	})
	return t
}

func (t *Tree) add(files ...File) {
	for _, f := range files {
		if _, again := t.Files[f.Path]; !again {
			t.Files[f.Path] = f
		}
	}
}

// Equal reports whether two scans have found the same.
func (t *Tree) Equal(other *Tree) bool {
	return t.Failure == other.Failure && slices.Equal(t.Roots, other.Roots) &&
		maps.EqualFunc(t.Files, other.Files, func(a, b File) bool { return a.Entry == b.Entry && a.publicSum == b.publicSum })
}

func unknown(name string, origin Origin, reason string) File {
	return File{Entry: manifest.Entry{Path: name, Kind: manifest.Unknown, Sum: reason}, Origin: origin}
}

// guard runs step and reports whether it has returned. It gives up when step makes no progress. A step that was given up is
// not started again before it has returned, so a hung file system does not collect threads.
func (s *Scanner) guard(name string, progress *atomic.Int64, step func()) bool {
	if earlier := s.hanging[name]; earlier != nil {
		select {
		case <-earlier:
			delete(s.hanging, name)
		default:
			return false
		}
	}
	done := make(chan struct{})
	go func() {
		defer close(done)
		step()
	}()
	// Counting ticks instead of measuring time keeps a pause of the whole machine from looking like a hang.
	const ticks = 5
	tick := time.NewTicker(cmp.Or(s.Stall, defaultStall) / ticks)
	defer tick.Stop()
	for seen, still := int64(0), 0; still < ticks; still++ {
		select {
		case <-done:
			return true
		case <-tick.C:
		}
		if now := progress.Load(); now != seen {
			seen, still = now, -1
		}
	}
	if s.hanging == nil {
		s.hanging = map[string]<-chan struct{}{}
	}
	s.hanging[name] = done
	return false
}

// lookups remembers answers that are expensive and rarely change.
type lookups struct{ answers sync.Map }

const lookupLife = 30 * time.Second

func (l *lookups) get(question string, ask func() string) string {
	type answer struct {
		text string
		at   time.Time
	}
	if a, ok := l.answers.Load(question); ok && time.Since(a.(answer).at) < lookupLife {
		return a.(answer).text
	}
	text := ask()
	l.answers.Store(question, answer{text, time.Now()})
	return text
}

// Owner returns the names of a user and a group. A number without a name stands for itself.
func (s *Scanner) Owner(uid, gid uint32) (userName, groupName string) {
	u, g := strconv.FormatUint(uint64(uid), 10), strconv.FormatUint(uint64(gid), 10)
	userName = s.lookups.get("user "+u, func() string {
		if found, err := user.LookupId(u); err == nil {
			return found.Username
		}
		return getent("passwd", u)
	})
	groupName = s.lookups.get("group "+g, func() string {
		if found, err := user.LookupGroupId(g); err == nil {
			return found.Name
		}
		return getent("group", g)
	})
	return userName, groupName
}

// getent finds the accounts of a directory service, which a program without the C library does not see.
func getent(database, id string) string {
	out, _ := proc.Output(context.Background(), 5*time.Second, "getent", database, id)
	name, _, _ := strings.Cut(out, ":")
	return cmp.Or(name, id)
}
