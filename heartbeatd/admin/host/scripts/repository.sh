#!/bin/sh

kit=/etc/backup
export HOME="${HOME:-/root}" # restic needs it for its cache.

find_restic() { command -v restic || :; }

remove_store() { [ ! -f "$1" ] || rm "$1"; }

# ask SCRIPT ARGUMENT... sets $said. Without the limit, restic tries for a quarter of an hour.
ask() { said=$(timeout 60 "$@" 2>&1 >/dev/null) || ! said=${said:-restic has not answered within a minute}; }

open_repository() { ask "$kit/restic" cat config --no-lock || fail "the repository cannot be opened: $said"; }

# place NAME COMMAND... writes the output of a command to a file of the kit, unless that exists.
place() {
	file=$kit/$1
	shift
	[ -s "$file" ] || { "$@" >"$file.new" && sync -d "$file.new" && mv "$file.new" "$file"; }
}

new_password() { head -c 24 /dev/urandom | base64; }

# authorize LOGIN sets $advice.
authorize() {
	[ -s "$kit/key.pub" ] || { rm -f "$kit/key" && ssh-keygen -q -t ed25519 -N '' -C hb-backup -f "$kit/key"; }
	line="restrict,command=\"internal-sftp\" $(cat "$kit/key.pub")"
	advice="
If the login has failed, add this line to .ssh/authorized_keys of $1, and repeat the command:
$line"
	# shellcheck disable=SC2016 # The other host expands it.
	printf '%s\n' "$line" | timeout 30 ssh -o BatchMode=yes -o "UserKnownHostsFile=$kit/known_hosts" -o StrictHostKeyChecking=accept-new -o UpdateHostKeys=no -- "$1" \
		'umask 077; mkdir -p .ssh; line=$(cat); grep -qxF "$line" .ssh/authorized_keys || printf "\n%s\n" "$line" >>.ssh/authorized_keys' >/dev/null 2>&1 || :
}

# create_kit LOGIN: the inputs are the scripts restic, run and extract.
create_kit() {
	umask 077
	advice=
	mkdir -p "$kit"
	chmod 700 "$kit"
	place password new_password
	place run input 1
	place extract input 2
	trap 'rm -f "$kit/restic.new"' EXIT
	input 0 >"$kit/restic.new"
	chmod +x "$kit/run" "$kit/extract" "$kit/restic.new"
	[ -z "$1" ] || authorize "$1"
	sync -f "$kit" # No repository may exist without its password.
	if ! ask "$kit/restic.new" cat config --no-lock; then
		case $said in *'wrong password'*) fail "the repository exists, and has another password; write that to $kit/password, and repeat the command" ;; esac
		ask "$kit/restic.new" init || fail "the repository cannot be created: $said$advice"
	fi
	mv "$kit/restic.new" "$kit/restic"
	sync -f "$kit"
}

# quietly COMMAND... shows the standard error of a command only if it fails.
quietly() {
	{ said=$("$@" 2>&1 >&3); } 3>&1 || fail "$said"
}

list_snapshots() { ! grep -qs '^[[:blank:]]*snapshot-store' /etc/drbdd.cf || drbdadm snapshots "$1" --json 2>/dev/null || :; }

# With --json, restic would give its error as JSON too.
list_backups() { [ ! -x "$kit/restic" ] || "$kit/restic" snapshots --no-lock --json --tag complete --tag rewrite 2>/dev/null || { open_repository && fail "the backups cannot be listed"; }; }

exists() { [ -e "$1" ] || [ -L "$1" ]; }

# from_backup ID PATH PATTERN and from_snapshot ID PATH MIRROR create $work/found if they find the path.
from_backup() {
	quietly "$kit/restic" restore "$1" --no-lock --include "$3" --target "$work/tree" --verify >"$work/output" || fail "$(cat "$work/output")"
	! exists "$work/tree$2" || mv -T "$work/tree$2" "$work/found"
}

# A link above the path could lead out of the snapshot, to the present data.
from_snapshot() {
	# shellcheck disable=SC2016 # The shell of drbdadm expands it.
	quietly env "HB_PATH=./$2" "HB_COPY=$work/found" drbdadm view "$3" "$1" --exec '
		case $(realpath -m "${HB_PATH%/*}")/ in "$(pwd -P)"/*) ;; *) exit 0 ;; esac
		[ ! -e "$HB_PATH" ] && [ ! -L "$HB_PATH" ] || cp -aT "$HB_PATH" "$HB_COPY"'
}

# fetch DIRECTORY NAME FUNCTION ARGUMENT... prints "found" if the function has found the path.
fetch() {
	dir=$1 target=$1/$2 work=$1/.incomplete
	shift 2
	mkdir -m 700 "$dir" || exit
	mkdir "$work"
	trap 'rm -rf "$work"; rmdir --ignore-fail-on-non-empty "$dir"' EXIT
	trap 'exit 1' HUP INT TERM
	"$@" || exit
	! exists "$work/found" || { mv -T "$work/found" "$target" && sync -f "$dir" && echo found; }
}
