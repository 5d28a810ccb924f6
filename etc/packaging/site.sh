#!/bin/sh
# site.sh DIR VERSION: the manual as static pages with a search. "make site" calls it.
set -eu
out=$(realpath -m "$1")
fail() {
	echo "make site: $*" >&2
	exit 1
}
command -v sphinx-build >/dev/null || fail "sphinx-build is missing; on Debian, install python3-sphinx, python3-myst-parser and python3-sphinx-rtd-theme"
[ ! -e "$out" ] || [ -e "$out/searchindex.js" ] || fail "$out exists, and is not an earlier site; name another directory with SITE"

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
trap 'exit 1' HUP INT TERM
mkdir "$work/source"
cp -R README.md docs "$work/source"
VERSION=$2 sphinx-build -q -W --keep-going -c "$work/source/docs/site" -d "$work/cache" "$work/source" "$work/site"
rm -rf "$out" "$work/site/.buildinfo"
mkdir -p "${out%/*}"
mv "$work/site" "$out"
echo "Open $out/index.html."
