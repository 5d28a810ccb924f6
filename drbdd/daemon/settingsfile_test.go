package daemon

import (
	"strings"
	"testing"
)

// TestSettingsAsSaved: drbdd.cf is read as it looks, or its place and what to write
// are named.
func TestSettingsAsSaved(t *testing.T) {
	for text, want := range map[string]string{
		"\ufeffbuffers 32\r\n":              "drbdd.cf:1:1: starts with a byte-order mark",
		"buffers\u00a032 # \u201eMiB\u201c": "drbdd.cf:1:8: no-break space",
		"buffers 32 # MiB\n":                "",
	} {
		set := DefaultSettings()
		warnings, err := ReadSettings("drbdd.cf", []byte(text), &set)
		if all := strings.Join(warnings, "\n"); err != nil || set.Buffers != 32<<20 || !strings.Contains(all, want) || want == "" && all != "" {
			t.Errorf("%q: %v, %d bytes, %s; want %s", text, err, set.Buffers, all, want)
		}
	}
	for text, want := range map[string]string{
		"\n buffers = 32\n":      "drbdd.cf:2:2: separate the setting from its value with a space; write buffers 32",
		"buffers=32":             "write buffers 32",
		"buffers 32;":            "write buffers 32",
		"logfile \"/var/log/x\"": "write logfile /var/log/x",
		"logfile /var/log/x,":    "write logfile /var/log/x",
		"\"buffers 32\"":         "write buffers 32",
		"buffers 32 MiB":         "write one setting and its value per line, and start comments with #",
		"buffers 1,5":            "is not a number of MiB",
		"{\\rtf1 buffers 32}":    "drbdd.cf:1:1",
		"\x00b\x00u":             "NUL bytes",
		"Buffers 32":             "write buffers",
		"no-such-word 1":         "; the settings are socket",
	} {
		set := DefaultSettings()
		if _, err := ReadSettings("drbdd.cf", []byte(text), &set); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want %s", text, err, want)
		}
	}
}

// FuzzSettings: any bytes give settings or an error that names the file.
func FuzzSettings(f *testing.F) {
	f.Add([]byte("buffers 32\nmlock no\n"))
	f.Add([]byte("poll = 1\xa0# x\x00"))
	f.Fuzz(func(t *testing.T, data []byte) {
		set := DefaultSettings()
		warnings, err := ReadSettings("drbdd.cf", data, &set)
		if err != nil && !strings.HasPrefix(err.Error(), "drbdd.cf:") {
			t.Errorf("%v", err)
		}
		for _, w := range warnings {
			if !strings.HasPrefix(w, "drbdd.cf:") {
				t.Errorf("%s", w)
			}
		}
	})
}
