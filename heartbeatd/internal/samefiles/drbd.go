package samefiles

import (
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

var (
	drbdToken   = regexp.MustCompile(`(?:"(?:[^"\\]|\\.)*"|[^\s#])+|#.*`)
	drbdInclude = regexp.MustCompile(`(?:^|[\s;{}])include\s+(?:"([^"\x00]+)"|([^\s;"\x00]+))\s*;`)
	bracketSet  = regexp.MustCompile(`\[[^]/]+\]`)
)

// DRBDStatements returns the lines of a DRBD configuration file without comments, and with one space between words.
func DRBDStatements(text string) (lines []string) {
	for line := range strings.Lines(text) {
		words := slices.DeleteFunc(drbdToken.FindAllString(line, -1), func(w string) bool { return w[0] == '#' })
		if len(words) > 0 {
			lines = append(lines, strings.Join(words, " "))
		}
	}
	return lines
}

// maxDRBDFiles bounds the files that are searched for include statements.
const maxDRBDFiles = 1000

// DRBDPatterns returns the path of drbd.conf in the directory etc, followed by the patterns that it includes, directly or
// not. It does not use DRBD's parser, because files with syntax errors must be compared too.
func DRBDPatterns(etc string) []string {
	patterns, read := []string{path.Join(etc, "drbd.conf")}, 0
	for i := 0; i < len(patterns); i++ {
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
