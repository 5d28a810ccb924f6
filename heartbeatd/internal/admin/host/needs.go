package host

import (
	"regexp"
	"strings"

	"example.org/classicha.git/heartbeatd/internal/admin/storage"
)

// needProperties are those that parseNeeds reads.
const needProperties = "ExecCondition,ExecStartPre,ExecStart,ExecStartPost,EnvironmentFiles,WorkingDirectory,User,Group,DynamicUser," +
	"RootDirectory,RootImage,StateDirectory,CacheDirectory,LogsDirectory,ConfigurationDirectory"

// managedDirs are the parents of the directories that systemd creates for a unit.
var managedDirs = map[string]string{"StateDirectory": "/var/lib/", "CacheDirectory": "/var/cache/", "LogsDirectory": "/var/log/", "ConfigurationDirectory": "/etc/"}

// installedDirs hold programs and their configuration. A file elsewhere on a command line is more likely an output.
var installedDirs = []string{"/usr", "/opt", "/etc", "/srv", "/home", "/root", "/var/www"}

var execProperty = regexp.MustCompile(`^\{ path=(.*?) ; argv\[\]=(.*) ; ignore_errors=no `)

// parseNeeds reads lines of systemctl show. It leaves out what the unit marks as optional, and what systemd creates.
func parseNeeds(unit string, lines []string) (list []storage.Need) {
	values := map[string]string{}
	var created []string
	for _, line := range lines {
		name, value, _ := strings.Cut(line, "=")
		values[name] = value
		for dir := range strings.FieldsSeq(value) {
			if managedDirs[name] != "" {
				created = append(created, managedDirs[name]+dir)
			}
		}
	}
	if values["RootDirectory"] != "" || values["RootImage"] != "" { // The paths are not those of the host.
		return nil
	}
	add := func(kind storage.NeedKind, name string) {
		if name != "" && !strings.ContainsAny(name, "$*?[") && (kind != storage.NeedsDirectory || !storage.Within(name, created...)) {
			list = append(list, storage.Need{Unit: unit, Kind: kind, Name: name})
		}
	}
	for _, line := range lines {
		name, value, _ := strings.Cut(line, "=")
		exec := execProperty.FindStringSubmatch(value)
		file, required := strings.CutSuffix(value, " (ignore_errors=no)")
		switch {
		case exec != nil:
			add(storage.NeedsProgram, exec[1])
			for word := range strings.FieldsSeq(exec[2]) {
				if word = word[strings.IndexByte(word, '=')+1:]; word != exec[1] && storage.Within(word, installedDirs...) {
					add(storage.NeedsArgument, word)
				}
			}
		case name == "EnvironmentFiles" && required:
			add(storage.NeedsFile, file)
		case name == "WorkingDirectory" && strings.HasPrefix(value, "/"):
			add(storage.NeedsDirectory, value)
		case (name == "User" || name == "Group") && values["DynamicUser"] != "yes" && strings.Trim(value, "0123456789") != "":
			add(storage.NeedKind(strings.ToLower(name)), value)
		}
	}
	return list
}
