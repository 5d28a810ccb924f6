package audit

import (
	"path"
	"slices"
	"strconv"
	"strings"
)

// homeGuide ends the remedy for data in the home directories.
const homeGuide = ", and set the new path on all nodes; or name this directory for the mirror too, but then the ssh keys in it do not work on the standby"

// homes returns the home directories of the accounts of people.
func (a *audit) homes() (dirs []string) {
	text, _ := a.read("/etc/passwd")
	for line := range strings.Lines(text) {
		if fields := strings.Split(line, ":"); len(fields) == 7 {
			if uid, _ := strconv.Atoi(fields[2]); uid >= 1000 && uid <= 60000 && path.IsAbs(fields[5]) && a.exists(fields[5]) {
				dirs = append(dirs, path.Clean(fields[5]))
			}
		}
	}
	return dirs
}

// homeParents returns /home, where new accounts are created, and the home directories that are elsewhere.
func (a *audit) homeParents() []string {
	return append([]string{"/home"}, slices.DeleteFunc(a.homes(), func(dir string) bool { return within(dir, "/home") || isSystemDir(dir) })...)
}

// holdsSSHKeys reports whether an operator may need a directory to log in.
func (a *audit) holdsSSHKeys(dir string) bool {
	return slices.ContainsFunc(a.homes(), func(home string) bool {
		return within(a.resolve(home).path, dir) && a.exists(home+"/.ssh/authorized_keys")
	})
}
