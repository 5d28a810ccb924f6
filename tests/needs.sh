#!/bin/sh
# Installs what the tests and the demo need from the distribution: said first, then done.
# Without root or without apt-get nothing is installed; tests that lack something say so. In CI that is a failure.
set -u
units="systemd systemd-sysv e2fsprogs apache2 nginx postgresql redis-server openvpn curl resource-agents"
machines="systemd systemd-sysv dbus e2fsprogs openssh-server openipmi ipmitool fence-agents curl iptables iputils-ping procps less postgresql postgresql-client haproxy"
databases="iproute2 nftables e2fsprogs xfsprogs postgresql sqlite3"
race="gcc libc6-dev"
# The kernel itself is fetched by the test, and not installed.
kernel="qemu-system-x86 postgresql drbd-utils tcpdump iproute2 e2fsprogs fio xz-utils redis-server nbd-client udev lvm2 mdadm btrfs-progs bcache-tools systemd"
[ -e /usr/lib/qemu/virtiofsd ] || ! apt-cache show virtiofsd >/dev/null 2>&1 || kernel="$kernel virtiofsd" # in QEMU 7, a package of its own since
case "${1:-test}" in
demo) want="iproute2 iptables nftables apache2 redis-server e2fsprogs" ;;
drbd) want="iproute2 nftables e2fsprogs fio drbd-utils" ;;
bench-drbd) want="iproute2 e2fsprogs fio postgresql" ;;
pacemaker) want="iproute2 nftables e2fsprogs resource-agents psmisc" ;; # Pacemaker itself is fetched by the test, and not installed
recipes) want="iproute2 openssh-server ansible-core python3-apt ruby acl attr nginx $machines" ;;
machines) shift && want="$machines $*" ;;
units) want=$units ;;
databases) want=$databases ;;
race) want=$race ;;
kernel) want=$kernel ;;
system) want="$units $machines $databases $race $kernel" ;;
*) want="acl iproute2 iptables nftables apache2 curl redis-server heartbeat cluster-glue resource-agents fence-agents keepalived e2fsprogs xfsprogs man-db mandoc iputils-arping drbd-utils fio libnbd-bin qemu-utils restic rpm logrotate openssl shellcheck zsh fish bird2 bind9 bind9-dnsutils" ;;
esac
missing=
for p in $want; do
	dpkg-query -W -f '${Status}' "$p" 2>/dev/null | grep -q 'ok installed' || missing="$missing $p"
done
[ -n "$missing" ] || exit 0
if [ "$(id -u)" != 0 ] || ! command -v apt-get >/dev/null; then
	echo "not installed, and only root on a Debian system can install it:$missing"
	[ -z "${CI:-}" ]
	exit
fi
echo "installing from the distribution:$missing"
tmp=$(mktemp -d) policy=
trap 'rm -rf "$tmp"; [ -z "$policy" ] || rm -f "$policy"' EXIT
trap 'exit 130' HUP INT TERM

# progress shows how far apt-get is, until $tmp/end is there: on one line of a terminal, else with a line for each quarter.
progress() {
	told=0
	while [ -d "$tmp" ] && [ ! -e "$tmp/end" ]; do
		sleep 0.3
		IFS=: read -r kind _ percent text <<-END
			$(tail -n 1 "$tmp/status" 2>/dev/null)
		END
		case $kind:${percent%.*} in
		*:*[!0-9]* | *:) continue ;;
		dlstatus:*) percent=$((${percent%.*} / 2)) ;;
		*) percent=$((50 + ${percent%.*} / 2)) ;;
		esac
		if [ -t 1 ]; then
			printf '\r  %3d %%  %-60.60s' "$percent" "$text"
		elif [ "$percent" -ge $((told + 25)) ]; then
			told=$((percent / 25 * 25))
			echo "  $told %"
		fi
	done
	[ ! -t 1 ] || printf '\r%-70s\r' ''
}

# Packages that bring services must not start them here.
if [ ! -e /usr/sbin/policy-rc.d ]; then
	policy=/usr/sbin/policy-rc.d
	printf '#!/bin/sh\nexit 101\n' >$policy && chmod 755 $policy
fi
export DEBIAN_FRONTEND=noninteractive
# shellcheck disable=SC2086
get() { apt-get install -y -q --no-install-recommends -o DPkg::Lock::Timeout=300 -o APT::Status-Fd=3 $missing; }
progress &
# The lists must be current for the kernel tests too, which download a package. An unreachable source may not matter.
{ apt-get update -q; get; } >"$tmp/said" 2>&1 3>"$tmp/status" || failed=1
: >"$tmp/end"
wait
[ -z "${failed:-}" ] || {
	tail -n 5 "$tmp/said"
	echo "could not install:$missing; fix the error of apt-get above and run this again"
	[ "${1:-}" = demo ] || exit 1 # The demo leaves out the services that it cannot find.
}
exit 0
