#!/bin/sh
# snapshot-resync-target-lvm.sh: a snapshot of the disk before a sync overwrites it.
#
# drbd.conf: handlers {
#	before-resync-target "/usr/lib/drbd/snapshot-resync-target-lvm.sh [OPTION...] [-- OPTION_OF_LVCREATE...]";
#	after-resync-target "/usr/lib/drbd/unsnapshot-resync-target-lvm.sh"; }
# Part of drbdd(8). In the middle of a sync a disk is of no use; the snapshot NAME-before-resync has what was there
# before. It is removed under the name unsnapshot-... drbdadm tells of the device by DRBD_RESOURCE, DRBD_VOLUME,
# DRBD_MINOR and DRBD_LL_DISK. Without a snapshot the sync begins as well, unless -n was given.

export LC_ALL=C
facility=local5
say() { timeout 2 logger -t "${0##*/}[$$]" -p "$facility.info" -- "$1" 2>/dev/null || echo "$1" >&2; }
# Nothing that is missing here holds up a sync.
without() {
	say "the resync continues without a snapshot: $1"
	exit 0
}

if [ -z "${DRBD_RESOURCE-}" ] || [ -z "${DRBD_LL_DISK-}" ]; then
	without "DRBD_RESOURCE or DRBD_LL_DISK is not set: this script is a drbd.conf handler and must be run by drbdadm"
fi

SNAP_PERC=10 SNAP_ADDITIONAL=10240 DISCONNECT_ON_ERROR=0 LVC_OPTIONS='' BE_VERBOSE=0
# shellcheck source=/dev/null
[ ! -f /etc/default/drbd-snapshot ] || . /etc/default/drbd-snapshot
words=$(getopt -n "${0##*/}" -o p:a:l:nv --long percent:,additional:,logfacility:,disconnect-on-error,verbose -- "$@" 2>&1) || without "$words"
eval "set -- $words"
while [ "$1" != -- ]; do
	case $1 in
	-p | --percent) SNAP_PERC=$2 && shift ;;
	-a | --additional) SNAP_ADDITIONAL=$2 && shift ;;
	-l | --logfacility) facility=$2 && shift ;;
	-n | --disconnect-on-error) DISCONNECT_ON_ERROR=1 ;;
	-v | --verbose) BE_VERBOSE=1 ;;
	esac
	shift
done
shift
case $SNAP_PERC$SNAP_ADDITIONAL in *[!0-9]*) without "--percent $SNAP_PERC and --additional $SNAP_ADDITIONAL must be numbers" ;; esac

adm() { drbdadm ${DRBD_CONF:+-c "$DRBD_CONF"} "$@" 2>/dev/null; }
disk=$DRBD_LL_DISK suffix=
case $disk in /dev/drbd*) # a resource on a resource
	disk=$(adm sh-ll-dev "$(adm -S sh-lr-of "$DRBD_RESOURCE")/${DRBD_VOLUME:-0}") suffix=-stacked ;;
esac
command -v lvs >/dev/null || without "LVM is not installed"
said=$(lvs --noheadings --nosuffix --units k -o vg_name,lv_name,lv_size "$disk" 2>&1) || without "$disk is not a logical volume: $said"
read -r vg lv size <<END
$said
END
snapshot=$vg/$lv-before-resync$suffix
run() {
	[ "$BE_VERBOSE" = 0 ] || say "$*"
	said=$("$@" 2>&1)
}

case ${0##*/} in unsnapshot*)
	if run lvremove -f "$snapshot"; then
		say "$snapshot was removed"
	else
		say "$snapshot could not be removed: $said"
	fi
	exit 0
	;;
esac
if lvs "$snapshot" >/dev/null 2>&1; then
	say "$snapshot already exists from an unfinished resync and is kept"
	exit 0
fi
# What is to be copied, and room for writes while that lasts; in KiB.
behind=$(adm proc --style=8.4 | sed -n "/^ *${DRBD_MINOR:-none}:/{n;s/.* oos:\([0-9]*\).*/\1/p;}")
room=$((${behind:-0} + SNAP_ADDITIONAL + ${size%%.*} * SNAP_PERC / 100))
# shellcheck disable=SC2086 # several options
[ $# != 0 ] || set -- $LVC_OPTIONS
run lvcreate -s -n "${snapshot#*/}" -L "${room}k" "$@" "$vg/$lv"
code=$?
if [ $code = 0 ]; then
	say "$snapshot holds the contents of $disk from before the resync"
elif [ "$DISCONNECT_ON_ERROR" = 0 ]; then
	without "$said"
else
	say "refusing to resync without a snapshot: $said"
fi
exit $code
