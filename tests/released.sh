#!/bin/sh
# released.sh COMMIT DIR: unpacks the sources of a release into DIR.
set -eu
cd "$(dirname "$0")/.."
if ! git cat-file -e "$1^{commit}" 2>/dev/null; then
	echo "this clone does not have the released commit $1; run: git fetch --unshallow" >&2
	exit 1
fi
mkdir -p "$2"
git archive "$1" | tar -C "$2" -xf -
