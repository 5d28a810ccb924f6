package audit

import (
	"errors"
	"fmt"
	"path"
	"strconv"
	"strings"
)

// setting is a value in a service's configuration, with the file that has set it last.
type setting struct{ value, file string }

// settings is the result of reading a configuration file with its includes.
type settings struct {
	values map[string]setting
	files  int
}

// maxFiles bounds a configuration, which may include itself.
const maxFiles = 256

// A syntax reads one file. It calls set for each setting, and include for each file or pattern to be read at that point.
type syntax func(text string, set func(name, value string), include func(pattern string))

// load reads a file and its includes. An included file that does not exist is skipped.
func (a *audit) load(s *settings, file string, parse syntax) error {
	if s.files++; s.files > maxFiles {
		return fmt.Errorf("%s is included in a loop, or more than %d files are included", file, maxFiles)
	}
	text, err := a.read(file)
	if err != nil {
		return err
	}
	if s.values == nil {
		s.values = map[string]setting{}
	}
	parse(text, func(name, value string) { s.values[name] = setting{value, file} }, func(pattern string) {
		if !path.IsAbs(pattern) {
			pattern = path.Join(path.Dir(file), pattern)
		}
		var files []string
		if err == nil {
			files, err = a.glob(pattern)
		}
		for _, f := range files {
			if err == nil && a.exists(f) {
				err = a.load(s, f, parse)
			}
		}
	})
	return err
}

// ask returns what a program of a service prints.
func (a *audit) ask(program string, args ...string) (string, error) {
	if a.Ask == nil {
		return "", errUnknownService
	}
	text, err := a.Ask(program, args...)
	if err != nil {
		return text, fmt.Errorf("%s: %w", program, err)
	}
	return text, nil
}

// fixedPart returns the directory that contains all paths that a template with variables can stand for.
func fixedPart(template string) string {
	if i := strings.IndexAny(template, "%$"); i > 0 {
		return path.Dir(template[:i])
	}
	return template
}

func (s *settings) location(name string) location {
	return location{dir: s.values[name].value, source: name + " in " + s.values[name].file}
}

var errNoConfiguration = errors.New("its configuration file was not found")

// splitWords splits a line at spaces and tabs, up to a word that begins with #. It removes quotes, and expands the
// octal escapes of fstab and exports.
func splitWords(line string) (words []string) {
	var word []byte
	var quote byte
	inWord := false
	for i := 0; i < len(line); i++ {
		c := line[i]
		switch {
		case quote != 0 && c == quote:
			quote = 0
			continue
		case quote != 0:
		case c == '"' || c == '\'':
			quote, inWord = c, true
			continue
		case c == '#' && !inWord:
			return words
		case strings.IndexByte(" \t\r\n", c) >= 0:
			if inWord {
				words, word, inWord = append(words, string(word)), nil, false
			}
			continue
		}
		if c == '\\' && i+3 < len(line) {
			if n, err := strconv.ParseUint(line[i+1:i+4], 8, 8); err == nil {
				c, i = byte(n), i+3
			}
		}
		word, inWord = append(word, c), true
	}
	if inWord {
		words = append(words, string(word))
	}
	return words
}

// firstValue returns the value at the beginning of text: what is in quotes, or else everything before a comment.
func firstValue(text string) string {
	text = strings.TrimSpace(text)
	if text != "" && (text[0] == '"' || text[0] == '\'') {
		value, _, _ := strings.Cut(text[1:], text[:1])
		return value
	}
	value, _, _ := strings.Cut(text, "#")
	return strings.TrimSpace(value)
}
