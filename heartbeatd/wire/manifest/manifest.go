// Package manifest describes the files that must be equal on all nodes, and compares the descriptions of two nodes.
//
// A Manifest has a scope, which says where its node has looked, and an entry for everything that it found there. Two
// manifests are compared only where their scopes overlap, so a path that one node excludes is never a difference. The
// package is pure: package samefiles reads the file system.
package manifest

import (
	"cmp"
	"path"
	"slices"
	"strings"
)

// Kind is the type of an entry.
type Kind byte

// The kinds. An Ignored or Unknown entry also stands for everything below its path.
const (
	File    Kind = 'f'
	Dir     Kind = 'd'
	Link    Kind = 'l'
	Ignored Kind = '-' // deliberately not compared, for example because a group mounts it
	Unknown Kind = '?' // could not be read
	Missing Kind = '0' // only for a Target
)

// Entry describes one path.
type Entry struct {
	Path        string
	Kind        Kind
	Mode        uint32 // as for chmod
	User, Group string // names, or numbers that have no name
	Sum         string // the digest of a file's contents or of a link's target; the reason, if Kind is Unknown
	// Stock is set for a script that is exactly as the node's release of this program ships it. Two stock scripts count
	// as equal, or every rolling upgrade would cause a warning.
	Stock bool
	// Target is set for a link that leads out of the compared paths. Earlier releases do not send it.
	Target Target
}

// Target is what a service finds when it follows a link.
type Target struct {
	Kind Kind   // Missing, Dir, or File for everything else; 0 if it was not examined
	Sum  string // the digest of the contents, if they count and could be read
}

// Manifest is what one node has.
type Manifest struct {
	Roots    []string // patterns of the paths that were examined, with everything below them
	Excluded []string // patterns of the paths that were left out
	Lines    string   // a digest of the directives same and per_node
	Entries  []Entry  // sorted by path
}

// MaxEntries is the largest number of files, directories and links that a node compares.
const MaxEntries = 5000

// Unreadable returns the manifest of a node that could not examine anything.
func Unreadable(reason string) *Manifest {
	return &Manifest{Roots: []string{"/"}, Entries: []Entry{{Path: "/", Kind: Unknown, Sum: reason}}}
}

// Sort orders the entries, and keeps one entry for each path. An entry that forbids a comparison wins.
func (m *Manifest) Sort() {
	slices.SortStableFunc(m.Entries, func(a, b Entry) int { return cmp.Or(strings.Compare(a.Path, b.Path), cmp.Compare(a.Kind, b.Kind)) })
	m.Entries = slices.CompactFunc(m.Entries, func(a, b Entry) bool { return a.Path == b.Path })
}

// Find returns the entry of a path, or nil.
func (m *Manifest) Find(name string) *Entry {
	i, found := slices.BinarySearchFunc(m.Entries, name, func(e Entry, name string) int { return strings.Compare(e.Path, name) })
	if !found {
		return nil
	}
	return &m.Entries[i]
}

// Patterns is a set of path patterns, each of which also covers everything below the paths that it matches.
type Patterns struct {
	literal map[string]bool
	wild    []string
}

// NewPatterns prepares patterns for many lookups.
func NewPatterns(patterns []string) Patterns {
	p := Patterns{literal: map[string]bool{}}
	for _, pattern := range patterns {
		p.literal[pattern] = true
		if HasWildcard(pattern) {
			p.wild = append(p.wild, pattern)
		}
	}
	return p
}

// Cover reports whether a pattern matches name or one of the directories above it.
func (p Patterns) Cover(name string) bool {
	for dir := name; ; dir = path.Dir(dir) {
		if p.literal[dir] {
			return true
		}
		if len(dir) <= 1 {
			break
		}
	}
	return slices.ContainsFunc(p.wild, func(pattern string) bool { return covers(pattern, name) })
}

func covers(pattern, name string) bool {
	for more := true; more; {
		var want, have string
		want, pattern, more = strings.Cut(pattern, "/")
		have, name, _ = strings.Cut(name, "/")
		if !MatchName(want, have) {
			return false
		}
	}
	return true
}

// HasWildcard reports whether a pattern contains * or ?. No other character is special.
func HasWildcard(pattern string) bool { return strings.ContainsAny(pattern, "*?") }

var literalBrackets = strings.NewReplacer(`\`, `\\`, `[`, `\[`)

// MatchName matches one component of a path. As in a shell, a wildcard does not match a leading dot.
func MatchName(pattern, name string) bool {
	if pattern == name {
		return true
	}
	if !HasWildcard(pattern) || name == "" || name[0] == '.' && pattern[0] != '.' {
		return false
	}
	literal := strings.TrimLeft(pattern, "*?")
	if end := strings.IndexAny(literal, "*?"); end >= 0 {
		literal = literal[:end]
	}
	if !strings.Contains(name, literal) { // This is much cheaper, and decides nearly all calls of a scan.
		return false
	}
	ok, _ := path.Match(literalBrackets.Replace(pattern), name)
	return ok
}
