#!/bin/sh
# Runs two commands side by side: tests/beside.sh [-n] BEHIND FRONT
# What BEHIND says is printed when FRONT has ended. With -n it gets only the processor time that is left over.
set -u
nice=0
[ "$1" != -n ] || { nice=19 && shift; }
out=$(mktemp) || exit 1
# A kernel with autogroups shares the processors evenly between sessions, however nice their processes are.
setsid nice -n "$nice" sh -c "{ echo $nice >/proc/self/autogroup; } 2>/dev/null; $1" >"$out" 2>&1 &
pid=$!
trap 'kill -- "-$pid" 2>/dev/null || kill "$pid" 2>/dev/null; rm -f "$out"' EXIT
trap 'exit 1' INT TERM
sh -c "$2" || exit 1
wait "$pid"
code=$?
cat "$out"
exit "$code"
