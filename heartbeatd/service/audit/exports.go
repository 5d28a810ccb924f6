package audit

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
)

// exports returns the directories that NFS clients can write to.
func (a *audit) exports() (list []location, err error) {
	files, err := a.glob("/etc/exports.d/*.exports")
	if a.exists("/etc/exports") {
		files = append([]string{"/etc/exports"}, files...)
	}
	if len(files) == 0 {
		return nil, cmp.Or(err, errNoConfiguration)
	}
	for _, file := range files {
		text, readErr := a.read(file)
		err = cmp.Or(err, readErr)
		for _, dir := range writableExports(text) {
			// The root of an NFSv4 tree is usually a local directory that holds only mount points.
			p := a.resolve(dir)
			if p.on != nil || !slices.ContainsFunc(a.filesystems, func(f *filesystem) bool { return within(f.dir, p.path) }) {
				list = append(list, location{dir: dir, source: "an export in " + file})
			}
		}
	}
	return list, err
}

var writable = regexp.MustCompile(`[(,-]rw([,)]|$)`)

func writableExports(text string) (dirs []string) {
	for line := range strings.Lines(strings.ReplaceAll(text, "\\\n", " ")) {
		if words := splitWords(line); len(words) > 1 && slices.ContainsFunc(words[1:], writable.MatchString) {
			dirs = append(dirs, words[0])
		}
	}
	return dirs
}
