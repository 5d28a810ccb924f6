#!/bin/bash
# stages.sh STEP...: runs make targets, goes on after a failure, and ends with a list of all failures.
#
# The steps run one after another. A step is a list of targets, or several lists separated by "|" that run side by side:
# 'a b | c' runs a and then b, beside c. A target can call this script again; only the outermost call prints the list.
# The step '& a b' runs in the background, and gets only the CPU time that is left over. The step 'wait' waits for it, as does the end.
set -u
cd "$(dirname "$0")/.." || exit
tmp=$(mktemp -d) || exit
trap 'rm -rf "$tmp"' EXIT
if [ -z "${HA_TEST_RESULTS:-}" ]; then
	CGO_ENABLED=0 go build -trimpath -o "$tmp/testlog" ./tests/internal/testlog || exit
	export HA_TEST_RESULTS=$tmp GOTEST="$tmp/testlog run $tmp"
fi

stage() {
	local began=$SECONDS result=passed
	if ! "${MAKE:-make}" -s "$1"; then
		result=FAILED
		echo "make $1" >>"$HA_TEST_RESULTS/failed-stages"
		: >"$tmp/failed"
	fi
	echo "== make $1 $result after $((SECONDS - began)) s"
}

# lane holds back the output of each target until it ends, so that lanes do not mix their lines.
lane() {
	local target
	for target in $1; do
		stage "$target" >"$tmp/$target.log" 2>&1 </dev/null
		flock "$tmp" cat "$tmp/$target.log"
	done
}

# start_idle needs a session of its own, because Linux shares the CPUs among sessions before it looks at a process's priority.
start_idle() {
	# shellcheck disable=SC2016
	setsid sh -c '{ echo 19 >/proc/self/autogroup; } 2>/dev/null; exec chrt --idle 0 "$@"' sh tests/stages.sh "$1" >"$tmp/idle.log" 2>&1 </dev/null &
	idle=$!
}

await_idle() {
	[ -n "$idle" ] || return 0
	local began=$SECONDS
	wait "$idle" || : >"$tmp/failed"
	idle=
	cat "$tmp/idle.log"
	echo "== waited $((SECONDS - began)) s for the background"
}

stop_lanes() {
	local group
	for group in $(jobs -p); do kill -- "-$group" 2>/dev/null; done
	exit 130
}
trap stop_lanes HUP INT TERM

idle=
for step; do
	case $step in
	'&'*) await_idle; start_idle "${step#&}"; continue ;;
	wait) await_idle; continue ;;
	esac
	IFS='|' read -ra lanes <<<"$step"
	if [ ${#lanes[@]} = 1 ]; then
		for target in $step; do stage "$target"; done
		continue
	fi
	set -m # Each lane gets a process group, for stop_lanes.
	running=()
	for targets in "${lanes[@]}"; do
		lane "$targets" &
		running+=($!)
	done
	set +m
	wait "${running[@]}"
done
await_idle

if [ -e "$tmp/failed-stages" ]; then
	echo "== All failures:"
	"$tmp/testlog" failures "$tmp"
	sed 's/^/FAIL /' "$tmp/failed-stages"
fi
[ ! -e "$tmp/failed" ]
