package samefiles

import (
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	drbdenv "example.org/classicha.git/drbdd/control/sysenv"
)

var (
	drbdToken   = regexp.MustCompile(`(?:"(?:[^"\\]|\\.)*"|[^\s#])+|#.*`)
	drbdInclude = regexp.MustCompile(`(?:^|[\s;{}])include\s+(?:"([^"\x00]+)"|([^\s;"\x00]+))\s*;`)
	bracketSet  = regexp.MustCompile(`\[[^]/]+\]`)
)

// DRBDStatements returns the lines of a DRBD configuration file without comments, and with one space between words.
func DRBDStatements(text string) (lines []string) {
	for line := range strings.Lines(text) {
		code, _, _ := strings.Cut(line, "#")
		words := strings.FieldsFunc(code, func(r rune) bool { return r == ' ' || r == '\t' || r == '\n' || r == '\f' || r == '\r' })
		if strings.Contains(code, `"`) { // Quotes can enclose spaces and #.
			words = slices.DeleteFunc(drbdToken.FindAllString(line, -1), func(w string) bool { return w[0] == '#' })
		}
		if len(words) > 0 {
			lines = append(lines, strings.Join(words, " "))
		}
	}
	return lines
}

// maxDRBDFiles bounds the files that are searched for include statements.
const maxDRBDFiles = 1000

// DRBDMainFiles returns the names that DRBD's main file can have, in drbdadm's order of preference.
func DRBDMainFiles() (names []string) {
	for _, name := range drbdenv.MainFiles {
		names = append(names, path.Base(name))
	}
	return names
}

// DRBDMainFile returns the name of the file that drbdadm reads in the directory etc. It is drbd.conf if there is none.
func DRBDMainFile(etc string) (name string) {
	for _, name = range DRBDMainFiles() {
		if _, err := os.Stat(path.Join(etc, name)); err == nil {
			break
		}
	}
	return name
}

// DRBDPatterns returns the possible paths of the main file in the directory etc, followed by the patterns that it includes, directly or
// not. It does not use DRBD's parser, because files with syntax errors must be compared too.
func DRBDPatterns(etc string) []string {
	var patterns []string
	main, read := DRBDMainFile(etc), 0
	for _, name := range DRBDMainFiles() {
		if name != main { // The peer may have this file, and prefer it.
			patterns = append(patterns, path.Join(etc, name))
		}
	}
	patterns = append(patterns, path.Join(etc, main))
	for i := len(patterns) - 1; i < len(patterns); i++ {
		files, _ := filepath.Glob(patterns[i])
		for _, file := range files {
			if read++; read > maxDRBDFiles {
				return patterns
			}
			resolved, _ := filepath.EvalSymlinks(file)
			text, _ := ReadFile(resolved)
			for _, m := range drbdInclude.FindAllStringSubmatch(strings.Join(DRBDStatements(string(text)), "\n"), -1) {
				pattern := bracketSet.ReplaceAllString(m[1]+m[2], "?")
				if !path.IsAbs(pattern) {
					pattern = path.Join(path.Dir(file), pattern)
				}
				if pattern = path.Clean(pattern); !slices.Contains(patterns, pattern) {
					patterns = append(patterns, pattern)
				}
			}
		}
	}
	return patterns
}
