package audit

import (
	"cmp"
	"maps"
	"path"
	"slices"
	"strings"
)

// samba returns the databases and the shares of Samba.
func (a *audit) samba(s service) (list []location, err error) {
	args := []string{"-sv"}
	if file := cmp.Or(s.unit.option("-s"), lastWithPrefix(s.unit.command(), "--configfile=")); file != "" {
		args = append(args, file)
	}
	// testparm prints the settings and then fails if a directory is missing, as on the standby.
	text, err := a.ask("testparm", args...)
	if err != nil && !strings.Contains(text, "[global]") {
		return nil, err
	}
	sections := parseSamba(text)
	global := sections["global"]
	add := func(l location) {
		if l.dir != "" && !slices.ContainsFunc(list, func(o location) bool { return !o.served && within(a.resolve(l.dir).path, a.resolve(o.dir).path) }) {
			list = append(list, l)
		}
	}
	for _, name := range []string{"state directory", "private dir", "usershare path"} {
		add(location{dir: global[name], source: name + " in the output of testparm"})
	}
	if _, file, _ := strings.Cut(global["passdb backend"], ":"); path.IsAbs(file) {
		add(location{dir: path.Dir(file), source: "passdb backend in the output of testparm"})
	}
	for _, name := range slices.Sorted(maps.Keys(sections)) {
		get := func(key string) string { return cmp.Or(sections[name][key], global[key]) }
		l := location{dir: fixedPart(get("path")), source: "the share " + name, served: get("read only") != "No" && get("write list") == ""}
		switch {
		case name == "global", get("printable") == "Yes", get("available") == "No":
		case !strings.HasPrefix(l.dir, "%H") && (l.dir != "" || !strings.EqualFold(name, "homes")):
			add(l)
		case !l.served: // Debian shares all home directories for reading, which is no reason to move them.
			for _, dir := range a.homeParents() {
				add(location{dir: dir, source: l.source, guide: homeGuide})
			}
		}
	}
	if dir := global["usershare path"]; dir != "" {
		files, _ := a.glob(dir + "/*")
		for _, file := range files {
			text, _ := a.read(file)
			add(location{dir: parseSamba(text)["global"]["path"], source: "the user share " + path.Base(file)})
		}
	}
	return list, nil
}

// parseSamba returns the parameters of each section in the output of testparm.
func parseSamba(text string) map[string]map[string]string {
	current := map[string]string{}
	sections := map[string]map[string]string{"global": current}
	for line := range strings.Lines(text) {
		if strings.HasPrefix(line, "[") {
			current = map[string]string{}
			sections[strings.Trim(line, "[]\n")] = current
		} else if name, value, ok := strings.Cut(line, "="); ok {
			current[strings.TrimSpace(name)] = strings.TrimSpace(value)
		}
	}
	return sections
}
