package samefiles

import (
	"cmp"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/node/resource/systemd"
	"example.org/classicha.git/internal/infile"
)

// triggeredBy returns the service that a timer, socket or path unit starts. It reads the files, because systemd may not
// have loaded an edit yet.
func triggeredBy(dirs []string, unit string) string {
	var dropIns []string
	for _, dir := range slices.Backward(dirs) {
		for _, name := range unitNames(unit) {
			if strings.HasSuffix(name, ".conf") {
				found, _ := filepath.Glob(path.Join(dir, name))
				dropIns = append(dropIns, found...)
			}
		}
	}
	slices.SortStableFunc(dropIns, func(a, b string) int { return strings.Compare(path.Base(a), path.Base(b)) })
	own, _ := systemd.Find(dirs, unit)
	text := ""
	for _, file := range append([]string{own.Path}, dropIns...) {
		data, _ := infile.ReadRegular(file, infile.Config)
		text += string(data) + "\n"
	}
	return parseTrigger(unit, text)
}

var triggerSetting = regexp.MustCompile(`(?m)^[ \t]*(Unit|Service|Accept)[ \t]*=[ \t]*(\S+)`)

func parseTrigger(unit, text string) string {
	stem, values := strings.TrimSuffix(unit, path.Ext(unit)), map[string]string{}
	prefix, instance, _ := strings.Cut(stem, "@")
	for _, m := range triggerSetting.FindAllStringSubmatch(text, -1) {
		if m[1] != "Unit" || values[m[1]] == "" { // systemd ignores a second Unit=.
			values[m[1]] = strings.NewReplacer("%i", instance, "%p", prefix, "%N", stem).Replace(m[2])
		}
	}
	if slices.Contains([]string{"1", "yes", "y", "true", "t", "on"}, strings.ToLower(values["Accept"])) {
		return prefix + "@.service"
	}
	return systemd.UnitName(cmp.Or(values["Unit"], values["Service"], stem+".service"), nil)
}
