#!/bin/sh
# version-check.sh VERSION COMMIT: fails unless VERSION is above the version of the released COMMIT.
# Package managers and operators cannot distinguish two releases that have the same version.
set -eu
version=$1 commit=$2

fail() {
	echo "version-check: $*" >&2
	exit 1
}

git cat-file -e "$commit^{commit}" 2>/dev/null || fail "this clone does not have the released commit $commit; run: git fetch --unshallow"
released=$(git show "$commit:internal/release/release.go" | sed -n 's/^var Version = "\([0-9].*\)"$/\1/p')

for v in "$version" "$released"; do
	echo "$v" | grep -Eqx '[0-9]+\.[0-9]+\.[0-9]+' || fail "cannot compare \"$version\" with the released \"$released\": both must be MAJOR.MINOR.PATCH"
done
printf '%s\n' "$released" "$version" | sort -C -u -t. -k1,1n -k2,2n -k3,3n ||
	fail "version $version is not above the released $released; raise it in internal/release/release.go"
echo "version $version is above the released $released"
