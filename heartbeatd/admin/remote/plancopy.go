package remote

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"path"
	"slices"
	"syscall"

	"al.essio.dev/pkg/shellescape"

	"example.org/classicha.git/heartbeatd/service/samefiles"
	"example.org/classicha.git/heartbeatd/wire/manifest"
)

// This file turns a Plan into the lines of the script that copy.go assembles.

// planFunctions are the script's functions for a Plan. A new file gets its contents and owner in the private
// directory $stage, moves to a hidden name on its final file system, gets its ACL and mode there, and is renamed when all
// files are ready.
const planFunctions = `
unchanged() { # PATH VERSION NAME
	now=$(find "$1" -maxdepth 0 -type d -printf d -o -printf '` + versionFormat + `' 2>/dev/null)
	[ "$now" = "$2" ] || refuse "$3 was changed on that node after the comparison; $again"
}
account() { # DATABASE KIND NAME FILE
	case $3 in *[!0-9]*) ;; *) return ;; esac
	getent "$1" "$3" >/dev/null || refuse "the $2 $3, which owns $4, does not exist on that node; create it there, usually by installing the service"
}
acl_possible() { # ACL NAME
	command -v setfacl >/dev/null || refuse "$2 has an ACL, but that node has no setfacl; install the package acl there"
	setfacl --test --set "$1" "$stage" >/dev/null 2>&1 ||
		refuse "the ACL of $2 ($1) cannot be set on that node; create the users and groups that it names there"
}
acl() { # PATH ACL: an empty ACL removes what PATH has inherited
	! command -v setfacl >/dev/null || setfacl -b "$1" 2>/dev/null
	[ -z "$2" ] || setfacl --set "$2" "$1"
}
prepared() { # OWNER MODE SUM DIRECTORY NUMBER NAME ACL: sets $ready
	if [ ! -L "$stage/.next" ]; then
		[ "$(sha256sum <"$stage/.next")" = "$3  -" ] || refuse "$6 cannot be written to $dir on that node; is the file system full?"
	fi
	near=$4
	while [ ! -d "$near/" ]; do near=${near%/*}; done
	ready=$near/.ha_propagate-$$-$5
	why=$({ chown -h "$1" "$stage/.next" && { [ -L "$stage/.next" ] || chmod 600 "$stage/.next"; } && mv -fT "$stage/.next" "$ready" &&
		{ [ -L "$ready" ] || { acl "$ready" "$7" && chmod "$2" "$ready" && sync -d "$ready"; }; }; } 2>&1) ||
		{ rm -f "$ready"; refuse "$6 cannot be written on that node: ${why##*: }"; }
}
keep() { # PATH NAME
	backups
	why=$(if [ -d "$1" ] && [ ! -L "$1" ]; then keep_directory "$1"
	else keep_directory "${1%/*}" && cp -aT "$1" "$backup$1"; fi 2>&1) || refuse "$2 cannot be backed up in $state/backup on that node: ${why##*: }"
}
restore() { # PATH
	cp -aT "$backup$1" "${1%/*}/.ha_propagate-$$" && mv -fT "${1%/*}/.ha_propagate-$$" "$1"
}
directory() { # PATH OWNER MODE ACL
	{ [ -d "$1" ] || mkdir "$1"; } && chown -h "$2" "$1" && acl "$1" "$4" && chmod "$3" "$1"
}
restore_directory() { # PATH
	{ [ -d "$1" ] || mkdir "$1"; } && like "$backup$1" "$1"
}
relabel() { ! command -v restorecon >/dev/null || restorecon "$@" >/dev/null 2>&1; }
`

// step is one change that can be taken back.
type step struct{ name, do, undo string }

// planScript is a Plan in the phases of the script.
type planScript struct {
	verify  []string // the peer still has what was compared, and it has the owners
	prepare []string // writes the new files and the backups, and changes nothing else
	clean   []string
	steps   []step
	after   []string
}

// script reads the files that are copied. It fails if one of them has changed since the scan.
func (p *Plan) script(again string) (s planScript, err error) {
	if p == nil {
		return s, nil
	}
	changed := map[string]manifest.Difference{}
	for _, d := range p.all {
		changed[d.Path] = d
	}
	s.verify = p.verifyLines(changed)
	for _, d := range slices.Backward(p.all) { // A directory comes after its contents.
		if d.Theirs != nil {
			s.prepare = append(s.prepare, fmt.Sprintf("keep %s %s", shellescape.Quote(d.Path), shown(d.Path)))
			s.steps = append(s.steps, removal(d)...)
		}
	}
	made := map[string]bool{}
	for i, d := range p.all {
		if d.Ours == nil {
			continue
		}
		if d.Theirs == nil {
			p.addParents(&s, path.Dir(d.Path), changed, made)
		}
		if err := p.addCreation(&s, i, d, changed); err != nil {
			return s, &Refusal{Why: err.Error() + "; " + again}
		}
	}
	if slices.ContainsFunc(p.all, func(d manifest.Difference) bool { return p.systemdReads(d.Path) }) {
		s.after = append(s.after, reloadSystemd)
	}
	return s, nil
}

const reloadSystemd = `if command -v systemctl >/dev/null; then
	if why=$(systemctl daemon-reload 2>&1); then say reloaded
	elif [ -d /run/systemd/system ]; then say 'not reloaded'; printf '%s\n' "$why"; fi
fi`

func (p *Plan) systemdReads(name string) bool {
	return slices.ContainsFunc(slices.Concat(samefiles.UnitDirs, []string{samefiles.QuadletDir, samefiles.InitDir}), func(dir string) bool {
		return samefiles.Below(name, p.services.tree.Spec.System(dir))
	})
}

// shown is a path as an argument for a message of the script.
func shown(name string) string { return shellescape.Quote(manifest.Printable(name)) }

func (p *Plan) verifyLines(changed map[string]manifest.Difference) (lines []string) {
	accounts := map[string]string{} // the arguments of the function account, with the first file that needs them
	for _, d := range slices.Backward(p.all) {
		if e := d.Ours; e != nil {
			accounts["passwd user "+shellescape.Quote(e.User)], accounts["group group "+shellescape.Quote(e.Group)] = d.Path, d.Path
		}
		version := p.theirs.details[d.Path].version
		if parent, isNew := changed[path.Dir(d.Path)]; isNew && (parent.Theirs == nil || parent.Theirs.Kind != manifest.Dir) {
			continue // The path may lead through a link that is about to be replaced.
		} else if d.Theirs != nil && d.Theirs.Kind == manifest.Dir {
			version = "d"
		}
		lines = append(lines, fmt.Sprintf("unchanged %s %s %s", shellescape.Quote(d.Path), shellescape.Quote(version), shown(d.Path)))
	}
	for _, arguments := range slices.Sorted(maps.Keys(accounts)) {
		lines = append(lines, "account "+arguments+" "+shown(accounts[arguments]))
	}
	return lines
}

// removal returns the step that takes the peer's entry away, unless a rename replaces it or it stays a directory.
func removal(d manifest.Difference) []step {
	name, wasDir, isDir := shellescape.Quote(d.Path), d.Theirs.Kind == manifest.Dir, d.Ours != nil && d.Ours.Kind == manifest.Dir
	switch {
	case wasDir && d.Ours == nil: // It may still hold a file that is not compared.
		return []step{{d.Path, "rmdir --ignore-fail-on-non-empty " + name, "restore_directory " + name}}
	case wasDir && !isDir:
		return []step{{d.Path, "rmdir " + name, "restore_directory " + name}}
	case !wasDir && (d.Ours == nil || isDir):
		return []step{{d.Path, "rm -f " + name, "restore " + name}}
	}
	return nil
}

func directoryLine(name, owner string, mode uint32, acl string) string {
	return fmt.Sprintf("directory %s %s 0%04o %s", shellescape.Quote(name), shellescape.Quote(owner), mode, acl) // With five digits chmod also clears set-group-ID.
}

// addParents creates the directories above a new entry that the peer may lack, with the owners and modes that they have here.
func (p *Plan) addParents(s *planScript, dir string, changed map[string]manifest.Difference, made map[string]bool) {
	if _, planned := changed[dir]; planned || made[dir] || dir == "/" {
		return
	}
	made[dir] = true
	p.addParents(s, path.Dir(dir), changed, made)
	info, err := os.Stat(dir)
	if err != nil {
		return
	}
	st := info.Sys().(*syscall.Stat_t)
	user, group := p.services.scanner.Owner(st.Uid, st.Gid)
	exists := "[ -d " + shellescape.Quote(dir) + " ] || "
	var checks planScript
	acl := p.aclArgument(&checks, dir)
	for _, line := range checks.verify {
		s.verify = append(s.verify, exists+line)
	}
	s.verify = append(s.verify, fmt.Sprintf("%s{ account passwd user %s %s; account group group %s %[3]s; }", exists, shellescape.Quote(user), shown(dir), shellescape.Quote(group)))
	s.steps = append(s.steps, step{dir, exists + directoryLine(dir, user+":"+group, st.Mode&0o7777, acl), ":"})
}

// addCreation gives the peer our entry.
func (p *Plan) addCreation(s *planScript, number int, d manifest.Difference, changed map[string]manifest.Difference) error {
	e, name := d.Ours, shellescape.Quote(d.Path)
	owner, wasDir := e.User+":"+e.Group, d.Theirs != nil && d.Theirs.Kind == manifest.Dir
	s.after = append(s.after, "relabel "+name, "sync -f "+shellescape.Quote(path.Dir(d.Path))+" 2>/dev/null")
	acl := "''"
	if e.Kind != manifest.Link {
		acl = p.aclArgument(s, d.Path)
	}
	if e.Kind == manifest.Dir {
		undo := "rmdir " + name
		if wasDir {
			undo = "restore_directory " + name
		}
		s.steps = append(s.steps, step{d.Path, directoryLine(d.Path, owner, e.Mode, acl), undo})
		return nil
	}
	write, err := p.writeLine(e)
	if err != nil {
		return err
	}
	near := path.Dir(d.Path) // a directory that stays what it is
	for _, planned := changed[near]; planned; _, planned = changed[near] {
		if parent := changed[near]; parent.Theirs != nil && parent.Theirs.Kind == manifest.Dir {
			break
		}
		near = path.Dir(near)
	}
	ready := fmt.Sprintf("ready%d", number)
	s.prepare = append(s.prepare, write,
		fmt.Sprintf("prepared %s %04o %s %s %d %s %s; %s=$ready", shellescape.Quote(owner), e.Mode, e.Sum, shellescape.Quote(near), number, shown(d.Path), acl, ready))
	s.clean = append(s.clean, fmt.Sprintf(`[ -z "$%s" ] || rm -f "$%[1]s"`, ready))
	undo := "rm -f " + name
	if d.Theirs != nil && !wasDir {
		undo = "restore " + name
	}
	s.steps = append(s.steps, step{d.Path, fmt.Sprintf(`mv -fT "$%s" %s`, ready, name), undo})
	return nil
}

// writeLine returns the command that makes a file or a link as $stage/.next.
func (p *Plan) writeLine(e *manifest.Entry) (string, error) {
	var err error
	saved, isSaved := p.contents[e.Path]
	data := saved.Data
	if !isSaved && e.Kind == manifest.Link {
		var target string
		target, err = os.Readlink(e.Path)
		data = []byte(target)
	} else if !isSaved {
		data, err = samefiles.ReadFile(e.Path)
	}
	switch {
	case err != nil || sha256Hex(data) != e.Sum:
		return "", errors.New(manifest.Printable(e.Path) + " was changed on this node after the comparison")
	case e.Kind == manifest.Link:
		return "ln -s -- " + shellescape.Quote(string(data)) + ` "$stage/.next"`, nil
	}
	return "{\n" + Print(data) + "\n} >\"$stage/.next\"", nil
}
