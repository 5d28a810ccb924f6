#!/bin/sh
# lint.sh: what has changed since the commit in .golangci.yml passes the linters, tests too. Older lines are left as they are.
set -eu
cd "$(dirname "$0")/.."
since=$(sed -n 's/^ *new-from-rev: //p' .golangci.yml)
version=2.16.0

[ -z "${CI:-}" ] || tests/tools.sh shellcheck=shellcheck
go mod tidy -diff

if ! git cat-file -e "$since^{commit}" 2>/dev/null; then
	echo "lint: this clone does not have the base commit $since; run: git fetch --unshallow" >&2
	exit 1
fi

# Without rename detection, the linters would take the lines of a moved file for new ones.
export GIT_CONFIG_COUNT=2 GIT_CONFIG_KEY_0=diff.renameLimit GIT_CONFIG_VALUE_0=0 GIT_CONFIG_KEY_1=diff.renames GIT_CONFIG_VALUE_1=true

# The linter refuses a module for a newer Go than the one that has built it, so a packaged copy may not do.
dir=${XDG_CACHE_HOME:-$HOME/.cache}/classicha-lint-$version-$(go env GOVERSION)
lint=$dir/golangci-lint
[ -x "$lint" ] || GOBIN="$dir" go install "github.com/golangci/golangci-lint/v2/cmd/golangci-lint@v$version"

# A cached finding keeps the path of the clone in which it was made, and would not count as new code in another clone.
failed_in=${XDG_CACHE_HOME:-$HOME/.cache}/classicha-lint-failed
[ ! -e "$failed_in" ] || [ "$(cat "$failed_in")" = "$PWD" ] || "$lint" cache clean
mkdir -p "${failed_in%/*}"
echo "$PWD" >"$failed_in"
"$lint" run ./...
rm "$failed_in"

git diff --name-only --diff-filter=A "$since" | while read -r file; do
	if head -n 1 "$file" | grep -q '^#!.*sh$'; then echo "$file"; fi
done | if [ -n "${CI:-}" ] || command -v shellcheck >/dev/null; then xargs -r shellcheck; else echo "lint: without shellcheck, these are not looked at:"; cat; fi
