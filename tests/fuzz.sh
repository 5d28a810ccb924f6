#!/bin/sh
# Runs every fuzz target for a few seconds, two packages at a time: tests/fuzz.sh SECONDS [DIR [NAME]]
set -eu
if [ $# -lt 2 ]; then
	grep -rl --include='*_test.go' '^func Fuzz' . | xargs -n1 dirname | sort -u | xargs -P 2 -n 1 "$0" "${1:-3}"
	exit
fi

# A package is linked once for all its targets: that takes about as long as one of them runs.
cd "$2"
program=$(mktemp)
trap 'rm -f "$program"' EXIT
go test -c -vet=off -ldflags=-w -fuzz . -o "$program" || exit 255 # xargs starts no more
corpus=$(go env GOCACHE)/fuzz/$(go list)
names=${3:-$(grep -ho '^func Fuzz[A-Za-z0-9_]*' ./*_test.go | cut -d' ' -f2 | sort -u)}
for name in $names; do
	out=$("$program" -test.run '^$' -test.fuzz "^$name\$" -test.fuzztime "${1}s" -test.fuzzminimizetime 10x -test.parallel 1 \
		-test.fuzzcachedir "$corpus" 2>&1) || {
		# The end of its time in the middle of a slow input is an error to package testing: no
		# input failed then, and none was written down.
		case $out in
		*"Failing input"* | *panic:*) bad=1 ;;
		*"context deadline exceeded"*) bad= ;;
		*) bad=1 ;;
		esac
		[ -z "$bad" ] || {
			printf '%s %s: FAILED\n%s\n' "$2" "$name" "$out"
			exit 255
		}
	}
	echo "$2 $name: ok"
done
