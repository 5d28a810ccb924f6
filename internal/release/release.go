// Package release has the version of heartbeatd and drbdd. It is separate from the Heartbeat and DRBD versions that
// they report for compatibility, which other programs compare.
package release

import (
	"cmp"
	"regexp"
	"runtime/debug"
)

// Version is the version of both programs and their packages. The scripts in etc/packaging read this line, and
// "make VERSION=" overrides it.
var Version = "0.7.0"

// commit is set by make in a git checkout. In a source archive, "git archive" has replaced the placeholder.
var commit = "$Format:%H$"

var (
	commitHash    = regexp.MustCompile(`^([0-9a-f]{12})[0-9a-f]*(-dirty)?$`)
	pseudoVersion = regexp.MustCompile(`[-.]\d{14}-([0-9a-f]{12})$`)
)

// Line names a program's version, the release that it behaves as, and its commit if that is known.
// Scripts match "PROGRAM VERSION,", so the commit comes last.
func Line(program, as string) string {
	line := program + " " + Version + ", behaves as " + as
	info, _ := debug.ReadBuildInfo()
	if c := cmp.Or(abbreviate(commit), recordedCommit(info)); c != "" {
		line += " (commit " + c + ")"
	}
	return line
}

// recordedCommit returns the commit that the go command has recorded. "go build" records that of the checkout, and
// "go install MODULE@..." has it in the module's version unless the commit is tagged.
func recordedCommit(info *debug.BuildInfo) string {
	if info == nil {
		return ""
	}
	if m := pseudoVersion.FindStringSubmatch(info.Main.Version); m != nil {
		return m[1]
	}
	var hash, dirty string
	for _, s := range info.Settings {
		switch {
		case s.Key == "vcs.revision":
			hash = s.Value
		case s.Key == "vcs.modified" && s.Value == "true":
			dirty = "-dirty"
		}
	}
	return abbreviate(hash + dirty)
}

// abbreviate shortens a commit hash, and returns "" for any other text.
func abbreviate(hash string) string {
	if m := commitHash.FindStringSubmatch(hash); m != nil {
		return m[1] + m[2]
	}
	return ""
}
