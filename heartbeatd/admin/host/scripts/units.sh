#!/bin/sh
# shellcheck disable=SC2154 # common.sh sets the note.

persistent=/etc/systemd/system runtime=/run/systemd/system dry_run=''

# set_boot enable|disable UNIT...: without SYSTEMD_OFFLINE, a unit that also has an init script costs three reloads of systemd.
set_boot() {
	action=$1
	shift
	said=$(SYSTEMD_OFFLINE=1 systemctl -q "$action" -- "$@" 2>&1) || fail "$said"
	reread
}

enable() {
	[ "$(systemctl is-enabled -- "$@" 2>/dev/null | grep -cx enabled)" = $# ] || set_boot enable "$@"
	sync -f /etc
}

disable() {
	set_boot disable "$@"
	sync -f /etc
}

start() { systemctl start -- "$@"; }
stop() { systemctl stop -- "$@"; }
begin_start() { systemctl start --no-block -- "$@"; }
begin_stop() { systemctl stop --no-block -- "$@"; }
reread() { [ ! -d "$runtime" ] || systemctl daemon-reload; }
try_restart() { systemctl try-restart -- "$@"; }

# start_and_watch: systemd reports a simple service as active before its program has even been found.
start_and_watch() {
	for unit; do
		systemctl reset-failed -- "$unit" 2>/dev/null || :
		systemctl start -- "$unit" || fail "$unit does not start; see journalctl -u $unit"
	done
	sleep 2
	for unit; do
		systemctl -q is-active -- "$unit" ||
			[ "$(systemctl show -p ActiveState -p ConditionResult -p Type -- "$unit" | sort | tr '\n' ' ')" = "ActiveState=inactive ConditionResult=yes Type=oneshot " ] ||
			fail "$unit does not start; see journalctl -u $unit"
		for part in $(systemctl show -p ConsistsOf --value -- "$unit"); do
			! systemctl -q is-failed -- "$part" || fail "$part does not start; see journalctl -u $part"
		done
	done
}

# run_script PATH ARGUMENT... ACTION: the output goes to a file, because a daemon that the script starts would keep a pipe open.
run_script() {
	output=$(mktemp)
	trap 'rm -f "$output"' EXIT
	"$@" >"$output" 2>&1 || fail "${1##*/} has failed with exit code $?: $(cat "$output")"
}

# end_unit DIRECTORY UNIT
end_unit() {
	[ -e "$1/$2" ] || return 0
	systemctl -q disable -- "$2"
	systemctl stop -- "$2"
}

# prepare_service RESOURCE
prepare_service() { PATH=$PATH:/usr/libexec/heartbeat:/usr/local/libexec/heartbeat heartbeatd hb_service prepare "$1"; }

# acts reports a change, and succeeds unless it is only to be reported.
acts() {
	echo changed
	changed=yes
	[ -z "$dry_run" ]
}

remove_guard() { [ ! -e "$1" ] || ! acts || rm "$1"; }

# write_guard FILE MOUNT-POINT...: it is a condition, not an assertion, so that a package upgrade on the standby does not fail.
write_guard() {
	file=$1
	shift
	if [ $# = 0 ]; then
		[ -e "$file" ] || return 0
		sed -n 's/%%/%/g; s/^ConditionPathIsMountPoint=//p' "$file" | while read -r point; do
			if [ -e "$point/$note" ] || mountpoint -q "$point"; then exit 1; fi
		done || return 0
		remove_guard "$file"
		return
	fi
	text="# Written by hb_init. The data of this service is on the mirror. Without the
# mount, the service would run on a stale copy or on an empty directory.
[Unit]
$(printf 'ConditionPathIsMountPoint=%s\n' "$@" | sed 's/%/%%/g')"
	[ "$text" != "$(cat "$file" 2>/dev/null)" ] && acts || return 0
	mkdir -p "${file%/*}"
	printf '%s\n' "$text" >"$file.new"
	sync -d "$file.new"
	mv "$file.new" "$file"
}

# guard DROP-IN UNTIL-REBOOT UNIT TEMPLATES MOUNT-POINT...: it asks systemd whether a reload is due, because an earlier
# run may have been killed just before its reload.
guard() {
	drop_in=$1 until_reboot=$2 unit=$3 templates=$4 changed=''
	shift 4
	[ -d "$runtime" ] && [ "$(systemctl show -p LoadState --value -- "$unit")" != not-found ] || return 0
	for name in $templates "$(systemctl show -p Id --value -- "$unit")"; do
		if [ "$until_reboot" = true ]; then
			write_guard "$runtime/$name.d/paused-$drop_in" "$@"
		else
			write_guard "$persistent/$name.d/$drop_in" "$@"
			remove_guard "$runtime/$name.d/paused-$drop_in"
		fi
	done
	[ -z "$dry_run" ] || return 0
	[ -n "$changed" ] || [ "$(systemctl show -p NeedDaemonReload --value -- "$unit")" != no ] || return 0
	sync -f "$persistent"
	systemctl daemon-reload
}

preview() {
	dry_run=yes
	each "$@"
}
