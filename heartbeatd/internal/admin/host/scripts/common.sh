#!/bin/sh
# These functions precede those of every other file. The caller sets $hadir and defines "input INDEX".

rundir=/run/hb

fail() {
	echo "$*"
	exit 1
}

# as_step FUNCTION ARGUMENT...: holds the lock for which the next verb waits. A daemon that the function starts does not inherit it.
as_step() {
	set -e
	if [ ! -w "${rundir%/*}" ]; then # Without root, hb init can still write its files.
		"$@"
		exit
	fi
	[ -d "$rundir" ] || mkdir -m 700 "$rundir" || [ -d "$rundir" ]
	exec 8>>"$rundir/step.lock"
	flock -s 8
	(
		exec 8>&-
		"$@"
	)
	exit
}

# each COMMAND...: runs several calls in one request. The caller has quoted their words.
each() { for call; do eval "$call"; done; }

# This file marks a stale copy of a service's data. It is services.StaleNote.
# shellcheck disable=SC2034
note=STALE-COPY.hb_init
