package remote

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"
	"strconv"
	"strings"

	"al.essio.dev/pkg/shellescape"

	"example.org/classicha.git/heartbeatd/service/samefiles"
	"example.org/classicha.git/heartbeatd/wire/manifest"
)

// This file saves files of the services, and plans how to put them back.

// contentFunction starts three processes for all of its paths, and one for each path only if one of them has an ACL.
// The sizes divide the data, and reveal a file that is being written.
const contentFunction = `content() {
	for name; do
		shift
		[ ! -e "$name" ] && [ ! -L "$name" ] || set -- "$@" "$name"
	done
	[ $# != 0 ] || return 0
	say entries; find "$@" -maxdepth 0 -printf '%p\0%y\0%m\0%u\0%g\0%l\0` + versionFormat + `\0%s\0'
	say data; find "$@" -maxdepth 0 -type f -exec cat {} + || say failed
	[ -z "$(getfacl -sPp "$@" 2>/dev/null)" ] || for name; do
		[ -L "$name" ] || { say acl; printf '%s\0' "$name"; getfacl -cEsp "$name" 2>/dev/null; }
	done
}
`

// entryFields is the number of fields that contentFunction prints for a path.
const entryFields = 8

// Contents reads those of the absolute paths that exist on host, or on this machine if host is empty.
func (s *Shell) Contents(ctx context.Context, host string, paths []string) ([]manifest.Content, error) {
	list, _, err := s.contents(ctx, host, paths)
	return list, err
}

func (s *Shell) contents(ctx context.Context, host string, paths []string) ([]manifest.Content, map[string]detail, error) {
	script := contentFunction
	for chunk := range slices.Chunk(paths, maxArguments) {
		script += "content " + shellescape.QuoteCommand(chunk) + "\n"
	}
	parts, err := s.runOn(ctx, host, script, Patience)
	if err != nil {
		return nil, nil, err
	}
	return parseContents(parts)
}

func parseContents(parts Parts) (list []manifest.Content, details map[string]detail, err error) {
	details = map[string]detail{}
	var entries []string
	index := map[string]int{}
	for _, p := range parts {
		switch name, acl, _ := strings.Cut(string(p.Text), "\x00"); p.Name {
		case "entries":
			entries = strings.Split(string(p.Text), "\x00")
		case "data":
			read, err := splitContents(entries, p.Text, details)
			if err != nil {
				return nil, nil, err
			}
			for _, c := range read {
				index[c.Path], list = len(list), append(list, c)
			}
		case "acl":
			if i, found := index[name]; found {
				list[i].ACL = strings.Join(strings.Fields(acl), ",")
			}
		default:
			return nil, nil, errors.New("a file of the services cannot be read; see the kernel log")
		}
	}
	belowLink := func(c manifest.Content) bool { // Such a path is another file.
		for dir := path.Dir(c.Path); len(dir) > 1; dir = path.Dir(dir) {
			if i, found := index[dir]; found && list[i].Kind != manifest.Dir {
				return true
			}
		}
		return false
	}
	return slices.DeleteFunc(slices.Clone(list), belowLink), details, nil
}

// splitContents gives each entry its part of the data, and adds it to details.
func splitContents(fields []string, data []byte, details map[string]detail) (list []manifest.Content, _ error) {
	for ; len(fields) > entryFields; fields = fields[entryFields:] {
		f := fields[:entryFields]
		size, err := strconv.ParseUint(f[7], 10, 63)
		if err != nil || len(f[1]) != 1 || !strings.Contains("fdl", f[1]) || f[1] == "f" && size > uint64(len(data)) {
			return nil, fmt.Errorf("a file of the services cannot be read, or is a special file: %s", manifest.Printable(f[0]))
		}
		mode, _ := strconv.ParseUint(f[2], 8, 12)
		c := manifest.Content{Path: f[0], Kind: manifest.Kind(f[1][0]), Mode: uint32(mode), User: f[3], Group: f[4], Data: []byte(f[5])}
		if f[1] == "f" {
			c.Data, data = data[:size:size], data[size:]
		}
		list, details[f[0]] = append(list, c), detail{version: f[6]}
	}
	if len(data) > 0 || len(fields) != 1 {
		return nil, errors.New("a file of the services has changed while it was read; repeat the command")
	}
	return list, nil
}

// Restoring returns the plan that gives host these contents, and removes the other paths. dir is heartbeat's directory.
func (s *Shell) Restoring(ctx context.Context, host, dir string, paths []string, contents []manifest.Content) (*Plan, error) {
	p := &Plan{services: &Services{scanner: &samefiles.Scanner{}, tree: &samefiles.Tree{Spec: samefiles.Spec{Dir: dir}}}, contents: map[string]manifest.Content{}}
	for _, c := range contents {
		p.contents[c.Path] = c
	}
	paths = slices.Compact(slices.Sorted(slices.Values(slices.Concat(paths, slices.Collect(maps.Keys(p.contents))))))
	present, details, err := s.contents(ctx, host, paths)
	if err != nil {
		return nil, err
	}
	p.theirs = &listing{details: details}
	theirs := map[string]*manifest.Entry{}
	for _, c := range present {
		theirs[c.Path] = c.Entry()
	}
	for _, name := range paths {
		d := manifest.Difference{Path: name, Theirs: theirs[name]}
		if c, wanted := p.contents[name]; wanted {
			d.Ours = c.Entry()
		}
		if (d.Ours == nil) != (d.Theirs == nil) || d.Ours != nil && *d.Ours != *d.Theirs {
			p.all = append(p.all, d)
		}
	}
	return p, nil
}
