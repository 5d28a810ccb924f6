#!/bin/sh
# shellcheck disable=SC2154 # common.sh sets the directories.

remove_log() { rm -f "$1"; }

# read_log FILE FIRST-LINE: the full stop shows whether the last line is complete.
read_log() { tail -n "+$2" "$1" && echo .; }

# run_verb LOG VARIABLE=VALUE ARGUMENT...: prints the exit code.
run_verb() {
	log=$1
	export "${2?}"
	shift 2
	[ -d "$rundir" ] || mkdir -m 700 "$rundir" || exit
	heartbeatd hb "$@" >"$log" 2>&1
	echo $?
}

# run_command LOG RECORD ID SCRIPT
run_command() {
	(umask 077 && : >"$1")
	[ "$(cat "$2" 2>/dev/null)" != "$3" ] || return 0
	DEBIAN_FRONTEND=noninteractive sh -c "$4" >>"$1" 2>&1
	umask 077
	mkdir -p "${2%/*}"
	printf %s "$3" >"$2"
	sync -f "$2"
}
