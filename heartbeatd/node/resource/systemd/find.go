package systemd

import (
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
)

// Dirs are where systemd has unit files, the first that has one wins (systemd.unit(5)).
// Those of generators hold what was made from other files, such as Quadlet's containers.
var Dirs = []string{
	"/etc/systemd/system.control", "/run/systemd/system.control", "/run/systemd/transient", "/run/systemd/generator.early",
	"/etc/systemd/system", "/etc/systemd/system.attached", "/run/systemd/system", "/run/systemd/system.attached", "/run/systemd/generator",
	"/usr/local/lib/systemd/system", "/usr/lib/systemd/system", "/lib/systemd/system", "/run/systemd/generator.late",
}

// File is the file of a unit.
type File struct {
	Unit   string // its name: another one if it was found by an alias
	Path   string
	Masked bool // a link to /dev/null: the unit cannot be started
}

// Find looks for the file of a unit, or of its template, in dirs.
func Find(dirs []string, unit string) (File, bool) {
	f, ok := find(dirs, unit)
	if !ok {
		if name := aliased(dirs, unit); name != "" {
			return find(dirs, name)
		}
	}
	return f, ok
}

func find(dirs []string, unit string) (File, bool) {
	for _, name := range []string{unit, Template(unit)} {
		if name == "" {
			continue
		}
		for _, d := range dirs {
			path := filepath.Join(d, name)
			fi, err := os.Stat(path)
			switch {
			case err != nil || fi.IsDir():
			case fi.Mode().IsRegular():
				return File{Unit: linked(dirs, unit, path), Path: path}, true
			default:
				return File{Unit: unit, Path: path, Masked: true}, true
			}
		}
	}
	return File{}, false
}

// linked returns the real name of a unit whose file may be a link to that of another unit, as mysql.service is.
// A link that leads out of dirs does not change the name.
func linked(dirs []string, unit, file string) string {
	target, err := filepath.EvalSymlinks(file)
	inside := func(dir string) bool {
		resolved, _ := filepath.EvalSymlinks(dir)
		return resolved == filepath.Dir(target)
	}
	name := filepath.Base(target)
	if err != nil || name == filepath.Base(file) || path.Ext(name) != path.Ext(unit) || !slices.ContainsFunc(dirs, inside) {
		return unit
	}
	if prefix, _, isTemplate := strings.Cut(name, "@."); isTemplate {
		if _, instance, ok := strings.Cut(unit, "@"); ok {
			return prefix + "@" + instance
		}
		return unit
	}
	return name
}

// aliased is the unit that has a name as "Alias=" in its file, empty if none has. The link that
// makes such a name known to systemd comes with "systemctl enable" and goes with "disable", as
// bind9 for named: a service of the cluster is not enabled.
func aliased(dirs []string, unit string) string {
	kind := path.Ext(unit)
	alias, instance := unit, ""
	if t := Template(unit); t != "" {
		_, instance, _ = strings.Cut(strings.TrimSuffix(unit, kind), "@")
		alias = t
	}
	var seen []string
	for _, d := range dirs {
		files, _ := filepath.Glob(filepath.Join(d, "*"+kind))
		for _, file := range files {
			name := filepath.Base(file)
			if slices.Contains(seen, name) || strings.Contains(name, "@.") != (instance != "") {
				continue
			}
			seen = append(seen, name)
			if hasAlias(readScript(file), alias) {
				return strings.TrimSuffix(name, kind) + instance + kind
			}
		}
	}
	return ""
}

func hasAlias(text, alias string) bool {
	for line := range strings.Lines(text) {
		key, names, _ := strings.Cut(line, "=")
		if strings.TrimSpace(key) == "Alias" && slices.Contains(strings.Fields(names), alias) {
			return true
		}
	}
	return false
}
