#!/bin/sh
# upgrade.sh COMMIT: builds that release and runs the tests that mix it with this tree in one cluster.
set -eu
cd "$(dirname "$0")/.."
tmp=$(mktemp -d)
trap 'rm -rf "$tmp"' EXIT
trap 'exit 130' HUP INT TERM
chmod 755 "$tmp" # Nodes run some programs as the user hacluster.

tests/released.sh "$1" "$tmp/src"
make -s -C "$tmp/src" install DESTDIR="$tmp/root"
HB_RELEASE=$tmp/root HA_EMERGENCY=log ${GOTEST:-go test} -timeout 15m -v -run '^TestRelease' ./tests/interop ./tests/drbd/e2e
