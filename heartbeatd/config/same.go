package config

import (
	"fmt"
	"path"
	"slices"
	"strings"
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

func parseSame(e *Ext, _, rest token, at func(token) Pos) ([]string, Findings) {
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
