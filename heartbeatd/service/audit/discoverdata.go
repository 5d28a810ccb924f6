package audit

import (
	"fmt"
	"path"
	"regexp"
	"slices"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/heartbeatd/catalog/services"
)

// stateDir matches the directory that a service has for itself, at the beginning of a path.
var stateDir = regexp.MustCompile(`^/var/((lib|spool|cache)/[^/]+|(www|mail)\b)`)

// dataDirs returns the directories in which the service probably keeps data.
func (d *discovery) dataDirs() (dirs []string) {
	add := func(dir string) {
		if dir = d.resolve(dir).path; d.isDir(dir) && !isSystemDir(dir) && !services.BelongsToNode(dir) && !d.isShared(dir) && !d.holdsSSHKeys(dir) {
			dirs = append(dirs, dir)
		}
	}
	for _, name := range d.names {
		add("/var/spool/" + name)
		add("/var/lib/" + name)
	}
	for _, file := range d.pkg.Files {
		if file == stateDir.FindString(file) && services.Within(file, "/var/lib", "/var/spool") {
			add(file)
		} else if path.Base(file) == "sendmail" && d.packaged() { // A mail server delivers there unless it is told otherwise.
			add("/var/mail")
		}
	}
	workDirs := append(d.s.unit.list("WorkingDirectory"), d.running.Dirs...)
	named := slices.Concat(workDirs, d.s.unit.list("ReadWritePaths"), d.arguments, d.mentioned)
	for _, a := range d.accounts {
		if services.Within(a.home, "/var/lib", "/var/spool") {
			named = append(named, a.home)
		}
	}
	for _, name := range named {
		// BIND keeps its keys and its dynamic zones in a working directory below /var/cache.
		if dir := d.dataDirOf(name); dir != "" && (!services.Within(dir, "/var/cache") || slices.Contains(workDirs, dir)) {
			add(dir)
		}
	}
	return outermost(dirs)
}

// dataDirOf returns the data directory to which a path in the service's settings leads, or "". Another service's directory
// is no data, although a setting may name a socket or a file in it.
func (d *discovery) dataDirOf(name string) string {
	if !path.IsAbs(name) || services.Within(name, "/var/log", "/var/run", "/var/lock", "/usr", "/opt") {
		return ""
	}
	dir := d.resolve(name).path
	if !d.isDir(dir) {
		dir = path.Dir(dir)
	}
	var st unix.Stat_t
	if unix.Stat(d.Root+dir, &st) != nil {
		return ""
	}
	isOwn := slices.ContainsFunc(d.accounts, func(a account) bool {
		return a.uid == fmt.Sprint(st.Uid) || a.gid == fmt.Sprint(st.Gid) && st.Mode&unix.S_IWGRP != 0
	})
	switch top := stateDir.FindString(dir); {
	case top != "" && (isOwn || top == "/var/www" || top == "/var/mail"):
		return top
	case top != "", dir == "/home":
		return ""
	case isOwn, d.isDir(name) && (services.Within(dir, "/srv") || st.Uid != 0 && !services.Within(dir, "/home")):
		return dir
	}
	return ""
}
