#!/bin/sh
# Operates the machines of a recipe or playground. The test copies this file next to its socket.
set -eu
request() { curl -sS --fail-with-body --noproxy '*' --unix-socket "${0%/*}/socket" "$@"; }
event() { request --data-urlencode "text=$*" http://machines/event; }

# find_machine sets pid, which is 0 without power, and cgroup.
find_machine() {
	answer=$(request "http://machines/$1")
	pid=${answer%% *} cgroup=${answer#* }
}

case ${1:-} in
serv-a | serv-b | client | witness)
	find_machine "$1"
	[ "$pid" != 0 ] || { echo "$1 has no power" >&2 && exit 255; }
	shift
	[ $# != 0 ] || set -- bash -l
	{ echo $$ >"$cgroup/init.scope/cgroup.procs"; } 2>/dev/null || : # It does not exist early in the boot.
	exec env -i PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin HOME=/root USER=root LOGNAME=root LANG=C.UTF-8 \
		TERM="${TERM:-dumb}" HA_EMERGENCY=log nsenter -t "$pid" -m -u -i -n -p -C -r -w -- env -C /root "$@"
	;;
event)
	shift
	event "$@"
	;;
console)
	[ $# -gt 2 ] || exec cat "${0%/*}/${2:?name a machine}/console"
	machine=$2
	shift 2
	request --data-urlencode "text=$*" "http://machines/$machine/console"
	;;
fill)
	# shellcheck disable=SC2016
	"$0" "$2" sh -ec '[ "$(stat -c %Hd "$1")" = 7 ] || { echo "$1 is not on a disk of this machine; use /var or a mounted mirror" >&2; exit 1; }
		for size in 16M 256K 4K; do
			while fallocate -o "$(stat -c %s "$1/filler" 2>/dev/null || echo 0)" -l $size "$1/filler" 2>/dev/null; do :; done
		done
		df -h "$1"; echo "Remove $1/filler to free the space."' sh "$3"
	;;
chassis) # ipmi_sim calls this as: chassis NODE get power, or chassis NODE set power 0
	case "$3 $4 ${5:-}" in
	"get power "*) find_machine "$2" && echo "power:$((pid != 0))" ;;
	"set power 0") event "$2 is fenced" ;;
	"set power 1") event "$2 is powered on" ;;
	"set reset 1") event "$2 is fenced and $2 is powered on" ;;
	*) exit 1 ;;
	esac
	;;
*)
	echo "usage: $0 serv-a|serv-b|client|witness [COMMAND...] | event TEXT | fill NODE DIRECTORY | console NODE [LINE]" >&2
	exit 2
	;;
esac
