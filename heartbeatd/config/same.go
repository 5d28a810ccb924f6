package config

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/catalog/services"
)

// This file parses the directives same and per_node of haext.cf. Both take absolute paths, which may contain the
// wildcards of path.Match.

// tooBroad are directories that must never be equal on two machines as a whole.
var tooBroad = []string{"/", "/*", "/etc", "/etc/*", "/usr", "/var", "/var/lib", "/boot"}

// volatile are the trees that hold the state of the running kernel instead of configuration.
var volatile = []string{"/proc", "/sys", "/dev", "/run", "/var/run"}

// hasPaths reports whether a directive of haext.cf takes paths, in which quotes protect spaces and a #.
func hasPaths(directive string) bool {
	return slices.Contains([]string{"same", "per_node", "proofs_exclude", SyncWrites}, strings.ToLower(directive))
}

// ForResource begins the word of a line "same" that says whose files these are.
const ForResource = "for="

// FilesOf is such a line. Without paths, it says that the resource has no files outside its mirror.
type FilesOf struct {
	Resource Word
	Paths    []Word
}

func parseSame(e *Ext, _, rest token, at func(token) Pos) ([]string, Findings) {
	list := words(rest.text, " \t", rest.col)
	if len(list) == 0 || !strings.HasPrefix(strings.ToLower(list[0].text), ForResource) {
		return parseSamePaths(e, rest, at)
	}
	line, before := FilesOf{Resource: Word{list[0].text[len(ForResource):], at(list[0])}}, len(e.Same)
	if line.Resource.Text == "" {
		return nil, extFail(line.Resource.Pos, "same: the resource is missing after for=", "write it without a space, as in: same for=postfix /etc/postfix")
	}
	var args []string
	var fs Findings
	if len(list) > 1 {
		if args, fs = parseSamePaths(e, token{text: rest.text[list[1].col-rest.col:], col: list[1].col}, at); args == nil {
			return nil, fs
		}
	}
	line.Paths = slices.Clone(e.Same[before:])
	e.FilesOf = append(e.FilesOf, line)
	return append([]string{ForResource + line.Resource.Text}, args...), fs
}

// checkFilesOf only warns, so that a resource can be taken out of haresources without a second edit.
func checkFilesOf(e *Ext, h *Haresources) (fs Findings) {
	for _, line := range e.FilesOf {
		if len(h.named(line.Resource.Text)) == 0 {
			fs = append(fs, Finding{Level: Warn, Stage: StageResources, Pos: line.Resource.Pos,
				Text: fmt.Sprintf("same: %q is not a resource in haresources", line.Resource.Text), Remedy: resourceRemedy + ", or remove the line"})
		}
	}
	return fs
}

// DeclaresFiles reports whether a line "same" names a resource of a group.
func (c *Config) DeclaresFiles(group, resource int) bool {
	return slices.ContainsFunc(c.Ext.FilesOf, func(line FilesOf) bool {
		return slices.Contains(c.Resources.named(line.Resource.Text), place{group, resource})
	})
}

// ForeignFiles returns the paths of same that belong only to other groups. A line without for= belongs to all.
func (c *Config) ForeignFiles(group int) (patterns []string) {
	var foreign []Word
	for _, line := range c.Ext.FilesOf {
		if places := c.Resources.named(line.Resource.Text); len(places) > 0 && !slices.ContainsFunc(places, func(p place) bool { return p.group == group }) {
			foreign = append(foreign, line.Paths...)
		}
	}
	for _, w := range foreign {
		overlaps := func(own Word) bool {
			return !slices.Contains(foreign, own) && (services.Within(w.Text, own.Text) || services.Within(own.Text, w.Text))
		}
		if !slices.ContainsFunc(c.Ext.Same, overlaps) {
			patterns = append(patterns, w.Text)
		}
	}
	return patterns
}

func parseSamePaths(e *Ext, rest token, at func(token) Pos) ([]string, Findings) {
	paths, fs := parsePaths("same", rest, at)
	for _, p := range paths {
		inVolatile := func(dir string) bool { return p.Text == dir || strings.HasPrefix(p.Text, dir+"/") }
		switch {
		case slices.Contains(tooBroad, p.Text):
			return nil, extFail(p.Pos, fmt.Sprintf("same: %s contains files that must differ between the nodes", p.Text),
				"name the files or directories of the service, as in: same /etc/nginx")
		case slices.ContainsFunc(volatile, inVolatile):
			return nil, extFail(p.Pos, fmt.Sprintf("same: %s is runtime state of this machine and cannot be kept equal", p.Text),
				"name configuration files only, as in: same /etc/nginx")
		}
	}
	e.Same = append(e.Same, paths...)
	return pathArguments(paths), fs
}

func parsePerNode(e *Ext, _, rest token, at func(token) Pos) ([]string, Findings) {
	paths, fs := parsePaths("per_node", rest, at)
	e.PerNode = append(e.PerNode, paths...)
	return pathArguments(paths), fs
}

// parsePaths splits the arguments of a directive into cleaned paths. It returns no path if one of them is invalid.
func parsePaths(directive string, rest token, at func(token) Pos) (paths []Word, fs Findings) {
	s := rest.text
	for i := 0; i < len(s); {
		if isBlank(s[i]) {
			i++
			continue
		}
		pos := at(token{col: rest.col + i})
		fail := func(text, remedy string) ([]Word, Findings) { return nil, extFail(pos, directive+": "+text, remedy) }
		var b strings.Builder
		for i < len(s) && !isBlank(s[i]) {
			switch c := s[i]; c {
			case '"', '\'':
				end := strings.IndexByte(s[i+1:], c)
				if end < 0 {
					return fail(fmt.Sprintf("the quote %c is not closed", c), "add the closing quote")
				}
				b.WriteString(s[i+1 : i+1+end])
				i += end + 2
			case '$', '`', '{', ',', ';':
				return fail(fmt.Sprintf("the %c in this path has no special meaning, because no shell reads the line", c),
					"write each path in full and separate paths with spaces, or put the path in quotes if the character is part of its name")
			default:
				b.WriteByte(c)
				i++
			}
		}
		p := b.String()
		if !strings.HasPrefix(p, "/") {
			return fail(fmt.Sprintf("%q is not an absolute path", p), "start the path with /, and put a path that contains spaces in quotes")
		}
		if slices.Contains(strings.Split(p, "/"), "..") {
			return fail(fmt.Sprintf("%q contains \"..\"", p), "write "+pathArgument(path.Clean(p)))
		}
		paths = append(paths, Word{path.Clean(p), pos})
	}
	if len(paths) == 0 {
		return nil, extFail(at(rest), directive+": the path is missing", "name at least one file or directory, as in: "+directive+" /etc/exports")
	}
	return paths, nil
}

func pathArguments(paths []Word) (args []string) {
	for _, p := range paths {
		args = append(args, pathArgument(p.Text))
	}
	return args
}

// SameLine returns the line of haext.cf that lists these paths under same.
func SameLine(paths ...string) string { return writeLine("same", paths, pathArgument) }

// SameLineFor is SameLine for the files of one resource.
func SameLineFor(resource string, paths ...string) string {
	return writeLine("same "+ForResource+resource, paths, pathArgument)
}

// PerNodeLine returns the line of haext.cf that lists these paths under per_node.
func PerNodeLine(paths ...string) string { return writeLine("per_node", paths, pathArgument) }

func writeLine(directive string, values []string, quote func(string) string) string {
	for _, v := range values {
		directive += " " + quote(v)
	}
	return directive
}

// pathArgument writes a path so that parsePaths reads it back.
func pathArgument(p string) string {
	if !strings.ContainsAny(p, " \t\r\v\f\"'$`{,;#") {
		return p
	}
	return "'" + strings.ReplaceAll(p, "'", `'"'"'`) + "'"
}
