package storage

import (
	"errors"
	"fmt"
	"net/netip"
	"path"
	"regexp"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/catalog"
)

// Former is what gives a service its volumes and addresses outside the cluster: the files of hb remove, or lines of
// /etc/fstab. A job ends that on its first node. It is stored, so that the job can be given up.
type Former struct {
	Files  []UnitFile `json:",omitempty"`
	Fstab  []string   `json:",omitempty"`
	Mounts []Mount    `json:",omitempty"` // These are in the order in which they were mounted.

	// InPlace says that the job's disk is that volume. Its file system becomes that of the mirror, and nothing is copied.
	InPlace bool   `json:",omitempty"`
	UUID    string `json:",omitempty"` // This is the file system that stays in place.
}

// Mount is a mounted file system.
type Mount struct {
	Source, Dir string
	Root        string // This is "/" unless it is a bind mount.
	OnDisk      bool   // It is on the disk that the operator has named.
}

// Outside is what a node has set up beside the cluster.
type Outside struct {
	Files  []UnitFile // hb remove has written these.
	Mounts []Mount
	Fstab  string
}

// Owner returns the unit that a file defines or changes.
func (f UnitFile) Owner() string { return strings.TrimSuffix(f.Name, ".d/"+StandaloneDropIn) }

// IsUnit reports that the file is not a drop-in.
func (f UnitFile) IsUnit() bool { return f.Owner() == f.Name }

// values returns the words of the lines that begin with a prefix, without it.
func (f UnitFile) values(prefix string) (list [][]string) {
	for line := range strings.Lines(f.Text) {
		if rest, found := strings.CutPrefix(line, prefix); found && strings.TrimSpace(rest) != "" {
			list = append(list, strings.Fields(rest))
		}
	}
	return list
}

func (f UnitFile) wants(other UnitFile) bool {
	return slices.Contains(slices.Concat(f.values("Wants=")...), other.Owner())
}

func (f UnitFile) mounts(dir string) bool { return strings.Contains(f.Text, " "+ExecWords(dir, "-t")) }

// runs reports whether a line starts the script of a target. Version 0.2.0 did not quote the path.
func runs(line string, t Target) bool {
	return t.Script != nil && slices.Equal(strings.Fields(strings.ReplaceAll(line, `"`, "")), strings.Fields("ExecStart="+strings.ReplaceAll(ExecWords(t.Script...), `"`, "")+" start"))
}

// covers reports whether a unit is that of a target, or is stopped with it.
func (t Target) covers(unit string) bool {
	return t.Unit != "" && (stem(unit) == stem(t.Unit) || slices.Contains(Templates(t.Unit), unit))
}

// Former returns what provides the volumes and addresses of some services, or nil if there is nothing. dirs are the data
// directories, as far as they are known, and vip may be empty.
func (o Outside) Former(targets []Target, dirs []string, vip string) (*Former, error) {
	for _, m := range o.Mounts {
		if m.OnDisk {
			dirs = append(slices.Clip(dirs), m.Dir)
		}
	}
	f := &Former{Files: o.filesOf(targets, dirs, vip)}
	missing := 0
	for _, file := range f.Files {
		if err := requireNamed(file, targets); err != nil {
			return nil, err
		}
		missing += strings.Count(file.Text, "|| mount ")
	}
	for _, m := range o.Mounts {
		line := fstabLine(o.Fstab, m.Dir)
		switch {
		case slices.ContainsFunc(f.Mounts, func(known Mount) bool { return known.Dir == m.Dir }):
			continue
		case slices.ContainsFunc(f.Files, func(file UnitFile) bool { return file.mounts(m.Dir) }):
			missing--
		case line == "" || !slices.Contains(dirs, m.Dir) || !strings.HasPrefix(m.Source, "/dev/") || catalog.IsDRBDDevice(m.Source):
			continue
		}
		if slices.ContainsFunc(o.Mounts, func(other Mount) bool { return other.Dir == m.Dir && other.Source != m.Source }) {
			return nil, fmt.Errorf("%s has several mounts, of which one hides another; unmount those that do not have the current data (see findmnt %[1]s)", m.Dir)
		}
		if line != "" {
			f.Fstab = append(f.Fstab, line)
		}
		f.Mounts, f.InPlace = append(f.Mounts, m), f.InPlace || m.OnDisk
	}
	if missing > 0 {
		return nil, fmt.Errorf("the volume with the current data is not mounted; first run: systemctl restart %s", strings.Join(f.Units(), " "))
	}
	if len(f.Files)+len(f.Mounts) == 0 {
		return nil, nil
	}
	return f, nil
}

// filesOf returns the files that mention the services, the directories or the address, and all that are connected with them.
func (o Outside) filesOf(targets []Target, dirs []string, vip string) []UnitFile {
	address, _, _ := strings.Cut(vip, "/")
	chosen := map[string]bool{}
	for _, file := range o.Files {
		chosen[file.Name] = slices.ContainsFunc(dirs, file.mounts) || strings.Contains(file.Text, " replace "+address+"/") ||
			slices.ContainsFunc(targets, func(t Target) bool {
				return t.covers(file.Owner()) || slices.ContainsFunc(strings.Split(file.Text, "\n"), func(line string) bool { return runs(line, t) })
			})
	}
	for range o.Files {
		for _, a := range o.Files {
			chosen[a.Name] = chosen[a.Name] || slices.ContainsFunc(o.Files, func(b UnitFile) bool { return chosen[b.Name] && (a.wants(b) || b.wants(a)) })
		}
	}
	return slices.DeleteFunc(slices.Clone(o.Files), func(file UnitFile) bool { return !chosen[file.Name] })
}

// requireNamed refuses to take the mounts away from a service that would not be in the new group.
func requireNamed(file UnitFile, targets []Target) error {
	const rest = "was in the same group when hb remove ran, and needs its mounts or addresses; name all services of that group, in their start order"
	if !file.IsUnit() && !slices.ContainsFunc(targets, func(t Target) bool { return t.covers(file.Owner()) }) {
		return errors.New(file.Owner() + " " + rest)
	}
	for line := range strings.SplitSeq(file.Text, "\n") {
		if strings.HasSuffix(line, " start") && !slices.ContainsFunc(targets, func(t Target) bool { return runs(line, t) }) {
			return fmt.Errorf("a resource script in %s %s", file.Name, rest)
		}
	}
	return nil
}

func fstabLine(fstab, dir string) string {
	for _, e := range catalog.Fstab(fstab) {
		if e.Dir == dir {
			return e.Line
		}
	}
	return ""
}

// WithFstab returns /etc/fstab with the lines of the volumes in effect, or as comments.
func (f *Former) WithFstab(text string, active bool) string {
	const mark = "#hb add# "
	lines := strings.Split(text, "\n")
	for i, line := range lines {
		if own := strings.TrimPrefix(line, mark); slices.Contains(f.Fstab, own) && active {
			lines[i] = own
		} else if slices.Contains(f.Fstab, own) {
			lines[i] = mark + own
		}
	}
	return strings.Join(lines, "\n")
}

var syncOption = regexp.MustCompile(`[\s,"]sync([\s,"]|$)`)

// Syncs reports whether a volume has the mount option sync, which its mirror then keeps.
func (f *Former) Syncs() bool {
	return slices.ContainsFunc(f.Fstab, syncOption.MatchString) ||
		len(f.Mounts) > 0 && slices.ContainsFunc(f.Files, func(file UnitFile) bool { return syncOption.MatchString(file.Text) })
}

// Units returns those that hb remove has written.
func (f *Former) Units() (names []string) {
	for _, file := range f.Files {
		if file.IsUnit() {
			names = append(names, file.Name)
		}
	}
	return names
}

// Addresses returns those that the units add.
func (f *Former) Addresses() (list []netip.Prefix) {
	for _, file := range f.Files {
		for _, words := range file.values("ExecStart=ip address replace ") {
			if p, err := netip.ParsePrefix(words[0]); err == nil {
				list = append(list, p)
			}
		}
	}
	return list
}

// MountPoints returns all of them. f may be nil.
func (f *Former) MountPoints() (dirs []string) {
	if f == nil {
		return nil
	}
	for _, m := range f.Mounts {
		dirs = append(dirs, m.Dir)
	}
	return dirs
}

// Dirs returns the data directories. They leave out a mount point that only serves bind mounts.
func (f *Former) Dirs() (dirs []string) {
	for _, m := range f.Mounts {
		if m.Root != "/" || !slices.ContainsFunc(f.Mounts, func(o Mount) bool { return o.Source == m.Source && o.Root != "/" }) {
			dirs = append(dirs, m.Dir)
		}
	}
	return dirs
}

// Fits returns why a job cannot take over all the volumes, or nil.
func (f *Former) Fits(job *Job) error {
	dirs := f.Dirs()
	if slices.ContainsFunc(dirs, func(dir string) bool { return !slices.Contains(job.Dirs(), dir) }) {
		return fmt.Errorf("the current data is on %s, which must become part of a mirror; add --disk=%[1]s:%s, or name an empty disk with these directories",
			f.Mounts[0].Source, strings.Join(dirs, ","))
	}
	misplaced := func(dir string) bool {
		return !slices.ContainsFunc(f.Mounts, func(m Mount) bool { return m.Dir == dir && m.OnDisk && path.Join(Scratch, m.Root) == job.CopyOf(dir) })
	}
	if i := slices.IndexFunc(job.Dirs(), misplaced); i >= 0 && f.InPlace {
		return fmt.Errorf("%s is in use, and does not have %s where the mirror needs it; name only the directories that it has, or an empty disk, to which the data is then copied", job.Disk, job.Dirs()[i])
	}
	return nil
}
