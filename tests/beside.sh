#!/bin/sh
# Runs a command that computes beside one that mostly waits: tests/beside.sh COMPUTES WAITS
# What computes gets the processor time that is left over, and is printed when the other has ended.
set -u
out=$(mktemp) || exit 1
# A kernel with autogroups shares the processors evenly between sessions, however nice their processes are.
setsid nice -n 19 sh -c "{ echo 19 >/proc/self/autogroup; } 2>/dev/null; $1" >"$out" 2>&1 &
pid=$!
trap 'kill -- "-$pid" 2>/dev/null || kill "$pid" 2>/dev/null; rm -f "$out"' EXIT
trap 'exit 1' INT TERM
sh -c "$2" || exit 1
wait "$pid"
code=$?
cat "$out"
exit "$code"
