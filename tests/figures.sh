#!/bin/sh
# figures.sh PATTERN: runs the command of each published figure whose name matches, and lets it rewrite its rows.
set -eu
export FIGURES_FILE="$PWD/docs/internals/figures.tsv" FIGURES_COMMIT FIGURES_HOST FIGURES_COMMAND
git diff --quiet HEAD -- . ':!docs' ':!README.md' || {
	echo "make figures: a figure names the commit that it measures; commit or discard your changes of the code" >&2
	exit 1
}
FIGURES_COMMIT=$(git rev-parse --short=8 HEAD)
FIGURES_HOST="$(nproc) CPUs, $(sed -n '/^model name/{s/.*: //p;q}' /proc/cpuinfo), Linux $(uname -r | cut -d . -f 1,2)"
# stale prints a column of the selected rows that are from another commit, so an interrupted run continues.
stale() { awk -F '\t' -v only="$1" -v commit="$FIGURES_COMMIT" -v column="$2" 'NR > 1 && $1 ~ only && $7 != commit && !seen[$column]++ { print $column }' "$FIGURES_FILE"; }

cut -f 1 "$FIGURES_FILE" | grep -Eq -- "${1:-^$}" || {
	echo "make figures: ONLY must match names in docs/internals/figures.tsv, as in ONLY=^outage/fw/" >&2
	exit 1
}
stale "$1" 9 | grep -v '^by hand: ' | while read -r FIGURES_COMMAND; do
	echo "== $FIGURES_COMMAND"
	env -u MAKEFLAGS -u ONLY sh -c "$FIGURES_COMMAND" </dev/null
done
make -s docs
missing=$(stale "$1" 1)
[ -z "$missing" ] || {
	printf 'No benchmark has written these figures; measure them as their rows say, edit the rows, and run make docs:\n%s\n' "$missing" >&2
	exit 1
}
