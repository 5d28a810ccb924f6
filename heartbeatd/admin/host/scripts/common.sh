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

same_file() { [ -n "$1" ] && [ "$(readlink -m "$1")" = "$(readlink -m "$2")" ]; }

disk_size() { if [ -f "$1" ]; then stat -L -c %s "$1"; else blockdev --getsize64 "$1"; fi; }

# read_block DISK NUMBER prints 4 KiB from the disk, and not from the page cache. The dd of uutils cannot use iflag=direct.
# The flush also writes out a mounted file system, so its timeout does not show that the disk is bad.
# A file needs no flush, because drbdd's writes invalidate its cached pages.
read_block() {
	[ -f "$1" ] || timeout 10 blockdev --flushbufs "$1" || [ $? = 124 ] || return 1
	timeout 10 dd if="$1" bs=4096 skip="$2" count=1 status=none
}

# has_metadata DISK: looks for the magic number of DRBD's super block, and sets $block to its place. Since util-linux 2.40,
# wipefs and blkid overlook a super block that has drbdd's additional fields.
has_metadata() {
	block=$(($(disk_size "$1") / 4096 - 1))
	[ "$block" -ge 0 ] || return 1
	case $(read_block "$1" "$block" | od -An -tx1 -j60 -N4) in
	*'83 74 02 6'[bcd]) ;;
	'') fail "$1 cannot be read; see the kernel log" ;;
	*) return 1 ;;
	esac
}

# erase_signatures DISK OPTION...: wipefs comes first, because it fails if the disk is in use.
erase_signatures() {
	wipefs -q --all "$@"
	! has_metadata "$1" || dd if=/dev/zero of="$1" bs=4 seek=$((block * 1024 + 15)) count=1 conv=notrunc,fsync status=none
}

# This file marks a stale copy of a service's data. It is services.StaleNote.
# shellcheck disable=SC2034
note=STALE-COPY.hb_init
