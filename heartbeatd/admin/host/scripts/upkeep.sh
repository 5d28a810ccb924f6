#!/bin/sh
# shellcheck disable=SC2154 # common.sh sets the directories.

rebooting() { [ ! -e "$rundir/rebooting" ] || echo yes; }

# reboot_soon: the delay lets the caller get its answer. heartbeat stops at once, so that neither the status nor another
# verb counts on this node meanwhile.
reboot_soon() {
	[ ! -e "$rundir/rebooting" ] || return 0
	if [ -d /run/systemd/system ]; then
		systemd-run -q --on-active=4 --timer-property=AccuracySec=100ms systemctl reboot
	else
		setsid sh -c 'sleep 4; reboot' >/dev/null 2>&1 &
	fi
	touch "$rundir/rebooting"
	timeout 2 systemctl stop heartbeat || :
}

# replaced UNIT...
replaced() {
	for unit; do
		case $(readlink "/proc/$(systemctl show -p MainPID --value "$unit" 2>/dev/null)/exe") in
		*' (deleted)') echo "$unit" ;;
		esac
	done
}

# restart_daemons UNIT...: hb_mon also knows the daemons that systemd has not started.
restart_daemons() {
	for unit; do
		systemctl daemon-reload
		systemctl restart "$unit"
	done
	case $(hb_mon -j 2>/dev/null) in
	*'"pending_restarts":'*) fail "$(hb_mon -1 2>/dev/null | grep -A3 '^Restart pending' || echo 'a daemon still runs the old version; "hb check" on that node shows which')" ;;
	esac
}

backup() { heartbeatd hb --ask backup "$1" "$2"; }
