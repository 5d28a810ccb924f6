// Package drbddcf compares drbdd.cf with the settings of the running drbdd. Only drbdd parses the values: see its
// option --check. The package is pure.
package drbddcf

import (
	"maps"
	"slices"
	"strings"

	"example.org/classicha.git/internal/filetext"
)

const (
	// Name is the name of the file in /etc. In its run directory, drbdd writes the settings that it uses under the same name.
	Name = "drbdd.cf"
	// RunDir is drbdd's default run directory, and PIDName the name of the PID file in it.
	RunDir, PIDName = "/run/drbdd", "drbdd.pid"
)

// Settings has the line that counts for each setting. The key is its name, followed by the resource if it has one.
type Settings map[string]string

// Read returns the settings of a file.
func Read(text string) Settings {
	s := Settings{}
	for _, l := range filetext.Read([]byte(text), filetext.Words).Lines {
		line, _, _ := strings.Cut(l.Text, "#")
		if words := strings.Fields(line); len(words) > 0 {
			s[Key(words)] = strings.Join(words, " ")
		}
	}
	return s
}

// Key returns the key of a line in Settings.
func Key(words []string) string {
	if len(words) > 1 && (words[0] == "scrub" || strings.HasPrefix(words[0], "snapshot")) {
		return words[0] + " " + words[1]
	}
	return words[0]
}

// Publish returns the file that a drbdd with this PID writes to its run directory.
func (s Settings) Publish(pid string) string {
	text := header(pid)
	for _, key := range slices.Sorted(maps.Keys(s)) {
		if s[key] != "" {
			text += s[key] + "\n"
		}
	}
	return text
}

func header(pid string) string {
	return "# drbdd with PID " + strings.TrimSpace(pid) + " uses these settings.\n"
}

// Published is the inverse of Publish. ok is false if another drbdd has written the file, as after a downgrade.
func Published(file, pidFile string) (text string, ok bool) {
	return strings.CutPrefix(file, header(pidFile))
}

// Pending returns the keys of the settings for which drbdd must be restarted. drbdd reads a scrub line when its resource
// comes up, so that line counts only for the resources in up.
func Pending(running, file string, up []string) (keys []string) {
	used, wanted, all := Read(running), Read(file), Settings{}
	maps.Copy(all, used)
	maps.Copy(all, wanted)
	for _, key := range slices.Sorted(maps.Keys(all)) {
		resource, isScrub := strings.CutPrefix(key, "scrub ")
		if used[key] != wanted[key] && (!isScrub || slices.Contains(up, resource)) {
			keys = append(keys, key)
		}
	}
	return keys
}

// MovesState reports whether a restart with a new value would not find the running resources.
func MovesState(key string) bool {
	return slices.Contains([]string{"socket", "run-dir", "proc-file", "dev-dir"}, key)
}

// Refusal returns why drbdd has refused a file, given the output of a failed run with --check.
func Refusal(output string) string {
	output = strings.TrimSpace(output)
	return strings.TrimPrefix(output[strings.LastIndex(output, "\ndrbdd: ")+1:], "drbdd: ") // Warnings precede it.
}
