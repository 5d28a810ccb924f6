#!/bin/sh
# guard.sh: start drbdd for units that cannot stop without it (drbdd-guard.service).
#
# The users of drbdd's devices are ordered after drbdd.service, so systemd starts drbdd only when
# their stops have finished. But those stops wait for I/O, and the I/O waits for drbdd.
# This script breaks the deadlock. It ends when drbdd is back or has no users.

has_job() {
	types=$1
	shift
	systemctl list-jobs --no-legend "$@" | grep -Eqw "$types"
}

start_now() {
	echo "starting drbdd, because other units cannot stop without it"
	systemctl --job-mode=ignore-dependencies start drbdd.service
}

set -- drbd.service heartbeat.service pacemaker.service
while sleep 1; do
	state=$(systemctl show -p SubState --value drbdd.service)
	case $state in
	running) exit 0 ;;
	dead* | failed* | auto-restart*) ;;
	*) continue ;;
	esac
	if has_job 'start|restart' drbdd.service; then
		! has_job 'stop|restart' || start_now
	elif [ "$state" = auto-restart ]; then
		continue
	elif timeout 5 drbdsetup status >/dev/null 2>&1; then
		exit 0 # A daemon runs outside the unit, as after drbdd --reexec.
	elif has_job 'stop|restart' "$@"; then
		# drbdd was meant to be stopped. The new stop job waits until its users have stopped.
		start_now && exec systemctl --no-block stop drbdd.service
	elif ! systemctl is-active "$@" | grep -Eqvx 'inactive|failed|unknown'; then
		exit 0
	fi
done
