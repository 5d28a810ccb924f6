#!/bin/sh
# shellcheck disable=SC2154 # common.sh sets the directories and the note.

# read_clock sets $now to the uptime in hundredths of a second.
read_clock() {
	read -r now _ </proc/uptime
	now=${now%.*}${now#*.}
}

# allocate FILE SIZE never overwrites or shortens the file. A new one appears only with its full size.
allocate() {
	mkdir -p "${1%/*}"
	file=$1
	[ -e "$1" ] || { file=$1.new && rm -f "$file" && (umask 077 && : >"$file"); }
	fallocate -l "$2" "$file" || { [ "$file" = "$1" ] || rm -f "$file"; exit 1; }
	[ "$file" = "$1" ] || mv "$file" "$1"
	sync -f "$1"
	order_after_mount "$(findmnt -fn -d backward -o TARGET -T "$1")"
}

# order_after_mount DIRECTORY: local-fs.target leaves out a mount with nofail. RequiresMountsFor= would let the failure of
# this mount stop the other mirrors too.
order_after_mount() {
	[ "$1" != / ] && [ -d /run/systemd/system ] || return 0
	unit=$(systemd-escape -p --suffix=mount "$1")
	mkdir -p /etc/systemd/system/drbdd.service.d
	printf '# A mirror is in a file on this file system.\n[Unit]\nWants=%s\nAfter=%s\n' "$unit" "$unit" >"/etc/systemd/system/drbdd.service.d/$unit.conf"
	sync -f /etc
	systemctl daemon-reload
}

# keeps_space DISK: succeeds for a file, and for a loop device on one that is allocated.
keeps_space() {
	[ ! -f "$1" ] || return 0
	backing=$(cat "/sys/block/$(basename "$(readlink -f "$1")")/loop/backing_file" 2>/dev/null) && [ -f "$backing" ] &&
		[ $(($(stat -c '%b * %B - %s' "$backing"))) -ge 0 ]
}

# zero DISK OFFSET SIZE: works for a few seconds, and prints how far it has come. It tries the methods in the order of
# their cost. On a block device, punching a hole succeeds only if the device guarantees zeroes. A discard guarantees
# nothing, so the range is read back. Only the last method allocates space on a thin volume. The step grows while holes
# are punched quickly. A file is really written: otherwise the first write to each block would wait for the journal.
zero() {
	least=268435456 most=68719476736
	read_clock
	at=$2 step=$least end=$((now + 1000))
	while [ "$at" -lt "$3" ] && [ "$now" -lt "$end" ]; do
		began=$now length=$(($3 - at > step ? step : $3 - at))
		if keeps_space "$1"; then
			head -c "$length" /dev/zero | dd of="$1" bs=1M seek=$((at / 1048576)) iflag=fullblock conv=notrunc,fsync status=none
		elif fallocate --punch-hole -o "$at" -l "$length" "$1" 2>/dev/null; then
			step=$((step < most ? step * 2 : most))
		else
			step=$least length=$((length > least ? least : length))
			{ blkdiscard -o "$at" -l "$length" "$1" 2>/dev/null && cmp -s -i "$at:0" -n "$length" "$1" /dev/zero; } ||
				blkdiscard --zeroout -o "$at" -l "$length" "$1" >&2
		fi
		read_clock
		at=$((at + length)) step=$((now - began < 100 ? step : least))
	done
	sync -d "$1"
	printf '\n%s\n' "$at"
}

# format DEVICE TYPE UUID INODES: the last two may be empty.
format() {
	case $2 in
	xfs) mkfs.xfs ${3:+-f -m "uuid=$3"} -q -K "$1" ;;
	*) "mkfs.$2" ${3:+-U "$3"} ${4:+-N "$4"} -q -F -b 4096 -I 256 -e remount-ro -E nodiscard "$1" ;;
	esac
}

# mount_on DEVICE DIRECTORY TYPE
mount_on() {
	mkdir -p "$2"
	if mountpoint -q "$2"; then return; fi
	if [ -n "$1" ]; then mount -t "$3" "$1" "$2"; else mount "$2"; fi
}

unmount() { ! mountpoint -q "$1" || umount "$1"; }

# create DIRECTORY...: a missing directory gets the owner of its parent, who could have created it.
create() {
	for dir; do
		[ ! -d "$dir" ] || continue
		mkdir -p "$dir"
		chown --reference="$dir/.." "$dir"
	done
}

# copy_tree PASS FROM TO: cp skips the files that the early pass has left, because they have the time of their originals.
# In that pass, only a full or failing disk is an error.
copy_tree() {
	mkdir -p "$3"
	if [ "$1" = last ]; then
		cp -au --sparse=auto "$2/." "$3/"
	elif cp -a --sparse=auto "$2/." "$3/" 2>&1 | grep -E ': (No space left on device|Input/output error|Read-only file system)$' | sed -n 1p | grep .; then
		return 1
	fi
}

# copy PASS DEVICE TYPE MOUNT-POINT [FROM TO]...: it closes the top directory, so that a copy below it is no easier to reach than
# through its bind mount. A single data directory replaces that mode with its own. cp ignores a failure to copy an
# extended attribute; the comparison finds those that matter. The new mount makes that comparison read the disk.
copy() {
	pass=$1 device=$2 type=$3 top=$4
	shift 4
	chmod 700 "$top"
	adopt=yes
	[ -d "$top/lost+found" ] && [ ! -e "${1:-}/lost+found" ] || adopt= # The original's own is copied and compared.
	while [ $# -gt 0 ]; do
		copy_tree "$pass" "$1" "$2"
		[ "$pass" = last ] || sync -f "$1" # Otherwise that happens during the outage.
		shift 2
	done
	# A service that reads its whole directory, as pg_basebackup does, fails on a lost+found that belongs to root.
	if [ -n "$adopt" ]; then
		chown --reference="$top" "$top/lost+found"
		chcon --reference="$top" "$top/lost+found" 2>/dev/null || :
	fi
	sync -f "$top"
	[ "$pass" = last ] || return 0 # A second mount for writing would look like that of a stranger.
	umount "$top"
	blockdev --flushbufs "$device"
	mount -t "$type" -o ro "$device" "$top"
}

# retire DISK DIRECTORY...: mode 000 stops a service that does not run as root, however it is started. The note records
# the mode first, so that it is never lost.
retire() {
	disk=$1
	shift
	for dir; do
		! mountpoint -q "$dir" || continue
		if [ ! -e "$dir/$note" ]; then
			text="This directory is the mount point of a DRBD mirror, and the mirror is not
mounted here now. Any files beside this note are what $(uname -n) had on
$(date -u '+%Y-%m-%d at %H:%M UTC'), when hb init set up the cluster. They are STALE.
Do not start a service on them. Delete them when you no longer need them.

To leave the cluster with the CURRENT data, run \"hb remove\". That data is on
$disk of the node that last ran the service.
hb init changed the mode of this directory to 000. To go back to these files,
see STARTING OVER in hb_init(8). The original mode is restored by:

chmod $(stat -c %a "$dir") $dir"
			printf '%s\n' "$text" >"$dir/$note"
			sync -d "$dir/$note"
		fi
		chmod 000 "$dir"
		sync -f "$dir"
	done
}

reopen() {
	for dir; do
		[ -e "$dir/$note" ] || continue
		mode=$(sed -n 's/^chmod \([0-7]*\) .*/\1/p' "$dir/$note")
		[ -z "$mode" ] || chmod "$mode" "$dir"
		rm "$dir/$note"
		sync -f "$dir"
	done
}
