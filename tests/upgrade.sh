#!/bin/sh
# upgrade.sh COMMIT: builds that release and runs the tests that mix it with this tree in one cluster.
# "upgrade.sh COMMIT compile" only fills the build cache.
set -eu
cd "$(dirname "$0")/.."
tmp=$(mktemp -d)
trap 'rm -rf "$tmp"' EXIT
trap 'exit 130' HUP INT TERM
chmod 755 "$tmp" # Nodes run some programs as the user hacluster.
unset MAKEFLAGS  # The caller's VERSION must not apply to a release.

# This release has no encryption, snapshots, per-group failover or undecided blocks. The tests for a peer that lacks
# one of these use it instead of COMMIT.
early=0e8be240d667c873b9bdf2767212cbf7bfd45b3b

tests/released.sh "$early" "$tmp/early-src"
make -s -C "$tmp/early-src" install DESTDIR="$tmp/early"
tests/released.sh "$1" "$tmp/src"
make -s -C "$tmp/src" install packages DESTDIR="$tmp/root" FORMATS=deb PACKAGES="$tmp/packages"
[ "${2:-}" != compile ] || exit 0

export HB_RELEASE="$tmp/root" HB_EARLY_RELEASE="$tmp/early" HB_RELEASE_PACKAGES="$tmp/packages" INSTALL_SYSTEMD=1 HA_EMERGENCY=log
${GOTEST:-go test} -timeout 15m -v -run '^TestRelease' ./tests/interop ./tests/install ./tests/drbd/e2e
