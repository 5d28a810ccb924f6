package services

import (
	"path"
	"regexp"
	"slices"
	"strings"
)

// This file says what a systemd unit needs from a node in order to start. It is pure.

// Need is something without which a unit does not start.
type Need struct {
	Unit string
	Kind NeedKind
	Name string

	UID, GID uint32 // Unless it is root, this user must be able to read a File, or to write in a Directory.
}

// NeedKind says how a node is asked for a Need. Messages use the word too.
type NeedKind string

// These are the kinds of needs.
const (
	NeedsProgram   NeedKind = "program" // This includes the interpreter of a script.
	NeedsFile      NeedKind = "file"
	NeedsDirectory NeedKind = "directory"
	NeedsUser      NeedKind = "user"
	NeedsGroup     NeedKind = "group"
	// NeedsArgument is a path on the command line, such as a script. See MayBeAbsent.
	NeedsArgument NeedKind = "argument"
)

// scriptArgument matches the paths on a command line that are programs. Any other may be optional, or an output.
var scriptArgument = regexp.MustCompile(`/s?bin/[^/]+$|\.(py|sh|pl|rb|php|[cm]?js|jar)$`)

// MayBeAbsent reports whether the need is a path on a command line that does not look like a program.
func (n Need) MayBeAbsent() bool {
	return n.Kind == NeedsArgument && !scriptArgument.MatchString(n.Name)
}

// Within reports whether a path is, or lies below, one of the directories. They may be patterns.
func Within(name string, dirs ...string) bool {
	for ; name != "/" && name != "."; name = path.Dir(name) {
		if slices.ContainsFunc(dirs, func(dir string) bool {
			match, _ := path.Match(dir, name)
			return match || path.Clean(dir) == name
		}) {
			return true
		}
	}
	return false
}

// Volatile are the directories whose contents appear while a host or a unit starts.
var Volatile = []string{"/run", "/var/run", "/tmp", "/dev", "/proc", "/sys"}

// NeedProperties are those that Parse reads.
const NeedProperties = "ExecCondition,ExecStartPre,ExecStart,ExecStartPost,EnvironmentFiles,WorkingDirectory,User,Group,DynamicUser," +
	"RootDirectory,RootImage,StateDirectory,CacheDirectory,LogsDirectory,ConfigurationDirectory"

// managedDirs are the parents of the directories that systemd creates for a unit.
var managedDirs = map[string]string{"StateDirectory": "/var/lib/", "CacheDirectory": "/var/cache/", "LogsDirectory": "/var/log/", "ConfigurationDirectory": "/etc/"}

// installedDirs hold programs and their configuration. A file elsewhere on a command line is more likely an output.
var installedDirs = []string{"/usr", "/opt", "/etc", "/srv", "/home", "/root", "/var/www"}

var execProperty = regexp.MustCompile(`^\{ path=(.*?) ; argv\[\]=(.*) ; ignore_errors=(yes|no) `)

// outputFile matches the file that a download, a redirection or a copy writes.
var outputFile = regexp.MustCompile(`(?:\b(?:curl|wget) [^;&|]*-(?:[a-zA-Z]*[oO] |output(?:-document)?[ =])|> ?|(?:^|[ /])(?:cp|scp|rsync|install|ln|mv) [^;&|>]* )(/[^ ;&|]+)`)

// createdScripts returns the scripts that a command line is known to create. Naming one, as chmod does, is not enough.
func createdScripts(command string) (scripts []string) {
	for _, m := range outputFile.FindAllStringSubmatch(command, -1) {
		if scriptArgument.MatchString(m[1]) {
			scripts = append(scripts, m[1])
		}
	}
	return scripts
}

// ParseNeeds reads lines of systemctl show. It leaves out what the unit marks as optional, and what systemd creates.
func ParseNeeds(unit string, lines []string) (list []Need) {
	values := map[string]string{}
	var created, prepared []string
	for _, line := range lines {
		name, value, _ := strings.Cut(line, "=")
		values[name] = value
		if exec := execProperty.FindStringSubmatch(value); exec != nil && name == "ExecStartPre" {
			prepared = append(prepared, createdScripts(exec[2])...)
		}
		for dir := range strings.FieldsSeq(value) {
			if managedDirs[name] != "" {
				created = append(created, managedDirs[name]+dir)
			}
		}
	}
	if values["RootDirectory"] != "" || values["RootImage"] != "" { // The paths are not those of the host.
		return nil
	}
	add := func(kind NeedKind, name string) {
		if name != "" && !strings.ContainsAny(name, "$*?[") && (kind != NeedsDirectory || !Within(name, created...)) {
			list = append(list, Need{Unit: unit, Kind: kind, Name: name})
		}
	}
	for _, line := range lines {
		name, value, _ := strings.Cut(line, "=")
		exec := execProperty.FindStringSubmatch(value)
		file, required := strings.CutSuffix(value, " (ignore_errors=no)")
		switch {
		case exec != nil && exec[3] == "no":
			add(NeedsProgram, exec[1])
			for word := range strings.FieldsSeq(exec[2]) {
				if word = word[strings.IndexByte(word, '=')+1:]; word != exec[1] && Within(word, installedDirs...) && !slices.Contains(prepared, word) {
					add(NeedsArgument, word)
				}
			}
		case name == "EnvironmentFiles" && required:
			add(NeedsFile, file)
		case name == "WorkingDirectory" && strings.HasPrefix(value, "/"):
			add(NeedsDirectory, value)
		case (name == "User" || name == "Group") && values["DynamicUser"] != "yes" && strings.Trim(value, "0123456789") != "":
			add(NeedKind(strings.ToLower(name)), value)
		}
	}
	return list
}
