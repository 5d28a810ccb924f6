#!/bin/bash
# debian.sh [SET|PACKAGE...] -- COMMAND...: runs COMMAND in the test system, which has those packages.
#
# The test system is a Debian installation in a cache directory, so that servers and rival packages are never installed
# on the host. COMMAND has it as its root, and shares the checkout, Go, /tmp, the devices, the PIDs and the network
# with the host. tests/packages.txt defines the sets, and docs/internals/testing.md lists the settings.
set -euo pipefail
repo=$(cd "$(dirname "$0")/.." && pwd -P)
release=${DEBIAN:-13}
cache=$(realpath -m "${HA_TEST_CACHE:-/var/cache/classicha}")
root=$cache/debian-$release
system_path=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
PATH=$PATH:$system_path

fail() {
	echo "tests/debian.sh: $*" >&2
	exit 1
}

# quietly runs a command, and prints the end of its output only if it fails.
quietly() {
	local output
	output=$("$@" 2>&1 </dev/null) && return
	tail -n 15 <<<"$output" >&2
	return 1
}

# missing ROOT NAME... prints the packages of those sets that are not installed in ROOT.
missing() {
	local installed
	# shellcheck disable=SC2016
	installed=$(chroot "$1" dpkg-query -W -f '${db:Status-Status} ${Package}\n' | sed -n 's/^installed //p')
	{ cat "$repo/tests/packages.txt" && echo ":wanted base ${*:2}"; } | awk -v release="$release" '
		!/^#/ { for (i = 2; i <= NF; i++) if (split($i, p, "/") == 1 || p[2] == release) set[$1] = set[$1] ($i in set ? set[$i] : p[1] "\n") }
		END { printf "%s", set[":wanted"] }' | sort -u | { grep -vxF "$installed" || :; }
}

# bootstrap creates the system under another name first, so that an interrupted run leaves no half of one.
bootstrap() {
	local new=$root.new mirror=${DEBIAN_MIRROR:-http://deb.debian.org/debian} keys=/usr/share/keyrings/debian-archive-keyring.gpg
	"$repo/tests/tools.sh" debootstrap=debootstrap debian-archive-keyring=$keys
	echo "Creating a Debian $release test system in $root. You can remove that directory when no test runs."
	rm -rf --one-file-system "$new"
	mkdir -p "$new/etc/dpkg/dpkg.cfg.d"
	echo force-unsafe-io >"$new/etc/dpkg/dpkg.cfg.d/tests"
	quietly unshare --mount --pid --fork --kill-child debootstrap --variant=minbase --keyring=$keys "$suite" "$new" "$mirror" ||
		fail "debootstrap failed; check the free space in $cache and the access to $mirror (DEBIAN_MIRROR selects another mirror)"
	[ -n "${DEBIAN_MIRROR:-}" ] || echo "deb $mirror-security $suite-security main" >>"$new/etc/apt/sources.list"
	printf '#!/bin/sh\nexit 101\n' | install /dev/stdin "$new/usr/sbin/policy-rc.d"
	echo 'man-db man-db/auto-update boolean false' | chroot "$new" debconf-set-selections
	mv "$new" "$root"
}

# share_network_settings lets apt and Go in the test system reach their mirrors as they do on the host.
share_network_settings() {
	local file
	for file in /etc/hosts /etc/resolv.conf /etc/ssl/certs/ca-certificates.crt; do
		[ ! -e $file ] || cmp -s $file "$root$file" || install -D -m 644 $file "$root$file"
	done
	# A host whose mirror is a snapshot accepts its expired lists.
	! command -v apt-config >/dev/null || apt-config dump Acquire::Check-Valid-Until >"$root/etc/apt/apt.conf.d/host"
}

# add_packages downloads first. The packages' scripts then run without the host's network, processes and devices.
add_packages() {
	local inside=(chroot "$root" env -u TMPDIR "PATH=$system_path" LC_ALL=C.UTF-8 DEBIAN_FRONTEND=noninteractive)
	local apt=(apt-get install --yes --quiet --no-install-recommends --no-remove -o Acquire::Retries=3 "$@")
	local isolated=(unshare --net --uts --ipc --pid --fork --kill-child --mount-proc="$root/proc" "${inside[@]}")
	echo "Installing in the test system, not on the host: $*"
	quietly "${isolated[@]}" dpkg --configure -a || : # After an interruption, apt needs this first.
	{
		quietly "${inside[@]}" apt-get update --error-on=any &&
			quietly "${inside[@]}" "${apt[@]}" --fix-broken --download-only &&
			quietly "${isolated[@]}" "${apt[@]}" --fix-broken
	} || fail "apt-get failed; fix the error above, or remove $root to start again"
	"${inside[@]}" apt-get clean
}

# refresh_lists runs once a day. Tests download packages for their machines, and a mirror drops superseded versions.
refresh_lists() {
	local stamp=$root/var/lib/apt/refreshed
	[ -z "$(find "$stamp" -mtime -1 2>/dev/null)" ] || return 0
	if quietly chroot "$root" env -u TMPDIR "PATH=$system_path" apt-get update --error-on=any; then
		touch "$stamp"
	else
		echo "tests/debian.sh: the package lists cannot be updated, so tests that download packages may fail" >&2
	fi
}

prepare() {
	local packages
	flock -n 9 || { echo "Waiting for another process that prepares $root." && flock 9; }
	[ -d "$root" ] || bootstrap
	share_network_settings
	packages=$(missing "$root" "$@")
	# shellcheck disable=SC2086
	[ -z "$packages" ] || add_packages $packages
	share_network_settings # The package ca-certificates replaces the host's certificates.
	[ -n "${HA_TEST_OFFLINE:-}" ] || refresh_lists
}

# share makes a directory of the host appear at the same place in the test system.
share() {
	mkdir -p "$1" "$root$1"
	mount --rbind "$1" "$root$1"
}

# enter runs in a new mount namespace. It uses pivot_root, because the kernel refuses user namespaces after a chroot.
enter() {
	local dir name here
	here=$(pwd -P)
	for name in GOCACHE GOMODCACHE GOFLAGS GOPROXY GOSUMDB GONOSUMDB; do
		export "$name=$(go env $name)"
	done
	local goroot
	goroot=$(go env GOROOT)
	mount --bind "$root" "$root"
	mount -t tmpfs -o mode=755 run "$root/run"
	mkdir -m 1777 "$root/run/lock"
	# Debian's Go keeps its sources outside GOROOT, and a Git worktree keeps its objects outside the checkout.
	printf '%s\n' /proc /sys /dev /tmp "${TMPDIR:-}" "${HB_LOGS:-}" "${INSTALL_CHEF:-}" "${INTEROP_KERNEL_NINE:-}" \
		"$repo" "$(git -C "$repo" rev-parse --path-format=absolute --git-common-dir 2>/dev/null)" \
		"$goroot" "$(realpath "$goroot/src/..")" "$GOCACHE" "$GOMODCACHE" | grep '^/.' | sort -u | while read -r dir; do
		[ "$dir" -ef "$root$dir" ] || share "$dir"
	done
	[ ! -d "$cache/object-stores" ] || share "$cache/object-stores"
	cd "$root"
	pivot_root . mnt
	export PATH=$goroot/bin:$system_path HOME=/root LANG=C.UTF-8 HA_EMERGENCY=log HA_TEST_SYSTEM=$root
	unset XDG_CACHE_HOME "${!LC_@}"
	umount --lazy /mnt
	cd "$here"
	exec "$@"
}

[ "${1:-}" != --enter ] || enter "${@:2}"
wanted=()
while [ $# -gt 0 ] && [ "$1" != -- ]; do
	[[ $1 =~ ^[a-z0-9][a-z0-9.+-]+$ ]] || break
	wanted+=("$1")
	shift
done
if [ $# -lt 2 ] || [ "$1" != -- ]; then fail "usage: tests/debian.sh [SET|PACKAGE...] -- COMMAND..."; fi
shift
case $release in
12) suite=bookworm ;;
13) suite=trixie ;;
testing) suite=testing ;;
*) fail "DEBIAN=$release is not supported; use 12, 13 or testing" ;;
esac
[ "$(id -u)" = 0 ] || fail "this needs root, to create namespaces and loop devices; run it again with sudo"
command -v go >/dev/null || fail "Go is not in PATH; with sudo, use: sudo env \"PATH=\$PATH\" tests/debian.sh ..."

if [ -n "${HA_TEST_SYSTEM:-}" ]; then
	packages=$(missing / "${wanted[@]}" | xargs)
	[ -z "$packages" ] || fail "the test system lacks $packages; run this command outside the test system"
	exec "$@"
fi
umask 022
# The system has setuid programs that get no updates, so other users must not reach it.
[ -d "$cache" ] || install -d -m 700 "$cache"
if [ -z "${http_proxy:-}" ] && command -v apt-config >/dev/null; then
	eval "$(apt-config shell apt_proxy Acquire::http::Proxy)"
fi
http_proxy=${http_proxy:-${apt_proxy:-}} prepare "${wanted[@]}" 9>"$root.lock"
exec unshare --mount "$0" --enter "$@"
