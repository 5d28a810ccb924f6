package remote

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os/user"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"al.essio.dev/pkg/shellescape"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/service/samefiles"
	"example.org/classicha.git/heartbeatd/wire/manifest"
)

// Read gets the files of host. dir is the directory of heartbeat, the same on all nodes.
func (s *Shell) Read(ctx context.Context, host, dir string) (Set, error) {
	parts, err := s.Run(ctx, host, readScript(dir))
	if err != nil {
		return nil, err
	}
	if _, missing := parts.Find("missing"); missing {
		return nil, fmt.Errorf("%s: the directory %s does not exist; install heartbeatd on that node first", host, dir)
	}
	set := there(parts, dir)
	return set, set.Closed(host)
}

// Copied is what became of the files of a node.
type Copied struct {
	Date  string   // behind the names of the old ones: ha.cf.DATE
	Kept  []string // files that have an old one
	Notes []string // what the check there had to say

	Backup   string // the directory with all other files that were replaced or removed; empty if there were none
	Reloaded bool   // systemd has read its unit files again
	// ReloadError is what systemctl daemon-reload printed if it failed.
	ReloadError string
}

// Refusal is why a node did not take the files. Nothing was changed there.
type Refusal struct{ Why string }

func (r *Refusal) Error() string { return r.Why }

// ErrIncomplete means that a copy has failed and that not all of its changes could be taken back.
var ErrIncomplete = errors.New("some files could not be restored")

// patiencePerFile is added to Patience for each change of a Plan.
const patiencePerFile = 200 * time.Millisecond

// CopyAll brings the files that differ to host, whose files were old when they were compared. All of them are written and
// checked there before the first old one gives way, and if one of them cannot be replaced, the others come back.
// It carries out plan, which may be nil, in the same transaction.
func (s *Shell) CopyAll(ctx context.Context, host, dir string, here, old Set, differ []Difference, plan *Plan) (Copied, error) {
	return s.Update(ctx, host, Update{Dir: dir, Files: here, Old: old, Differ: differ, Plan: plan, Again: "run ha_propagate again"})
}

// Update is a transaction that replaces files of a node. The first five fields are the arguments of CopyAll.
type Update struct {
	Dir        string
	Files, Old Set
	Differ     []Difference
	Plan       *Plan

	// Exact writes Files as they are, without a check of their contents. A file that exists keeps its owner and mode, unless
	// that would expose its secrets, or the file has a Mode. A file of Differ that Files lacks is removed.
	Exact bool
	// NoBackup keeps no old version of Files.
	NoBackup bool
	// Lock is a file on which the script holds a shared lock, if it is set.
	Lock string
	// Again is the advice for a file that was changed after the comparison.
	Again string
}

// Update carries out a transaction on host, or on this machine if host is empty.
func (s *Shell) Update(ctx context.Context, host string, u Update) (Copied, error) {
	more, err := u.Plan.script(u.Again)
	if err != nil {
		return Copied{}, err
	}
	parts, err := s.runOn(ctx, host, u.script(more), Patience+time.Duration(len(more.steps))*patiencePerFile)
	text := func(name string) string {
		b, _ := parts.Find(name)
		return strings.TrimSpace(string(b))
	}
	if why := text("incomplete"); why != "" {
		return Copied{}, fmt.Errorf("%s: %s, and %w; the old files are in %s", host, why, ErrIncomplete, text("backup"))
	}
	if why := text("refused"); why != "" { // even if the connection broke afterwards
		return Copied{}, &Refusal{Why: why}
	}
	c := Copied{Date: text("done"), Backup: text("backup"), ReloadError: text("not reloaded")}
	if c.Date == "" {
		if err == nil {
			err = fmt.Errorf("%s: the script ended early: %w", host, ErrCut)
		}
		return Copied{}, err
	}
	_, c.Reloaded = parts.Find("reloaded")
	for _, p := range parts {
		if name, ok := strings.CutPrefix(p.Name, "kept "); ok {
			c.Kept = append(c.Kept, name)
		}
	}
	for line := range strings.Lines(text("notes")) {
		if line = strings.TrimSpace(line); line != "" {
			c.Notes = append(c.Notes, line)
		}
	}
	return c, nil
}

func (s *Shell) runOn(ctx context.Context, host, script string, limit time.Duration) (Parts, error) {
	if host == "" {
		return runHere(ctx, script, limit)
	}
	return s.run(ctx, host, script, limit)
}

// Mended tells whether Copy does something about the difference.
func (d Difference) Mended() bool { return !d.Only || d.Name == config.ExtName }

// The script's functions. A file has its new text in $stage/NAME, then beside its place, then in it.
const copyFunctions = `
refuse() { [ -z "$backup" ] || rm -rf "$backup"; say refused; printf '%s\n' "$*"; exit 0; }
backups() { # sets $backup to a new directory that stands for /, inside one that only root can enter
	[ -z "$backup" ] || return 0
	backup=$({ (umask 022 && mkdir -p "$state") && mkdir -p "$state/backup" && chown "$(id -u)" "$state/backup" && chmod 700 "$state/backup" && mktemp -d "$state/backup/$date.XXXX"; } 2>&1) ||
		{ why=$backup backup=; refuse "$state/backup cannot be written on that node: ${why##*: }"; }
	like / "$backup" || refuse "$state/backup cannot be written on that node"
}
like() { # FROM TO: gives a directory the owner, ACL, label and mode of another
	! command -v getfacl >/dev/null || { setfacl -b "$2"; getfacl -cnp "$1" | setfacl --set-file=- "$2"; } 2>/dev/null
	chcon --reference="$1" "$2" 2>/dev/null
	chown --reference="$1" "$2" && chmod --reference="$1" "$2"
}
keep_directory() { # PATH: cp -a BACKUP/. / applies the attributes of every directory in the backup, so they must be the real ones
	[ -d "$backup$1" ] || { keep_directory "${1%/*}" && mkdir "$backup$1" && like "$1/" "$backup$1"; }
}
real() { readlink -f "$1" 2>/dev/null || printf '%s\n' "$1"; }
same() { # NAME PATH SUM: still the file that was compared
	at=$(real "$2")
	if [ -e "$at.$date" ]; then sleep 1; date=$(date +%Y%m%d-%H%M%S); fi
	[ "$({ [ ! -f "$2" ] || cat "$2"; } | sha256sum)" = "$3  -" ] || refuse "$1 was changed on that node after the comparison; $again"
}
limit() { # FILE MODE GROUP: prints the mode of FILE without the permissions that the source lacks
	mode=$((0$(stat -c %a "$1") & 0$2))
	[ "$(stat -c %G "$1")" = "$3" ] || mode=$((mode & (0707 | (0$2 & 7) << 3)))
	printf '%03o\n' "$mode"
}
fresh() { at=$(real "$1"); new=${at%/*}/.ha_propagate-$$-${at##*/}; }
begin() { # PATH
	fresh "$1"
	(umask 022 && mkdir -p "${at%/*}/") || refuse "the directory of $1 cannot be created on that node"
}
ready_as_before() { # NAME PATH MODE MASK: only a new file gets MODE
	begin "$2"
	if [ -f "$at" ]; then cp -a --attributes-only "$at" "$new"; else install -m "$3" /dev/null "$new"; fi &&
		chmod "$4" "$new" && cat "$stage/$1" >"$new" && sync -d "$new" || refuse "$1 cannot be written on that node; is the file system full?"
}
ready() { # NAME PATH MODE GROUP: the new file is private until it has its final mode
	begin "$2"
	true >"$new" && acl "$new" ''
	if [ -f "$at" ]; then
		cat "$stage/$1" >"$new" && chown "$(stat -c %u:%g "$at")" "$new" && chmod "$(limit "$at" "$3" "$4")" "$new"
	else
		cat "$stage/$1" >"$new" && if chgrp "$4" "$new" 2>/dev/null; then
			chmod "$3" "$new"
		else
			chmod "$(printf %o $((0$3 & (0707 | (0$3 & 7) << 3))))" "$new"
		fi
	fi || { refuse "$1 cannot be written on that node; is the file system full?"; }
	sync -d "$new" 2>/dev/null
}
turn() { # NAME PATH PREFIX [away]: the old one gets its date or goes below PREFIX, and the new one gets its place
	fresh "$2"
	if [ -f "$at" ]; then
		old=$at.$date
		[ -z "$3" ] || { old=$3$at; keep_directory "${at%/*}"; } || return 1
		ln "$at" "$old" 2>/dev/null || cp -p "$at" "$old" || return 1
		[ -n "$3" ] || say "kept $1"
	fi
	if [ -n "$4" ]; then rm -f "$at"; else mv -f "$new" "$at"; fi
}
guard() { # PATH MODE GROUP: the old file may have the same secrets as the new one
	at=$(real "$1").$date
	[ ! -f "$at" ] || chmod "$(limit "$at" "$2" "$3")" "$at"
}
back() { # PATH PREFIX
	at=$(real "$1")
	old=$at.$date
	[ -z "$2" ] || old=$2$at
	if [ -f "$old" ]; then mv -f "$old" "$at"; else rm -f "$at"; fi
}
fail() { # STEP WHY
	whole=yes
	undo "$1"
	[ -z "$whole" ] || refuse "$2"
	say incomplete; printf '%s\n' "$2"
	say backup; printf '%s\n' "${backup:-$dir}"
	exit 0
}
`

// script compares again, writes, checks, and only then replaces.
func (u Update) script(more planScript) string {
	var same, write, ready, guard, clean []string
	dir, plan, steps := u.Dir, u.Plan, more.steps
	drbd := false
	if u.NoBackup {
		ready = []string{`backup=$stage/.old; mkdir "$backup"`}
	}
	for _, d := range u.Differ {
		if !d.Mended() {
			continue
		}
		f, o := u.Files.Find(d.Name), u.Old.Find(d.Name)
		existed := o != nil
		if !existed {
			o = &File{Path: f.Path}
		}
		name, path, prefix := shellescape.Quote(d.Name), shellescape.Quote(o.Path), "''"
		if u.NoBackup || existed && drbdReads(dir, o.Path+".20000101-000000") {
			ready, prefix = append(ready, "backups"), `"$backup"`
		}
		same = append(same, fmt.Sprintf("same %s %s %s", name, path, sha256Hex(o.Data)))
		clean = append(clean, fmt.Sprintf(`fresh %s; rm -f "$new"`, path))
		turn := step{shown(d.Name), fmt.Sprintf("turn %s %s %s", name, path, prefix), "back " + path + " " + prefix}
		if f == nil {
			write = append(write, `rm -f "$stage"/`+name)
			turn.do += " away"
			steps, guard = append(steps, turn), append(guard, "rm -f "+path) // It may have been a link.
			continue
		}
		data, mode := f.Data, f.Mode&fs.ModePerm
		if d.Name == config.AuthkeysName || config.IsSecretFile(d.Name) {
			mode = 0o600
		}
		if u.Exact {
			write = append(write, `mkdir -p "$stage"/`+shellescape.Quote(filepath.Dir(d.Name)))
			ready = append(ready, "ready_as_before "+name+" "+path+" "+exactModes(*f))
		} else {
			data = f.For(*o)
			access := fmt.Sprintf("%s %03o %s", path, mode, shellescape.Quote(groupName(f.GID)))
			ready, guard = append(ready, "ready "+name+" "+access), append(guard, "guard "+access)
		}
		drbd = drbd || strings.HasPrefix(d.Name, "drbd")
		write = append(write, fmt.Sprintf("{\n%s\n} >\"$stage\"/%s || refuse \"$dir cannot be written on that node; is the file system full?\"", Print(data), name))
		steps = append(steps, turn)
		guard = append(guard, "fresh "+path+`; sync -f "${at%/*}/" 2>/dev/null`)
	}
	etc := shellescape.Quote(filepath.Dir(dir))
	var before, after []string
	if len(same) > 0 && !u.Exact {
		write = slices.Insert(write, 0, // The check sees a whole directory.
			"for f in nodeinfo "+strings.Join(names, " ")+`; do [ ! -f "$dir/$f" ] || cp -p "$dir/$f" "$stage/"; done`,
			"cp -p "+etc+`/drbd*.conf "$stage/" 2>/dev/null; cp -p `+etc+`/drbd.d/* "$stage/drbd.d/" 2>/dev/null`)
		before, after = []string{checkThere}, []string{notesThere}
	}
	switch dump := "drbdadm -c %s/" + samefiles.DRBDMainFile(filepath.Dir(dir)) + " dump"; {
	case u.Exact:
	case plan.includesMore() && (drbd || plan.changesDRBD()): // The stage lacks these files, so only the real ones can be checked.
		steps = append(steps, step{"", "! command -v drbdadm >/dev/null || " + fmt.Sprintf(dump, etc) + " >/dev/null", ":"})
	case drbd:
		before = append(before, fmt.Sprintf(checkDrbdThere, fmt.Sprintf(dump, `"$stage"`)))
	}
	return strings.Join(slices.Concat([]string{
		"umask 077",
		"dir=" + shellescape.Quote(dir),
		"again=" + shellescape.Quote(u.Again) + " lock=" + shellescape.Quote(u.Lock),
		`[ -z "$lock" ] || ! { mkdir -p "${lock%/*}" && true >>"$lock"; } 2>/dev/null || { exec 8>>"$lock"; flock -s 8; }`,
		"state=" + shellescape.Quote(samefiles.Spec{Dir: dir}.System(config.StateDir)),
		"stage=$dir/.ha_propagate-$$",
		"date=$(date +%Y%m%d-%H%M%S) backup=",
		copyFunctions, planFunctions,
		"clean() {", `rm -rf "$stage"`}, clean, more.clean, []string{"}",
		"trap clean EXIT",
		"trap 'exit 1' HUP INT TERM",
		`why=$(mkdir "$stage" "$stage/drbd.d" 2>&1) || refuse "$dir cannot be written on that node: ${why##*: }"`,
	}, same, more.verify, write, before, ready, more.prepare, []string{
		`[ -z "$backup" ] || [ "$backup" = "$stage/.old" ] || find "$backup" -type f -exec sync -d {} +`,
	}, same, more.verify, []string{
		"trap '' HUP INT TERM PIPE", // from here on it ends one way or the other
	}, stepLines(steps), guard, []string{
		`say backup; printf '%s\n' "$backup"`,
		`say done; echo "$date"`,
	}, more.after, after), "\n")
}

// drbdReads reports whether this node's drbd.conf would include a file.
func drbdReads(dir, file string) bool {
	return manifest.NewPatterns(samefiles.DRBDPatterns(filepath.Dir(dir))).Cover(file)
}

// exactModes returns the last arguments of ready_as_before.
func exactModes(f File) string {
	switch {
	case f.Mode != 0:
		return fmt.Sprintf("%03o %03[1]o", uint32(f.Mode))
	case f.Name == config.AuthkeysName, config.IsSecretFile(f.Name):
		return "600 go="
	case config.HasSecrets(f.Name, string(f.Data)):
		return "600 o="
	}
	return "644 u+r"
}

// stepLines carry out the steps. If one of them fails, those before it are taken back in reverse order.
func stepLines(steps []step) []string {
	lines := []string{"undo() { :"}
	for i, s := range slices.Backward(steps) {
		lines = append(lines, fmt.Sprintf(`[ "$1" -le %d ] || { %s; } 2>/dev/null || whole=`, i, s.undo))
	}
	lines = append(lines, "}", "exec 3>&1")
	for i, s := range steps {
		if s.do == "" {
			continue
		}
		why := s.name + `" cannot be replaced on that node: ${why##*: }"`
		if s.name == "" {
			why = `"drbdadm on that node rejects the new configuration: $why"`
		}
		lines = append(lines, fmt.Sprintf("why=$({ %s; } 2>&1 >&3) || fail %d %s", s.do, i, why))
	}
	return lines
}

// groupName returns the name by which another node knows a group. Its number may differ there.
func groupName(gid int) string {
	if g, err := user.LookupGroupId(strconv.Itoa(gid)); err == nil {
		return g.Name
	}
	return "root"
}

// checkThere asks heartbeatd; Heartbeat 3.0.6 cannot check a file without using it. The JSON of every release has the
// verdict, and escapes the quotes in its texts. The report for the operator is only quoted.
const checkThere = `if command -v heartbeatd >/dev/null; then
	case $(heartbeatd --check -j -C "$stage" 2>/dev/null) in
	*'"starts":false'*) refuse "heartbeat would not start on that node with these files:
$(heartbeatd --check -C "$stage" 2>&1 | grep -A1 '^FAIL')" ;;
	esac
fi`

// notesThere checks again when the resource scripts are in place too.
const notesThere = `say notes; ! command -v heartbeatd >/dev/null || heartbeatd --check -C "$dir" 2>&1 | grep '^FAIL'`

const checkDrbdThere = `if command -v drbdadm >/dev/null; then
	why=$(%s 2>&1 >/dev/null) || refuse "drbdadm on that node rejects the new configuration: $why"
fi`
