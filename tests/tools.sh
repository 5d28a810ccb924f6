#!/bin/sh
# tools.sh PACKAGE=PROGRAM...: installs each package on the host if that program or file is missing.
# It is only for plain tools. Servers and rival packages belong in tests/packages.txt.
set -eu
missing=
for tool; do
	[ -e "${tool#*=}" ] || command -v "${tool#*=}" >/dev/null || missing="$missing ${tool%%=*}"
done
[ -n "$missing" ] || exit 0
if [ "$(id -u)" != 0 ] || ! command -v apt-get >/dev/null; then
	echo "Install these packages, and run the command again:$missing" >&2
	exit 1
fi
echo "Installing on the host:$missing"
# An unreachable source may not matter. needrestart must not restart the host's services.
export DEBIAN_FRONTEND=noninteractive NEEDRESTART_SUSPEND=1
# shellcheck disable=SC2086
output=$({ apt-get update -q || :; apt-get install -y -q --no-install-recommends --no-remove -o DPkg::Lock::Timeout=300 $missing; } 2>&1) || {
	echo "$output" | tail -n 8 >&2
	echo "Could not install:$missing. Fix the error of apt-get above, and run the command again." >&2
	exit 1
}
