package catalog

import (
	"path"
	"slices"
	"strings"
)

// FstabEntry is a line of /etc/fstab that mounts something on a directory.
type FstabEntry struct {
	Number      int    // This counts from 1.
	Line        string // This is the text without its newline.
	Source, Dir string // Dir is absolute and clean.
	Options     []string
}

// fstabEscapes are those of getmntent(3). mount(8) also accepts quotes around the value of a tag.
var fstabEscapes = strings.NewReplacer(`\040`, " ", `\011`, "\t", `\012`, "\n", `\134`, `\`)

// Fstab returns the entries of /etc/fstab. It skips comments, swap space and incomplete lines.
func Fstab(text string) (entries []FstabEntry) {
	for i, line := range strings.Split(text, "\n") {
		fields := append(strings.Fields(line), "", "", "", "")
		if path.IsAbs(fields[1]) && !strings.HasPrefix(fields[0], "#") {
			source := strings.NewReplacer(`"`, "", "'", "").Replace(fields[0])
			entries = append(entries, FstabEntry{i + 1, line, fstabEscapes.Replace(source), path.Clean(fstabEscapes.Replace(fields[1])), strings.Split(fields[3], ",")})
		}
	}
	return entries
}

// Has reports whether the entry has one of the options.
func (e FstabEntry) Has(options ...string) bool {
	return slices.ContainsFunc(e.Options, func(o string) bool { return slices.Contains(options, o) })
}
