package remote

import (
	"fmt"
	"maps"
	"os"
	"path"
	"slices"
	"strings"
	"syscall"

	"al.essio.dev/pkg/shellescape"

	"example.org/classicha.git/heartbeatd/service/samefiles"
	"example.org/classicha.git/heartbeatd/wire/manifest"
)

// This file turns a Plan into the lines of the script that copy.go assembles.

// planFunctions are the script's functions for a Plan. The new files of a directory get their contents, owners,
// ACLs and modes in the private directory $stage, move to a hidden directory on their final file system, and are renamed
// when all files are ready.
const planFunctions = `
unchanged() { # PATH VERSION NAME
	now=$(find "$1" -maxdepth 0 -type d -printf d -o -printf '` + versionFormat + `' 2>/dev/null)
	[ "$now" = "$2" ] || refuse "$3 was changed on that node after the comparison; $again"
}
versions() { find "$@" -maxdepth 0 -printf '%p ' -type d -printf d, -o -printf '` + versionFormat + `,' 2>/dev/null; }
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
attempt() { # NAME WHAT COMMAND...
	name=$1 what=$2
	shift 2
	why=$("$@" 2>&1) || refuse "$name cannot be $what on that node: ${why##*: }"
}
no_acl() { ! command -v setfacl >/dev/null || setfacl -b "$@" 2>/dev/null || :; }
place() { # BATCH DIRECTORY NAME: sets $ready
	near=$2
	while [ ! -d "$near/" ]; do near=${near%/*}; done
	ready=$near/.ha_propagate-$$-$1
	why=$(mv -T "$stage/.$1" "$ready" 2>&1) || { rm -rf "$ready"; refuse "$3 cannot be written on that node: ${why##*: }"; }
}
exists() { [ -e "$1" ] || [ -L "$1" ]; }
remaining() { # DIRECTORY PATH...: prints the name in DIRECTORY of the first path that exists
	within=$1
	shift
	for file; do ! exists "$file" || break; done
	printf %s "$within/${file##*/}" | tr '\000-\037\177' '?'
}
keep_files() { # DIRECTORY PATH...
	from=$1
	shift
	keep_directory "$from" && cp -a -t "$backup$from/" "$@"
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

// step is one change that can be taken back. Without do, it only takes back a part of the next step.
// name is a word of the shell that names the path in a message.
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
	p.addRemovals(&s)
	made := map[string]bool{}
	for _, d := range p.all {
		if d.Ours != nil && d.Theirs == nil {
			p.addParents(&s, path.Dir(d.Path), changed, made)
		}
		if d.Ours != nil && d.Ours.Kind == manifest.Dir {
			p.addDirectory(&s, d)
		}
	}
	if err := p.addFiles(&s, changed); err != nil {
		return s, &Refusal{Why: err.Error() + "; " + again}
	}
	p.addFlush(&s)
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
	var compared []manifest.Difference
	accounts := map[string]string{} // the arguments of the function account, with the first file that needs them
	for _, d := range slices.Backward(p.all) {
		if e := d.Ours; e != nil {
			accounts["passwd user "+shellescape.Quote(e.User)], accounts["group group "+shellescape.Quote(e.Group)] = d.Path, d.Path
		}
		if parent, isNew := changed[path.Dir(d.Path)]; !isNew || parent.Theirs != nil && parent.Theirs.Kind == manifest.Dir {
			compared = append(compared, d) // Any other path may lead through a link that is about to be replaced.
		}
	}
	for chunk := range slices.Chunk(compared, maxArguments) {
		var want, singly string
		for _, d := range chunk {
			version := p.theirs.details[d.Path].version
			if d.Theirs != nil && d.Theirs.Kind == manifest.Dir {
				version = "d"
			}
			if version != "" {
				want += d.Path + " " + version + ","
			}
			singly += fmt.Sprintf("unchanged %s %s %s\n", ownPath(d), shellescape.Quote(version), shown(d.Path))
		}
		lines = append(lines, fmt.Sprintf(`[ "$(versions%s)" = %s ] || {`+"\n%s}", batch(chunk).words(ownPath), shellescape.Quote(want), singly))
	}
	for _, arguments := range slices.Sorted(maps.Keys(accounts)) {
		lines = append(lines, "account "+arguments+" "+shown(accounts[arguments]))
	}
	return lines
}

// addRemovals saves the peer's entries, and takes those away that no rename replaces and that do not stay directories.
func (p *Plan) addRemovals(s *planScript) {
	wasFile := func(d manifest.Difference) bool { return d.Theirs != nil && d.Theirs.Kind != manifest.Dir }
	backUp := func(name, command string) {
		s.prepare = append(s.prepare, "backups; attempt "+name+` "backed up in $state/backup" `+command)
	}
	for _, b := range p.batches(wasFile) {
		backUp(shown(b.name()), "keep_files "+shellescape.Quote(strings.TrimSuffix(b.dir(), "/"))+b.words(ownPath))
	}
	for _, b := range p.batches(func(d manifest.Difference) bool { return wasFile(d) && (d.Ours == nil || d.Ours.Kind == manifest.Dir) }) {
		s.steps = append(s.steps, b.steps("rm -f", ownPath, func(d manifest.Difference) string {
			return "exists " + ownPath(d) + " || restore " + ownPath(d)
		})...)
	}
	for _, d := range slices.Backward(p.all) { // A directory comes after its contents.
		if d.Theirs == nil || wasFile(d) {
			continue
		}
		name := ownPath(d)
		backUp(shown(d.Path), "keep_directory "+name)
		if d.Ours == nil { // It may still hold a file that is not compared.
			s.steps = append(s.steps, step{shown(d.Path), "rmdir --ignore-fail-on-non-empty " + name, "restore_directory " + name})
		} else if d.Ours.Kind != manifest.Dir {
			s.steps = append(s.steps, step{shown(d.Path), "rmdir " + name, "restore_directory " + name})
		}
	}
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
	s.steps = append(s.steps, step{shown(dir), exists + directoryLine(dir, user+":"+group, st.Mode&0o7777, acl), ":"})
}

func (p *Plan) addDirectory(s *planScript, d manifest.Difference) {
	undo := "rmdir " + ownPath(d)
	if d.Theirs != nil && d.Theirs.Kind == manifest.Dir {
		undo = "restore_directory " + ownPath(d)
	}
	s.steps = append(s.steps, step{shown(d.Path), directoryLine(d.Path, d.Ours.User+":"+d.Ours.Group, d.Ours.Mode, p.aclArgument(s, d.Path)), undo})
}

// addFlush labels the new entries, and makes them durable.
func (p *Plan) addFlush(s *planScript) {
	var names, dirs []string
	for _, b := range p.batches(func(d manifest.Difference) bool { return d.Ours != nil }) {
		dirs = append(dirs, shellescape.Quote(b.dir()))
		for _, d := range b {
			names = append(names, ownPath(d))
		}
	}
	s.after = slices.Concat(s.after, commands("relabel", names), commands("sync -f 2>/dev/null", dirs))
}
