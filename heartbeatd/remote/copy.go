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

	"example.org/classicha.git/heartbeatd/config"
)

// Read gets the files of host. dir is the directory of heartbeat, the same on all nodes.
func (s *Shell) Read(ctx context.Context, host, dir string) (Set, error) {
	parts, err := s.Run(ctx, host, readScript(dir))
	if err != nil {
		return nil, err
	}
	if _, missing := parts.Find("missing"); missing {
		return nil, fmt.Errorf("%s: there is no %s; install heartbeat there first", host, dir)
	}
	set := there(parts, dir)
	return set, set.Closed(host)
}

// Copied is what became of the files of a node.
type Copied struct {
	Date  string   // behind the names of the old ones: ha.cf.DATE
	Kept  []string // files that have an old one
	Notes []string // what the check there had to say
}

// Refusal is why a node did not take the files. Nothing was changed there.
type Refusal struct{ Why string }

func (r *Refusal) Error() string { return r.Why }

// Copy brings the files that differ to host, whose files were old when they were compared. All of them are written and
// checked there before the first old one gives way, and if one of them cannot be replaced, the others come back.
func (s *Shell) Copy(ctx context.Context, host, dir string, here, old Set, differ []Difference) (Copied, error) {
	parts, err := s.Run(ctx, host, copyScript(dir, here, old, differ))
	if why, ok := parts.Find("refused"); ok { // even if the connection broke afterwards
		return Copied{}, &Refusal{Why: strings.TrimSpace(string(why))}
	}
	date, done := parts.Find("done")
	if !done {
		if err == nil {
			err = errors.New(host + ": the script ended early")
		}
		return Copied{}, err
	}
	c := Copied{Date: strings.TrimSpace(string(date))}
	for _, p := range parts {
		if name, ok := strings.CutPrefix(p.Name, "kept "); ok {
			c.Kept = append(c.Kept, name)
		}
	}
	notes, _ := parts.Find("notes")
	for line := range strings.Lines(string(notes)) {
		if line = strings.TrimSpace(line); line != "" {
			c.Notes = append(c.Notes, line)
		}
	}
	return c, nil
}

// Mended tells whether Copy does something about the difference.
func (d Difference) Mended() bool { return !d.Only || d.Name == config.ExtName }

// The script's functions. A file has its new text in $stage/NAME, then beside its place, then in it.
const copyFunctions = `
refuse() { say refused; printf '%s\n' "$*"; exit 0; }
real() { readlink -f "$1" 2>/dev/null || printf '%s\n' "$1"; }
same() { # NAME PATH SUM: still the file that was compared
	at=$(real "$2")
	if [ -e "$at.$date" ]; then sleep 1; date=$(date +%Y%m%d-%H%M%S); fi
	now=
	[ ! -f "$2" ] || now=$(cksum <"$2")
	[ "$now" = "$3" ] || refuse "$1 was changed there meanwhile; look at the differences again"
}
limit() { # FILE MODE GROUP: prints the mode of FILE without the permissions that the source lacks
	mode=$((0$(stat -c %a "$1") & 0$2))
	[ "$(stat -c %G "$1")" = "$3" ] || mode=$((mode & (0707 | (0$2 & 7) << 3)))
	printf '%03o\n' "$mode"
}
ready() { # NAME PATH MODE GROUP: the new file is private until it has its final mode
	at=$(real "$2")
	mkdir -p "$(dirname "$at")" || refuse "the directory of $2 cannot be made"
	if [ -f "$at" ]; then
		cat "$stage/$1" >"$at.new-$$" && chown "$(stat -c %u:%g "$at")" "$at.new-$$" && chmod "$(limit "$at" "$3" "$4")" "$at.new-$$"
	else
		cat "$stage/$1" >"$at.new-$$" && if chgrp "$4" "$at.new-$$" 2>/dev/null; then
			chmod "$3" "$at.new-$$"
		else
			chmod "$(printf %o $((0$3 & (0707 | (0$3 & 7) << 3))))" "$at.new-$$"
		fi
	fi || { refuse "$1 cannot be written there; is the disk full?"; }
	sync "$at.new-$$" 2>/dev/null
}
turn() { # NAME PATH [away]: the old one gets its date, the new one its place
	at=$(real "$2")
	if [ -f "$at" ]; then
		ln "$at" "$at.$date" 2>/dev/null || cp -p "$at" "$at.$date" || return 1
		say "kept $1"
	fi
	if [ -n "$3" ]; then rm -f "$at"; else mv -f "$at.new-$$" "$at"; fi
}
guard() { # PATH MODE GROUP: the old file may have the same secrets as the new one
	at=$(real "$1").$date
	[ ! -f "$at" ] || chmod "$(limit "$at" "$2" "$3")" "$at"
}
back() { # PATH
	at=$(real "$1")
	if [ -f "$at.$date" ]; then mv -f "$at.$date" "$at"; fi
}
`

// copyScript compares again, writes, checks, and only then replaces.
func copyScript(dir string, here, old Set, differ []Difference) string {
	var same, write, ready, turn, guard, back, clean []string
	drbd := false
	for _, d := range differ {
		if !d.Mended() {
			continue
		}
		f, o := here.Find(d.Name), old.Find(d.Name)
		if o == nil {
			o = &File{Path: f.Path}
		}
		name, path := Quote(d.Name), Quote(o.Path)
		same = append(same, fmt.Sprintf("same %s %s %s", name, path, Quote(o.Sum)))
		back = append(back, "back "+path)
		clean = append(clean, fmt.Sprintf(`rm -f "$(real %s).new-$$"`, path))
		if f == nil {
			write = append(write, `rm -f "$stage"/`+name)
			turn = append(turn, fmt.Sprintf("turn %s %s away", name, path))
			continue
		}
		data, mode := f.Data, f.Mode&fs.ModePerm
		switch d.Name {
		case config.AuthkeysName:
			mode = 0o600
		case config.HACfName:
			data = keepUcast(f.Data, o.Data)
		}
		drbd = drbd || strings.HasPrefix(d.Name, "drbd")
		write = append(write, fmt.Sprintf("{\n%s\n} >\"$stage\"/%s || refuse 'the disk is full there'", Print(data), name))
		access := fmt.Sprintf("%s %03o %s", path, mode, Quote(groupName(f.GID)))
		ready, guard = append(ready, "ready "+name+" "+access), append(guard, "guard "+access)
		turn = append(turn, fmt.Sprintf("turn %s %s", name, path))
	}
	etc := Quote(filepath.Dir(dir))
	lines := slices.Concat([]string{
		"umask 077",
		"dir=" + Quote(dir),
		"stage=$dir/.ha_propagate-$$",
		"date=$(date +%Y%m%d-%H%M%S)",
		copyFunctions,
		"clean() {", `rm -rf "$stage"`}, clean, []string{"}",
		"trap clean EXIT",
		"trap 'exit 1' HUP INT TERM",
		`mkdir "$stage" "$stage/drbd.d" || refuse "$dir cannot be written there"`,
	}, same, []string{ // the check sees a whole directory
		"for f in nodeinfo " + strings.Join(names, " ") + `; do [ ! -f "$dir/$f" ] || cp -p "$dir/$f" "$stage/"; done`,
		"cp -p " + etc + `/drbd.conf "$stage/" 2>/dev/null; cp -p ` + etc + `/drbd.d/* "$stage/drbd.d/" 2>/dev/null`,
	}, write, []string{checkThere})
	if drbd {
		lines = append(lines, checkDrbdThere)
	}
	lines = slices.Concat(lines, ready, same, []string{
		"trap '' HUP INT TERM PIPE", // from here on it ends one way or the other
		"if " + strings.Join(turn, " && ") + "; then",
		strings.Join(guard, "\n"),
		`say done; echo "$date"`,
		`say notes; printf '%s\n' "$notes" | grep '^FAIL'`,
		"else"}, back, []string{
		"refuse 'a file cannot be replaced there; the old ones are back'",
		"fi",
	})
	return strings.Join(lines, "\n")
}

// groupName returns the name by which another node knows a group. Its number may differ there.
func groupName(gid int) string {
	if g, err := user.LookupGroupId(strconv.Itoa(gid)); err == nil {
		return g.Name
	}
	return "root"
}

// checkThere asks heartbeatd; Heartbeat 3.0.6 cannot check a file without using it.
const checkThere = `notes=
if command -v heartbeatd >/dev/null; then
	notes=$(heartbeatd --check -C "$stage" 2>&1)
	case $notes in
	*"would not start"*) refuse "heartbeat would not start there with these files:
$(printf '%s\n' "$notes" | grep -A1 '^FAIL')" ;;
	esac
fi`

const checkDrbdThere = `if command -v drbdadm >/dev/null; then
	said=$(drbdadm -c "$stage/drbd.conf" dump 2>&1 >/dev/null) || refuse "drbdadm refuses drbd.conf there: $said"
fi`
