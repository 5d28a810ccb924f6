package remote

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"al.essio.dev/pkg/shellescape"

	"example.org/classicha.git/heartbeatd/service/samefiles"
	"example.org/classicha.git/heartbeatd/wire/manifest"
)

// This file saves files of the services, and plans how to put them back.

const contentFunction = `content() {
	[ -e "$1" ] || [ -L "$1" ] || return 0
	say entry; find "$1" -maxdepth 0 -printf '%p\0%y\0%m\0%u\0%g\0%l\0` + versionFormat + `'
	[ ! -L "$1" ] || return 0
	say acl; ! command -v getfacl >/dev/null || getfacl -cEsp "$1" 2>/dev/null
	[ ! -f "$1" ] || { say data; cat "$1" || say failed; }
}
`

// Contents reads those of the absolute paths that exist on host, or on this machine if host is empty.
func (s *Shell) Contents(ctx context.Context, host string, paths []string) ([]manifest.Content, error) {
	list, _, err := s.contents(ctx, host, paths)
	return list, err
}

func (s *Shell) contents(ctx context.Context, host string, paths []string) ([]manifest.Content, map[string]detail, error) {
	script := contentFunction
	for _, name := range paths {
		script += "content " + shellescape.Quote(name) + "\n"
	}
	parts, err := s.runOn(ctx, host, script, Patience)
	if err != nil {
		return nil, nil, err
	}
	return parseContents(parts)
}

func parseContents(parts Parts) (list []manifest.Content, details map[string]detail, err error) {
	details = map[string]detail{}
	var leaves samefiles.Mounts
	for _, p := range parts {
		switch f, last := strings.Split(string(p.Text), "\x00"), len(list)-1; {
		case p.Name == "entry" && len(f) == 7 && len(f[1]) == 1 && strings.Contains("fdl", f[1]):
			mode, _ := strconv.ParseUint(f[2], 8, 12)
			list = append(list, manifest.Content{Path: f[0], Kind: manifest.Kind(f[1][0]), Mode: uint32(mode), User: f[3], Group: f[4], Data: []byte(f[5])})
			details[f[0]] = detail{version: f[6]}
			if f[1] != "d" {
				leaves = append(leaves, f[0])
			}
		case p.Name == "acl" && last >= 0:
			list[last].ACL = strings.Join(strings.Fields(string(p.Text)), ",")
		case p.Name == "data" && last >= 0:
			list[last].Data = p.Text
		default:
			return nil, nil, fmt.Errorf("a file of the services cannot be read, or is a special file: %s", manifest.Printable(f[0]))
		}
	}
	// A path below a link is another file.
	return slices.DeleteFunc(list, func(c manifest.Content) bool {
		return slices.ContainsFunc(leaves, func(leaf string) bool { return strings.HasPrefix(c.Path, leaf+"/") })
	}), details, nil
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
	for _, name := range paths {
		d := manifest.Difference{Path: name}
		if c, wanted := p.contents[name]; wanted {
			d.Ours = c.Entry()
		}
		if i := slices.IndexFunc(present, func(c manifest.Content) bool { return c.Path == name }); i >= 0 {
			d.Theirs = present[i].Entry()
		}
		if (d.Ours == nil) != (d.Theirs == nil) || d.Ours != nil && *d.Ours != *d.Theirs {
			p.all = append(p.all, d)
		}
	}
	return p, nil
}
