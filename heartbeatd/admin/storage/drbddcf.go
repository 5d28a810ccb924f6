package storage

import (
	"slices"
	"strings"

	"example.org/classicha.git/internal/filetext"
)

// DrbddSettingsFile belongs to one node, and may have the operator's settings. It is therefore edited, and not replaced.
const DrbddSettingsFile = "/etc/drbdd.cf"

// These are the settings of a new mirror.
const (
	DefaultEviction = "6"
	DefaultScrub    = "every=30d"
)

// DrbddSettings is the text of drbdd.cf. Its edits change nothing when they are repeated.
type DrbddSettings string

// Statements returns the words of each setting.
func (s DrbddSettings) Statements() (list [][]string) {
	for _, line := range filetext.Read([]byte(s), filetext.Words).Lines {
		text, _, _ := strings.Cut(line.Text, "#")
		if words := strings.Fields(text); len(words) > 0 {
			list = append(list, words)
		}
	}
	return list
}

// Has reports whether a setting begins with these words.
func (s DrbddSettings) Has(key ...string) bool {
	return slices.ContainsFunc(s.Statements(), func(words []string) bool { return len(words) >= len(key) && slices.Equal(words[:len(key)], key) })
}

// WithDefault appends a setting, unless one begins with the words of key.
func (s DrbddSettings) WithDefault(value string, key ...string) DrbddSettings {
	if s.Has(key...) {
		return s
	}
	text := s.plain()
	if text != "" && !strings.HasSuffix(text, "\n") {
		text += "\n"
	}
	return DrbddSettings(text + strings.Join(key, " ") + " " + value + "\n")
}

// Without removes the settings that begin with these words.
func (s DrbddSettings) Without(key ...string) DrbddSettings {
	if !s.Has(key...) {
		return s
	}
	lines := slices.Collect(strings.Lines(s.plain()))
	return DrbddSettings(strings.Join(slices.DeleteFunc(lines, func(line string) bool { return DrbddSettings(line).Has(key...) }), ""))
}

// plain converts UTF-16 and CR line ends, to which a plain line could not be added.
func (s DrbddSettings) plain() string {
	if f := filetext.Read([]byte(s), filetext.Words); !f.Unreadable && strings.ContainsAny(string(s), "\x00\r") {
		return f.Join()
	}
	return string(s)
}
