#!/bin/sh
# Runs the race detector on the packages that have goroutines, and on each daemon in one end-to-end test.
# "race.sh compile" only fills the build cache.
set -eu
cd "$(dirname "$0")/.."
export CGO_ENABLED=1 HA_EMERGENCY=log
gotest=${GOTEST:-go test}
tmp=$(mktemp -d)
trap 'rm -rf "$tmp"' EXIT
trap 'exit 130' HUP INT TERM
chmod 755 "$tmp" # Nodes run some programs as the user hacluster.

go build -race -o "$tmp" ./heartbeatd ./drbdd
mode=${1:-}
# The simulation of edits is slow, and has no goroutines.
# shellcheck disable=SC2046
set -- $(go list ./heartbeatd/daemon/... | grep -v /editsim) ./drbdd/daemon/... ./drbdd/peer/... ./drbdd/blockdev/... ./heartbeatd/network/media/... \
	./heartbeatd/node/ctl ./heartbeatd/node/rt ./heartbeatd/node/state ./heartbeatd/fencing/watchdog ./heartbeatd/fencing/fencer \
	./drbdd/snapshot/snapshots ./drbdd/snapshot/snapstore ./internal/writer
if [ "$mode" = compile ]; then
	go list -race -export -test "$@" >/dev/null
	exit
fi
status=0
$gotest -race -p 3 -timeout 15m "$@" || status=1

# A daemon goes on after a race, and no test reads its standard error. So each process writes its reports to a file.
mkdir -m 1777 "$tmp/reports"
CGO_ENABLED=0 GORACE="log_path=$tmp/reports/race atexit_sleep_ms=0" HA_TEST_PROGRAMS=$tmp \
	$gotest -timeout 10m -v -run '^(TestTruePicture|TestArticle)$' ./tests/e2e ./tests/drbd/e2e || status=1
for report in "$tmp"/reports/*; do
	[ -e "$report" ] || continue
	cat "$report"
	status=1
done
exit "$status"
