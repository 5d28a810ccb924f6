package remote

import (
	"context"
	"crypto/sha256"
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"al.essio.dev/pkg/shellescape"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/service/samefiles"
	"example.org/classicha.git/heartbeatd/wire/manifest"
)

// This file examines on a peer what a samefiles.Scanner has examined on this node. The peer needs only GNU find and the
// GNU core utilities.

// listing is what a peer has.
type listing struct {
	manifest *manifest.Manifest
	details  map[string]detail          // by path
	targets  map[string]manifest.Target // by the path of our link: what that link finds on the peer, or would find
	ucast    []byte                     // these lines of its ha.cf
	program  string                     // the SHA-256 of its heartbeatd; empty if it has none
}

// detail is what a listing has of a path besides its entry.
type detail struct {
	version string // what the script's function "version" prints for the path
	changed time.Time
}

const surveyScript = `say mounts; cat /proc/self/mountinfo
say devices; for d in /dev/drbd[0-9]*; do [ ! -b "$d" ] || printf '%d:%d\n' $(stat -Lc '0x%t 0x%T' "$d"); done
say program; if p=$(command -v heartbeatd); then sha256sum <"$p"; fi
`

// versionFormat is a format of find whose output changes with every change to a file.
const versionFormat = `%y %i %s %C@`

// listFunctions needs the variable most and the functions mounted and walk. A path may contain any byte but NUL, so paths
// are in the text of the parts and not in their names.
const listFunctions = `
list() { # PATH...
	for p; do
		[ -e "$p" ] || [ -L "$p" ] || continue
		at=$(readlink -m "${p%/*}/" && echo .) && at=${at%??} && at=${at%/}/${p##*/}
		say root; printf %s "$p"
		if mounted "$at"; then say ignored; continue; fi
		if [ "$(walk -printf x -o -printf x | head -c $((most + 1)) | wc -c)" -gt "$most" ]; then say many; continue; fi
		say sums; walk -o -type f -size -"$largest"c -exec sha256sum {} + 2>/dev/null
		say at; printf %s "$at"
		say entries; walk -printf '%P\0-\0\0\0\0\0\0\0\0' -o -printf '%P\0%y\0%m\0%u\0%g\0%s\0%Ts\0%l\0` + versionFormat + `\0' || say failed
	done
}
target() { # LINK PATH SUM: the contents are read only if SUM is not empty
	at=$(readlink -m "$2" && echo .) && at=${at%??}
	if mounted "$at"; then return; fi
	say target; printf '%s\0' "$1"
	if [ ! -e "$at" ]; then printf 0; elif [ -d "$at" ]; then printf d; else
		printf f
		[ -z "$3" ] || [ ! -f "$at" ] || head -c "$largest" "$at" | sha256sum
	fi
}
`

const listedFields = 9

// list examines the roots on host. It does not enter the mount points of tree, nor those of the peer's DRBD devices.
func (s *Shell) list(ctx context.Context, host string, tree *samefiles.Tree, ours *manifest.Manifest) (*listing, error) {
	parts, err := s.Run(ctx, host, surveyScript+"say ucast; grep -asi '^[[:space:]]*ucast' "+shellescape.Quote(path.Join(tree.Spec.Dir, config.HACfName))+" || :\n")
	if err != nil {
		return nil, err
	}
	text := func(name string) string {
		b, _ := parts.Find(name)
		return string(b)
	}
	l := &listing{manifest: &manifest.Manifest{Roots: ours.Roots, Excluded: ours.Excluded}, details: map[string]detail{}, targets: map[string]manifest.Target{}}
	l.ucast, _ = parts.Find("ucast")
	l.program, _, _ = strings.Cut(strings.TrimSpace(text("program")), " ")
	mounts := slices.Concat(tree.Mounts, samefiles.DRBDMounts(text("mounts"), strings.Fields(text("devices"))))
	if parts, err = s.Run(ctx, host, listScript(ours, mounts)+targetScript(tree)); err != nil {
		return nil, err
	}
	l.read(parts, tree)
	return l, nil
}

var findLiteral = strings.NewReplacer(`\`, `\\`, `[`, `\[`, `*`, `\*`, `?`, `\?`)

func listScript(ours *manifest.Manifest, mounts []string) string {
	cases, prunes := "", "-false"
	for _, dir := range mounts {
		cases += "\t" + shellescape.Quote(dir+"/") + "*) return 0 ;;\n"
	}
	for _, name := range slices.Concat(mounts, slices.DeleteFunc(slices.Clone(ours.Excluded), manifest.HasWildcard)) {
		prunes += " -o -path " + shellescape.Quote(findLiteral.Replace(name))
	}
	var b strings.Builder
	fmt.Fprintf(&b, "most=%d largest=%d\n", 2*manifest.MaxEntries, samefiles.MaxFileSize+1)
	fmt.Fprintf(&b, "mounted() {\n\tcase $1/ in\n%s\tesac\n\treturn 1\n}\n", cases)
	fmt.Fprintf(&b, "walk() { find \"$at\" \\( %s \\) -prune \"$@\"; }\n%s", prunes, listFunctions)
	for _, pattern := range ours.Roots {
		// In the C locale a ? would match one byte of a character, so the shell gets * and read filters the result.
		b.WriteString("list " + strings.NewReplacer("*", "'*'", "?", "'*'").Replace(shellescape.Quote(pattern)) + "\n")
	}
	return b.String()
}

func targetScript(tree *samefiles.Tree) string {
	var b strings.Builder
	for _, f := range tree.Files {
		if f.Target.Kind != 0 {
			fmt.Fprintf(&b, "target %s %s %s\n", shellescape.Quote(f.Path), shellescape.Quote(f.LeadsTo), shellescape.Quote(f.Target.Sum))
		}
	}
	return b.String()
}

// read adds what listScript has printed.
func (l *listing) read(parts Parts, tree *samefiles.Tree) {
	var root, at string
	var sums map[string]string
	add := func(name string, kind manifest.Kind, reason string) {
		l.manifest.Entries = append(l.manifest.Entries, manifest.Entry{Path: name, Kind: kind, Sum: reason})
	}
	for _, p := range parts {
		switch text := string(p.Text); p.Name {
		case "root":
			root = text
		case "ignored":
			add(root, manifest.Ignored, "")
		case "many":
			add(root, manifest.Unknown, samefiles.ReasonTooMany)
		case "failed":
			add(root, manifest.Unknown, "GNU find could not list it")
		case "target":
			if link, found, _ := strings.Cut(text, "\x00"); found != "" {
				l.targets[link] = manifest.Target{Kind: manifest.Kind(found[0]), Sum: strings.TrimRight(found[1:], " -\n")}
			}
		case "sums":
			sums = readSums(text)
		case "at":
			at = text
		case "entries":
			for f := range slices.Chunk(strings.Split(text, "\x00"), listedFields) {
				if len(f) == listedFields {
					l.add(path.Join(root, f[0]), f, sums[path.Join(at, f[0])])
				}
			}
		}
	}
	l.filter(tree)
}

// add takes the fields that find has printed for one path.
func (l *listing) add(name string, f []string, sum string) {
	mode, _ := strconv.ParseUint(f[2], 8, 12)
	size, _ := strconv.ParseInt(f[5], 10, 64)
	seconds, _ := strconv.ParseInt(f[6], 10, 64)
	e := manifest.Entry{Path: name, Mode: uint32(mode), User: f[3], Group: f[4]}
	unknown := func(reason string) { e = manifest.Entry{Path: name, Kind: manifest.Unknown, Sum: reason} }
	switch kind := f[1]; {
	case kind == "-":
		e.Kind = manifest.Ignored
	case kind == "d":
		e.Kind = manifest.Dir
	case kind == "l":
		e.Kind, e.Sum = manifest.Link, sha256Hex([]byte(f[7]))
	case kind != "f":
		unknown(samefiles.ReasonSpecial)
	case size > samefiles.MaxFileSize:
		unknown(samefiles.ReasonTooLarge)
	case sum == "":
		unknown("it cannot be read")
	default:
		e.Kind, e.Sum = manifest.File, sum
	}
	l.manifest.Entries = append(l.manifest.Entries, e)
	l.details[name] = detail{version: f[8], changed: time.Unix(seconds, 0)}
}

// filter applies the rules of a Scanner that find does not know.
func (l *listing) filter(tree *samefiles.Tree) {
	m := l.manifest
	roots, excluded, listed := manifest.NewPatterns(m.Roots), manifest.NewPatterns(m.Excluded), rootsOf(tree, samefiles.Listed)
	isLeftover := func(name string) bool {
		for ; roots.Cover(name) && !slices.Contains(m.Roots, name) && len(name) > 1; name = path.Dir(name) {
			if samefiles.IsLeftover(path.Base(name)) {
				return true
			}
		}
		return false
	}
	m.Entries = slices.DeleteFunc(m.Entries, func(e manifest.Entry) bool {
		return !roots.Cover(e.Path) || isLeftover(e.Path) || e.Kind == manifest.Dir && !listed.Cover(e.Path)
	})
	for i, e := range m.Entries {
		if excluded.Cover(e.Path) {
			m.Entries[i] = manifest.Entry{Path: e.Path, Kind: manifest.Ignored}
		}
	}
	m.Sort()
}

func rootsOf(tree *samefiles.Tree, origin samefiles.Origin) manifest.Patterns {
	var patterns []string
	for _, r := range tree.Roots {
		if r.Origin == origin {
			patterns = append(patterns, r.Pattern)
		}
	}
	return manifest.NewPatterns(patterns)
}

var sumEscapes = strings.NewReplacer(`\\`, `\`, `\n`, "\n", `\r`, "\r")

// readSums reads the output of sha256sum. A line that begins with a backslash has escapes in its file name.
func readSums(text string) map[string]string {
	sums := map[string]string{}
	for line := range strings.SplitSeq(text, "\n") {
		line, escaped := strings.CutPrefix(line, `\`)
		if sum, name, ok := strings.Cut(line, "  "); ok && escaped {
			sums[sumEscapes.Replace(name)] = sum
		} else if ok {
			sums[name] = sum
		}
	}
	return sums
}

func sha256Hex(data []byte) string { return fmt.Sprintf("%x", sha256.Sum256(data)) }
