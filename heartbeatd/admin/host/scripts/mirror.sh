#!/bin/sh

conf=
adm() { drbdadm ${conf:+-c "$conf"} "$@"; }

# with_conf FILE FUNCTION ARGUMENT...: drbdadm reads input 0 in place of drbd.conf.
with_conf() {
	conf=$1
	shift
	(
		umask 077
		mkdir -p "${conf%/*}"
		input 0 | cat >"$conf.new"
		mv "$conf.new" "$conf"
	)
	"$@"
}

# drbdsetup fails if DRBD is not installed or not started. Nothing is up then.
state() { timeout 20 drbdsetup events2 --now --statistics 2>/dev/null || [ $? != 124 ] || fail "drbdsetup does not answer"; }

is_up() { drbdsetup status "$1" >/dev/null 2>&1; }

first_mount() { findmnt -fn -o "$1" -S "$2" || :; }

only_uuids() { grep -E '^[0-9A-F]{16}:'; }

# inspect MINOR DEVICE DISK METADATA-DISK METADATA-INDEX
inspect() {
	exec 2>/dev/null
	state
	echo "mounted $(first_mount TARGET "$2")"
	echo "disk-size $(disk_size "$3")"
	why=$(read_block "$3" 0 2>&1 >/dev/null) || echo "unreadable ${why:-it does not answer}"
	echo "uuids $(drbdsetup get-gi "$1" | only_uuids || timeout 10 drbdmeta "$1" v08 "$4" "$5" get-gi | only_uuids)"
}

bring_up() {
	systemctl start drbdd
	adjust "$1"
}

adjust() {
	is_up "$1" || ! systemctl -q is-enabled drbdd 2>/dev/null || systemctl start drbdd
	timeout 300 drbdadm ${conf:+-c "$conf"} adjust "$1"
}

take_down() { ! is_up "$1" || timeout 300 drbdsetup down "$1"; }

# reconnect and disconnect take RESOURCE VOLUME.
reconnect() { [ "$(adm cstate "$2")" != StandAlone ] || adm connect "$1"; }

disconnect() { adm disconnect "$1" 2>/dev/null || [ "$(adm cstate "$2")" = StandAlone ]; }

promote_forced() { adm primary --force "$1"; }

promote_unfenced() {
	for device in $(adm sh-dev "$1"); do drbdsetup disk-options "$device" --fencing=dont-care; done
	adm primary "$1"
}

# udev may keep a device open for a moment.
demote() {
	for _ in 1 2 3 4; do
		if adm secondary "$1" 2>/dev/null; then return; fi
		sleep 1
	done
	adm secondary "$1"
}

skip_initial_sync() { adm -- --clear-bitmap new-current-uuid "$1"; }

# The file may have been edited after the operator agreed to erase the disk.
same_disk() { same_file "$(adm sh-ll-dev "$1")" "$2" || fail "drbd.conf does not name $2 for $1; correct the file, and run hb apply if the cluster is running"; }

# create_metadata VOLUME DISK OPTION...
create_metadata() {
	same_disk "$1" "$2"
	volume=$1
	shift 2
	adm -- --force "$@" create-md "$volume"
}

wipe() { erase_signatures "$1"; }

# release_disk VOLUME MINOR DISK
release_disk() {
	same_disk "$1" "$3"
	case $(drbdsetup dstate "$2" 2>/dev/null) in
	Diskless/* | Failed/*) adm detach "$1" ;;
	*/*) fail "$3 has been attached meanwhile; repeat the command" ;;
	esac
}

# while_primary RESOURCE FUNCTION ARGUMENT...: the host is Secondary afterwards, even if hb is killed.
while_primary() {
	promoted=$1
	shift
	adm primary "$promoted"
	trap 'demote "$promoted"' EXIT
	"$@"
}

# resize VOLUME DEVICE BYTES ADVICE: the kernel's DRBD answers before the peer has agreed.
resize() {
	adm resize "$1"
	for _ in $(seq 60); do
		[ "$(blockdev --getsize64 "$2")" -lt "$3" ] || return 0
		sleep 0.5
	done
	fail "$2 has not grown. Remove any size option from drbd.conf. If this kernel cannot grow a device that is in use, $4"
}

# grow_mounted DEVICE BYTES ADVICE: each tool succeeds if the file system already fills the device.
grow_mounted() {
	[ "$(blockdev --getsize64 "$1")" -ge "$2" ] || fail "$1 cannot grow while it is in use; $3"
	case $(first_mount FSTYPE "$1") in
	ext[234]) resize2fs "$1" || fail "The file system cannot grow while it is mounted; $3" ;;
	xfs) xfs_growfs "$(first_mount TARGET "$1")" ;;
	btrfs) btrfs filesystem resize max "$(first_mount TARGET "$1")" ;;
	*) fail "$1 fills the disks, but has no mounted ext4, XFS or Btrfs; grow its contents with their own tools" ;;
	esac
}

grow_unmounted() {
	case $(blkid -p -o value -s TYPE "$1") in
	ext[234]) ;;
	*) fail "$1 fills the disks, but its contents cannot grow while the group is stopped; start the group and repeat the command" ;;
	esac
	e2fsck -f -p "$1" || [ $? = 1 ]
	resize2fs "$1"
}

# save_changes RESOURCE VOLUME NUMBER GENERATION BASE FILE replaces an earlier file of the same generation, whose blocks
# the new one also has. That would be wrong if the resync of an interrupted run had begun meanwhile. It leaves 64 MiB
# free for the daemons.
save_changes() {
	adm secondary "$1"
	disconnect "$1" "$2"
	case $(adm dstate "$2"):$(adm get-gi "$2") in
	UpToDate/*:"$4"?:"$5"* | Outdated/*:"$4"?:"$5"* | Consistent/*:"$4"?:"$5"*) ;;
	*) fail "$2 has changed meanwhile; repeat the command" ;;
	esac
	kib=$(drbdsetup events2 --now --statistics "$1" | sed -n "s/^exists peer-device .* volume:$3 .* out-of-sync:\([0-9]*\).*/\1/p")
	[ "$kib" != 0 ] || return 0
	dir=$(dirname "$6")
	mkdir -p "$dir"
	rm -f "$6.new"
	[ $(($(stat -f -c '%a * %S' "$dir") / 1024)) -gt $((kib + 65536)) ] || fail "$dir has no room for $kib KiB; choose another directory with --save"
	adm split-brain --save="$6.new" "$2" >/dev/null
	mv "$6.new" "$6"
	sync -f "$dir"
}

# discard_changes RESOURCE VOLUME: a permission that stayed would discard later changes unsaved.
discard_changes() {
	adm connect --discard-my-data "$1"
	for _ in $(seq 120); do
		case $(adm cstate "$2") in Connected | SyncTarget | PausedSyncT) return ;; StandAlone) break ;; esac
		sleep 0.5
	done
	disconnect "$1" "$2"
	fail "$1 does not connect; check the replication link, see journalctl -t drbd, and repeat the command"
}
