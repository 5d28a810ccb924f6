#!/bin/bash
# tiers.sh runs the two tiers of tests, and keeps their results outside the checkout. tests/stages.sh explains a STEP.
#
#   tiers.sh gate STEP...              runs every stage in this checkout
#   tiers.sh system PREPARE STEP...    runs the stages that have not passed for HEAD's tree, or those in ONLY, in a clone
#   tiers.sh status STEP...            prints the last result of each stage
#
# A line of the file "history" is STAGE RESULT SECONDS COMMIT TREE TIME. TREE/STAGE-TIME.log has the output of that run,
# and last/STAGE has the results of the single tests, for "make skips".
set -eu
cd "$(dirname "$0")/.."
records=${HA_TEST_RECORDS:?run this script through make}
history=$records/history
tree=$(git rev-parse --short=12 'HEAD^{tree}')-debian${DEBIAN:-13} commit=$(git rev-parse --short=8 HEAD)
mkdir -p "$records/last"
: >>"$history"

# record COMMIT TREE STAGE RESULT SECONDS [DIR]
record() {
	local time
	time=$(date -u +%FT%TZ)
	if [ $# = 6 ]; then
		install -D -m 644 "$6/log" "$records/$2/$3-$time.log"
		rm -rf "$records/last/$3"
		cp -r "$6" "$records/last/$3"
	fi
	echo "$3 $4 $5 $1 $2 $time" >>"$history"
}

# last_result STAGE [TREE]
last_result() {
	awk -v stage="$1" -v tree="${2:-}" '$1 == stage && (tree == "" || $5 == tree) { result = $2 } END { print result }' "$history"
}

stages_of() { tr '|,' '  ' <<<"$*" | xargs; }
among() { [[ " $2 " == *" $1 "* ]]; }

# run passes an interruption on to the stages. ONLY has another meaning for some of them.
run() {
	env -u ONLY -u MAKEFLAGS HA_TEST_RECORDER="tests/tiers.sh record $commit $tree" tests/stages.sh "$@" &
	trap 'kill $! 2>/dev/null; wait; exit 130' HUP INT TERM
	wait $!
}

gate() {
	local result=passed
	[ -z "$(git status --porcelain)" ] || tree=edited commit+=+
	run "$@" || result=FAILED
	record "$commit" "$tree" gate $result $SECONDS
	echo "== The gate $result after $SECONDS s"
	[ $result = passed ]
}

# plan sets the array "steps". A stage that failed last comes first and runs alone, except skips, which needs the others.
plan() {
	local step stage
	steps=('')
	for step; do
		steps+=('')
		for stage in ${step//|/ | }; do
			if [ "$stage" = '|' ]; then
				steps[-1]+=' |'
			elif [ -n "$only" ] && ! among "$stage" "$only"; then
				continue
			elif [ -z "$only" ] && [ "$(last_result "$stage" "$tree")" = passed ] && [ "$stage" != skips ]; then
				echo "== make $stage has already passed for this tree"
			elif [ "$(last_result "$stage")" = FAILED ] && [ "$stage" != skips ]; then
				steps[0]+=" $stage"
			else
				steps[-1]+=" $stage"
			fi
		done
	done
}

system() {
	local all only stage steps
	all=$(stages_of "${@:2}") only=$(stages_of "${ONLY:-}")
	for stage in $only; do
		among "$stage" "$all" || { echo "ONLY: $stage is not a stage; choose from: $all" >&2 && exit 2; }
	done
	for stage in "$records"/last/*; do among "${stage##*/}" "$all" || rm -rf "$stage"; done
	[ -z "$(git status --porcelain)" ] || echo "== Testing $commit, without the changes that are not committed"
	plan "${@:2}"
	clone=$(mktemp -d)
	trap 'rm -rf --one-file-system "$clone"' EXIT
	chmod 755 "$clone"
	git clone -q -c advice.detachedHead=false . "$clone"
	cd "$clone"
	run "$1"
	HA_TEST_PACKAGES=$clone/bin/packages run "${steps[@]}"
}

status() {
	awk -v stages="gate $(stages_of "$@")" -v tree="$tree" '
		result[$1] == "FAILED" { failures[$1]++; failed[$1] = commit[$1] }
		{ result[$1] = $2; seconds[$1] = $3; commit[$1] = $4; mark[$1] = $5 == tree ? "" : "*" }
		END {
			format = "%-20s %-8s %-10s %7s  %s\n"
			printf format, "stage", "result", "commit", "seconds", "earlier failures"
			for (i = 1; i <= split(stages, list); i++) {
				s = list[i]
				printf format, s, result[s] ? result[s] : "not run", commit[s] mark[s], seconds[s], failures[s] ? failures[s] ", last at " failed[s] : ""
			}
		}' "$history"
	echo "* differs from HEAD, + had uncommitted changes. The logs are in $records."
}

case ${1:-} in
gate | system | status | record) "$@" ;;
*) sed -n '2,6s/^# \?//p' tests/tiers.sh >&2; exit 2 ;;
esac
