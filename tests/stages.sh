#!/bin/bash
# stages.sh STEP...: runs make targets, goes on after a failure, and ends with a list of all failures.
#
# The steps run one after another. A step is a list of targets, or several lists separated by "|" that run side by side:
# 'a b | c' runs a and then b, beside c. A target can call this script again; only the outermost call prints the list.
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

stop_lanes() {
	local group
	for group in $(jobs -p); do kill -- "-$group" 2>/dev/null; done
	exit 130
}
trap stop_lanes HUP INT TERM

for step; do
	IFS='|' read -ra lanes <<<"$step"
	if [ ${#lanes[@]} = 1 ]; then
		for target in $step; do stage "$target"; done
		continue
	fi
	set -m # Each lane gets a process group, for stop_lanes.
	for targets in "${lanes[@]}"; do lane "$targets" & done
	set +m
	wait
done

if [ -e "$tmp/failed-stages" ]; then
	echo "== All failures:"
	"$tmp/testlog" failures "$tmp"
	sed 's/^/FAIL /' "$tmp/failed-stages"
fi
[ ! -e "$tmp/failed" ]
