package daemon

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"

	"example.org/classicha.git/drbdd/config/drbddcf"
	"example.org/classicha.git/internal/filetext"
	"example.org/classicha.git/internal/infile"
)

// ReadSettings reads drbdd.cf: lines of a word and its value, # begins a comment.
// An error names file, line and column, and what to write instead; warnings are
// about characters that are not what they look like.
func ReadSettings(name string, data []byte, s *Settings) (warnings []string, err error) {
	f := filetext.Read(data, filetext.Words)
	for _, m := range f.Marks {
		warnings = append(warnings, fmt.Sprintf("%s:%d:%d: %s; %s", name, max(m.Line, 1), max(m.Col, 1), m.Text, m.Remedy))
	}
	if f.Unreadable {
		return nil, fmt.Errorf("%s", warnings[0])
	}
	s.unshare()
	for _, l := range f.Lines {
		text, _, _ := strings.Cut(l.Text, "#")
		words := strings.Fields(text)
		if len(words) == 0 {
			continue
		}
		if err := s.statement(words); err != nil {
			return warnings, fmt.Errorf("%s:%d:%d: %w", name, l.Num, l.Col(strings.Index(text, words[0])), err)
		}
	}
	return warnings, nil
}

// statement applies the words of a line.
func (s *Settings) statement(words []string) error {
	const around = "\"'`;,“”"
	if bare := strings.Trim(words[0], around); bare != words[0] && bare != "" {
		return fmt.Errorf("remove the quotes or punctuation around the line; write %s %s", bare, strings.Trim(strings.Join(words[1:], " "), around))
	}
	word, value, joined := strings.Cut(strings.Join(words, " "), "=")
	if word = strings.TrimSpace(word); joined && !strings.Contains(word, " ") {
		return fmt.Errorf("separate the setting from its value with a space; write %s %s", word, strings.TrimSpace(value))
	}
	if takesWords(words[0]) {
		return s.set(words[0], strings.Join(words[1:], " "))
	}
	if len(words) != 2 {
		return fmt.Errorf("%q takes one value, got %d; write one setting and its value per line, and start comments with #", words[0], len(words)-1)
	}
	if bare := strings.Trim(words[1], around); bare != words[1] {
		return fmt.Errorf("remove the quotes or punctuation around the value of %s; write %s %s", words[0], words[0], bare)
	}
	return s.set(words[0], words[1])
}

// settingsSource is where the settings of a daemon come from.
type settingsSource struct {
	file      string
	required  bool        // A missing file is an error.
	overrides [][2]string // These names and values are from the command line.

	publishing sync.Mutex
	inUse      drbddcf.Settings
}

func (src *settingsSource) load(stderr io.Writer) (Settings, error) {
	set := DefaultSettings()
	set.source = src
	data, err := infile.Read(src.file, infile.Config)
	if err == nil {
		var warnings []string
		warnings, err = ReadSettings(src.file, data, &set)
		set.lines = string(data)
		for _, w := range warnings {
			_, _ = fmt.Fprintln(stderr, "drbdd:", w)
		}
	} else if errors.Is(err, fs.ErrNotExist) && !src.required {
		err = nil
	}
	for _, w := range src.overrides {
		if err == nil {
			err = set.Set(w[0], w[1])
		}
	}
	return set, err
}

// publishSettings writes the lines of drbdd.cf that are in use to the run directory, where hb_check and hb compare them
// with the file. If key is not empty, that setting now has the value of the file text. A failure only disables the comparison.
func (s *Server) publishSettings(key, text string) {
	s.set.source.publishing.Lock()
	defer s.set.source.publishing.Unlock()
	if s.set.source.inUse == nil {
		s.set.source.inUse = drbddcf.Read(s.set.lines)
	}
	s.set.source.inUse[key] = drbddcf.Read(text)[key]
	file := filepath.Join(s.set.RunDir, drbddcf.Name)
	if os.WriteFile(file+".new", []byte(s.set.source.inUse.Publish(strconv.Itoa(os.Getpid()))), 0o644) != nil || os.Rename(file+".new", file) != nil {
		_ = os.Remove(file)
		_ = os.Remove(file + ".new")
	}
}
