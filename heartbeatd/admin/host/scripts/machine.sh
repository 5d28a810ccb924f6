#!/bin/sh
# shellcheck disable=SC2154 # common.sh sets the directories.

node_name() { head -n 1 "$hadir/$1" 2>/dev/null | grep . || uname -n; }

is_node() { node_name "$1" | grep -qixF -- "$2"; }

read_text() { [ ! -e "$1" ] || cat "$1"; }

# write_private PATH STATE-DIRECTORY: the state directory itself must stay readable.
write_private() {
	case $1 in "$2"/*) mkdir -p "$2" ;; esac
	umask 077
	mkdir -p "${1%/*}"
	rm -f "$1.new"
	input 0 | cat >"$1.new"
	sync -d "$1.new"
	mv "$1.new" "$1"
	sync -f "${1%/*}"
}

append_record() {
	umask 022
	[ -d "${1%/*}" ] || mkdir -p "${1%/*}"
	[ -e "$1" ] || { umask 027 && : >>"$1" && chgrp haclient "$1" 2>/dev/null; }
	input 0 >>"$1"
}

lock_holder() {
	[ ! -e "$rundir/lock" ] || flock -s -w "$1" "$rundir/lock" true || grep . "$rundir/lock" || echo "it has just started"
}

step_running() { [ ! -e "$rundir/step.lock" ] || flock -w 1 "$rundir/step.lock" true || echo yes; }

software() {
	for program in heartbeatd /usr/libexec/heartbeat/heartbeatd; do
		if command -v "$program" >/dev/null; then
			"$program" --version
			return
		fi
	done
	for program in /usr/libexec/heartbeat/heartbeat /usr/lib/heartbeat/heartbeat /usr/lib64/heartbeat/heartbeat; do
		[ ! -x "$program" ] || echo "Heartbeat $("$program" -V)"
	done
}
