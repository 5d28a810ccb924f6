package writes

import (
	"path"
	"regexp"
	"strings"
)

// This file tells from its name what a file is for.

// scratch matches the names of logs, caches, locks and temporary files, and of the directories for them.
var scratch = regexp.MustCompile(`(?i)` +
	`^/(run|var/run|var/lib/nginx|var/lib/libvirt/qemu/(ram|domain-[^/]*))/|` +
	`(^|/)([^/]*[._-])?(logs?|caches?|te?mp|locks?|sessions)/|` +
	`(^|[/._-])(log|err|out|trace|pid|lo?ck|lockfile|te?mp|cache|sw[op])([._-][0-9][^/]*)?$|` +
	`(^|[/._-])logs?\.(txt|csv|jsonl?)$|cache\.(t?db|sqlite3?)(-[a-z]+)?$|` +
	`(^|/)(#sql|ibtmp|temp-|tmp[._-]|\.?lock[._-]|sess_)[^/]*$|~$`)

// isScratch takes an absolute path, or one that is relative to a data directory.
func isScratch(name string) bool {
	return scratch.MatchString(name) || containerState.MatchString(name) && !strings.Contains(name, "/volumes/")
}

// containerState matches the files of the container engines. Apart from the volumes, each node has its own.
var containerState = regexp.MustCompile(`^/var/lib/(docker|containerd|containers)/|/\.local/share/containers/`)

// serviceDir matches the directories that a service has for itself.
var serviceDir = regexp.MustCompile(`^/var/(lib/private|lib|spool)/[^/]+`)

// engineDir matches those in which an engine keeps the files of many services.
var engineDir = regexp.MustCompile(`^/var/lib/(docker|containerd|containers|libvirt|mirrors)/`)

// dirOf returns the directory that probably has all files that belong with this one.
func dirOf(file string) string {
	dir := path.Dir(file)
	if own := serviceDir.FindString(dir); own != "" && !engineDir.MatchString(file) {
		return own
	}
	return dir
}

// StateDirs returns the paths for a value of StateDirectory=.
func StateDirs(value string) (dirs []string) {
	for word := range strings.FieldsSeq(value) {
		dir, _, _ := strings.Cut(word, ":")
		dirs = append(dirs, path.Join("/var/lib", dir))
	}
	return dirs
}
