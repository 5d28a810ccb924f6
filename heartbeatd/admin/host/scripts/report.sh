#!/bin/sh
# shellcheck disable=SC2154 # common.sh sets the directories.
# The first argument of each request is the boundary between its parts.

part() { printf '\n%s %s\n' "$boundary" "$1"; }

# run PART COMMAND...: bounds the time and the size. A line that the limit has cut is dropped, because the rest of a
# secret would not be recognised.
run() {
	part "$1"
	shift
	{
		echo
		timeout -k 1 12 "$@" 2>&1 || echo "[exit code $?]"
	} | tail -c 8000000 | sed 1d
}

# files CLASS PATH...
files() {
	class=$1
	shift
	for f; do
		if [ -f "$f" ]; then run "$class $f" tail -n 50000 -- "$f"; fi
	done
}

# configuration BOUNDARY STATE-DIRECTORY ETC
configuration() {
	boundary=$1
	files private "$hadir"/authkeys* "$hadir"/*.token "$hadir"/*.secret* "$3"/drbd.d/*.secret* "$hadir"/*.cf?* "$hadir"/haresources?*
	find "$2/changes" -type f 2>/dev/null | grep -E '/(authkeys|ha|drbd|fence)[^/]*$|/drbd[^/]*/' | while IFS= read -r saved; do
		part "private $saved"
		cat "$saved"
	done
	files config "$hadir/ha.cf" "$hadir/haresources" "$hadir/haext.cf" "$3"/drbd*.conf "$3/drbdd.cf" "$3"/drbd.d/*.conf "$3"/drbd.d/*.res
	run 'config drbd-configured.conf' drbdadm dump
	run 'config drbd-running.conf' drbdsetup show all
}

# logs BOUNDARY DAYS PRIVATE-FILES PATTERNS LOGS: each list has one entry in a line. The logs of the services are left
# out, because they may contain their users' data.
logs() {
	boundary=$1
	printf '%s\n' "$3" | while IFS= read -r name; do files private "$name"; done
	printf '%s\n' "$4" | while IFS= read -r pattern; do
		IFS=
		# shellcheck disable=SC2086 # The shell expands the pattern.
		files config $pattern
	done
	printf '%s\n' "$5" | while IFS= read -r name; do files text "$name.1" "$name"; done
	set -- "--since=$2d" journalctl --no-pager -n 50000 -o short-iso-precise "--since=-$2d"
	since=$1
	shift
	run 'text journal.txt' "$@" -u 'heartbeat*' -u 'drbd*'
	run 'text kernel.txt' "$@" _TRANSPORT=kernel
	run 'text timeline.txt' hb_timeline "$since"
}

state() {
	boundary=$1
	run 'text status.txt' hb status -v
	run 'text hb_mon.txt' hb_mon -1 -c
	run 'text hb_mon.json' hb_mon -j
	run 'text drbd-status.txt' drbdsetup status --verbose --statistics
	run 'text system.txt' sh -xc 'heartbeatd --version; drbdd --version; date; uptime; uname -a; cat /etc/os-release; free -m; df -h / /var /run'
	run 'text network.txt' sh -xc 'ip -s address; ip route; ip -6 route'
	run 'text disks.txt' sh -xc 'cat /proc/mounts; lsblk'
	run 'text units.txt' systemctl list-units --all --no-pager --type=service,mount
	run 'text check.txt' hb_check
}
