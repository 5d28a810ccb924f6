#!/bin/sh
# shellcheck disable=SC2154 # The caller sets $hadir.

# forget_mirror MINOR DISK: an empty DISK is one that cannot be read.
forget_mirror() {
	if [ -n "$2" ] && has_metadata "$2"; then
		erase_signatures "$2" --types drbd
		udevadm settle --timeout=10 2>/dev/null || :
	fi
	for kind in lkbd failed sums counter; do rm -f "/var/lib/drbd/drbd-minor-$1.$kind"; done
}

stable_name() {
	case $1 in /dev/[shv]d[a-z]* | /dev/xvd* | /dev/nvme*)
		link=/dev/disk/by-uuid/$(blkid -p -s UUID -o value "$1" 2>/dev/null)
		[ "$(readlink -f "$link")" != "$(readlink -f "$1")" ] || set -- "$link"
		;;
	esac
	printf '%s\n' "$1"
}

# put INPUT PATH: keeps the owner and the mode of the file, and follows a link to it.
put() {
	file=$(readlink -m "$2")
	mkdir -p "${file%/*}"
	rm -f "$file.new"
	[ ! -e "$file" ] || cp -a --attributes-only "$file" "$file.new"
	input "$1" | cat >"$file.new"
	sync -d "$file.new"
	mv "$file.new" "$file"
}

start_at_boot() {
	for unit; do
		systemctl -q --no-reload enable -- "$unit"
		[ "$(systemctl is-enabled -- "$unit")" != static ] || systemctl -q --no-reload add-wants multi-user.target -- "$unit"
	done
	sync -f /etc
	systemctl daemon-reload
}

end_heartbeat() {
	systemctl stop heartbeat
	! heartbeatd -s >/dev/null 2>&1 || heartbeatd -k
	systemctl -q disable heartbeat
	sync -f /etc
}

end_drbd() {
	for unit in drbd drbdd; do
		! systemctl -q cat "$unit" >/dev/null 2>&1 || systemctl -q disable --now "$unit"
	done
	sync -f /etc
}

# retire_cluster STATE-DIRECTORY PATH...: the record of the removal is in "changes", which therefore goes last.
retire_cluster() {
	state=$1 date=$(date +%Y%m%d-%H%M%S)
	shift
	cd "$hadir" || exit
	for file in "$@" haresources haext.cf authkeys fence*.secret ha.cf; do
		[ ! -e "$file" ] || mv "$file" "$file.$date"
	done
	rm -f hb_init.state hb_init.answers
	sync -f .
	cd "$state" || exit
	rm -f hb_peers hb_peer_addresses hb_ports hb_local_files hb_fences hb_left hb_maintenance hb_no_quorum hb_quorum hb_bucket hb_promises hb_watchdog_drills hb_copies hb_counter hb_encrypt hostcache delhostcache
	rm -rf changes
	sync -f .
}

# arm and disarm take DIRECTORY UNIT. disarm does not stop the unit, which may be its caller, and which ends by itself.
arm() {
	[ -d /run/systemd/system ] || return 0
	before=$(cat "$1/$2" 2>/dev/null) || :
	put 0 "$1/$2"
	start_at_boot "$2"
	action=restart # The unit may still be waiting with the arguments of an earlier verb.
	if [ "$before" = "$(cat "$1/$2")" ] || grep -q "/$2\$" /proc/self/cgroup; then action=start; fi
	systemctl "$action" --no-block -- "$2"
}

disarm() {
	[ -e "$1/$2" ] || return 0
	rm -f "$1/multi-user.target.wants/$2" "$1/$2"
	sync -f "$1"
	systemctl daemon-reload
}
