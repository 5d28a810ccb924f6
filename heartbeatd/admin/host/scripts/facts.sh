#!/bin/sh
# shellcheck disable=SC2154 # common.sh sets the note.
# Each fact is a line that starts with "fact", so that the complaints of a command cannot be taken for one.

fact() { printf 'fact %s\n' "$*"; }
facts() { sed "s/^/fact $1 /"; }

need() { for program; do command -v "$program" >/dev/null || fact missing "$program"; done; }
need_unit() { systemctl -q cat "$1" >/dev/null 2>&1 || fact missing "$1"; }
mailers() { for program; do [ ! -x "$program" ] || fact mailer; done; }

addresses() { ip -o addr show up | awk '{ print $2, $4 }' | facts address; }

# watchdog DEVICE SYSFS-DIRECTORY: /dev/watchdog and /dev/watchdog0 are the same device.
watchdog() {
	[ -e "$1" ] || fact watchdog-missing
	[ ! -r "$2/min_timeout" ] || facts watchdog-least <"$2/min_timeout"
	! grep -qsx active "$2/state" || facts watchdog-running <"$2/timeout"
	device=$(readlink -f "$1") || return 0
	case $device in /dev/watchdog) other=${device}0 ;; /dev/watchdog0) other=${device%0} ;; *) other=$device ;; esac
	find /proc/[0-9]*/fd -maxdepth 1 \( -lname "$device" -o -lname "$other" \) 2>/dev/null | while read -r fd; do
		grep -sv '^heartbeat' "${fd%/fd/*}/comm" || :
	done | facts watchdog-holder
}

firewall() {
	[ "$(id -u)" = 0 ] || return 0
	if command -v firewall-cmd >/dev/null && zones=$(LC_ALL=C timeout 20 firewall-cmd --list-all-zones 2>/dev/null); then
		fact firewall firewalld
		firewalld_admits "$zones" | facts admits
	elif command -v ufw >/dev/null && iptables -w 5 -S INPUT 2>/dev/null | grep -q ufw-before-input; then
		fact firewall ufw
		{ iptables -w 5 -S && ip6tables -w 5 -S; } 2>/dev/null | ufw_admits | facts admits
	fi
	dropping_rules | facts drops
}

# dropping_rules prints those for a port, and the policies for input. nft also lists the rules of iptables-nft.
dropping_rules() {
	{ timeout 5 nft -n list ruleset || iptables -w 5 -S; } 2>/dev/null | awk '
		$1 == "table" { table = $2 " " $3 }
		$1 == "chain" { place = "chain " table " " $2 ": " }
		/dport.*(drop|reject|DROP|REJECT)|hook input.*policy drop|^-P INPUT DROP/ { sub(/^[ \t]+/, ""); print place $0 }' | head -n 200
}

# firewalld_admits ZONES: a rich rule, a direct rule or a policy of the operator may admit anything.
firewalld_admits() {
	rules=$(echo "$1" | awk -v zone="$(firewall-cmd --get-default-zone)" '/^[^ \t]/ { used = ($1 == zone || /active/) && $1 !~ /^(docker|libvirt)/ } used')
	if echo "$rules" | grep -qE 'target: ACCEPT|rule .*accept|(protocols|source-ports): .*(tcp|udp)' ||
		grep -qsi 'accept\|<port\|<service' /etc/firewalld/direct.xml /etc/firewalld/policies/*.xml; then
		echo any
	fi
	{
		echo "$rules"
		for service in $(echo "$rules" | sed -n 's/^ *services://p'); do
			case $service in ssh | dhcpv6-client | cockpit) ;; *) firewall-cmd --info-service="$service" || echo 'ports: any' ;; esac
		done
	} | sed -n 's/^ *includes: *[a-z].*/any/p; s/^ *ports://p' | xargs -rn 1
}

# ufw_admits reads the rules of iptables, which include the profiles and before.rules.
ufw_admits() {
	awk '/^-P INPUT ACCEPT/ && NR == 1 { print "any" }
		$2 ~ /^(INPUT|ufw6?-(user|before|after)-input)$/ && /-j (ACCEPT|ufw6?-user-limit-accept)/ && !/-i lo |ESTABLISHED|icmp/ {
			ports = ""
			for (i = 3; i < NF; i++) { if ($i == "-p") protocol = $(i + 1); if ($i ~ /^--dports?$/) ports = $(i + 1) }
			gsub(":", "-", ports)
			gsub(",", "/" protocol "\n", ports)
			print ports == "" ? "any" : ports "/" protocol
		}'
}

login_keys() {
	keys=$(getent passwd "${SUDO_USER:-root}" | cut -d: -f6)/.ssh/authorized_keys
	[ ! -s "$keys" ] || fact login-keys "$(readlink -f "$keys")"
}

# The other facts mean nothing without systemd.
host() {
	fact hostname "$(uname -n)"
	[ -d /run/systemd/system ] || exit 0
	fact systemd
	need flock
	need_unit heartbeat.service
	! systemctl -q is-enabled heartbeat || fact heartbeat-enabled
	case $(systemctl is-active heartbeat) in
	active | activating | deactivating | reloading) fact heartbeat-running ;;
	*) ! heartbeatd -s >/dev/null 2>&1 || fact heartbeat-running ;;
	esac
	login_keys
	addresses
}

# writable DIRECTORY...: reports each file system once. A directory that does not exist yet is created in its parent.
writable() {
	for d; do
		while [ ! -d "$d" ]; do d=$(dirname "$d"); done
		cause=$(stat -f -c '%b %a %S %c %d' "$d" | awk '$1 > 0 && $2 * $3 < 1048576 { print "space"; exit } $4 > 0 && $5 < 64 { print "inodes" }')
		[ -w "$d" ] || cause=read-only
		[ -z "$cause" ] || echo "$(stat -c %d "$d") $cause $d"
	done | awk '!seen[$1 $2]++' | cut -d' ' -f2- | facts unwritable
}

# await_stops lets systemd finish a stop that an interrupted step has requested.
await_stops() {
	for _ in $(seq 30); do
		systemctl list-jobs --no-legend 2>/dev/null | grep -q ' stop ' || break
		sleep 0.5
	done
}

# shellcheck disable=SC2086 # It is a pattern.
# programs PATTERN PROGRAM: the paths of the pattern contain the major version, and the program prints it.
programs() {
	for program in $1; do [ ! -e "$program" ] || fact program "$program"; done
	[ ! -x "$2" ] || fact program "$2 $("$2" --version | grep -o '[0-9][0-9]*' | head -n 1)"
}

# unit INDEX UNIT PROPERTIES PATTERN...
unit() {
	i=$1 name=$2 properties=$3
	shift 3
	[ "$(systemctl show -p LoadState --value -- "$name" 2>/dev/null)" = loaded ] || return 0
	fact kind "$i" unit
	name=$(systemctl show -p Id --value -- "$name")
	[ "$(systemctl is-enabled -- "$name" 2>/dev/null)" != static ] || fact static "$i"
	jobs=
	case $name in *.timer | *.socket | *.path) jobs=$(systemctl show -p Triggers --value -- "$name" | tr ' ' '\n' | sed -n '/\.service$/p') ;; esac
	systemctl show -p "$properties" -- "$(echo "${jobs:-$name}" | head -n 1)" | facts "property $i"
	grep -so '^Wants=standalone-.*' "/etc/systemd/system/$name.d/standalone.conf" | cut -d= -f2 | facts "standalone $i"
	{
		printf '%s\n' "$name"
		systemctl show -p ConsistsOf -p TriggeredBy --value -- "$name" | tr ' ' '\n'
		echo "$jobs"
		for pattern; do
			systemctl list-units --all --plain --no-legend -- "$pattern" | awk '$2 == "loaded" { print $1 }'
			find /etc/systemd/system -path '*.wants/*' -name "$pattern" -printf '%f\n'
		done
	} | awk 'NF && !seen[$0]++' | while read -r u; do
		fact unit "$i" "$u"
		case $(systemctl is-active -- "$u") in inactive | failed) ;; *) fact running "$i" "$u" ;; esac
		[ "$(systemctl is-enabled -- "$u" 2>/dev/null)" != enabled ] || fact enabled "$i" "$u"
	done
}

# script INDEX PATH ARGUMENT...
script() {
	i=$1
	shift
	[ -x "$1" ] || return 0
	fact kind "$i" script
	! timeout 30 "$@" status 2>/dev/null | grep -iv 'not running' | grep -qE '[Rr]unning|OK|partly active' || fact running "$i" "${1##*/}"
}

# has_program NAME: a script also needs its interpreter.
has_program() {
	file=$(command -v "$1") || return
	case $file in /*) ;; *) return 0 ;; esac
	[ -f "$file" ] && [ -x "$file" ] || return
	interpreter=$(head -c 256 "$file" | awk 'NR == 1 && sub(/^#! */, "") { print ($1 ~ /\/env$/ && $2 !~ /^-|=/ ? $2 : $1) }')
	[ -z "$interpreter" ] || command -v "$interpreter" >/dev/null
}

# lacks INDEX KIND NAME
lacks() {
	case $2 in
	program) has_program "$3" ;;
	directory) [ -d "$3" ] ;;
	user) getent passwd "$3" ;;
	group) getent group "$3" ;;
	*) [ -f "$3" ] ;;
	esac >/dev/null 2>&1 || fact lacks "$1"
}

# drbdd_features asks drbdd itself. The drbdadm of DRBD 9 accepts "tls", but may hand the file to the tools of 8.4.
drbdd_features() {
	drbdd --help 2>/dev/null | grep -oE 'tls yes|scrub|evict-after' | facts feature
}

# mirror RESOURCE DEVICE
mirror() {
	need_unit drbdd.service
	drbdd_features
	need wipefs blkdiscard blockdev fallocate findmnt cmp
	{
		drbdadm sh-resources | tr ' ' '\n'
		drbdsetup events2 --now | sed -n 's/^exists resource name:\([^ ]*\).*/\1/p'
	} 2>/dev/null | sort -u | grep -vxF -e "$1" -e '' | facts other-resource
	! drbdsetup status "$1" >/dev/null 2>&1 || fact mirror-up
	awk -v d="$2" '$1 == d { print $2 }' /proc/mounts | facts mirror-mounted
}

# stable_name DISK DEVICE DIRECTORY: the kernel numbers these disks in the order in which they answer. Disks that share a
# serial number also share its link, so they are named by their slot.
stable_name() {
	case $1 in /dev/*/*) return ;; /dev/sd* | /dev/vd* | /dev/nvme* | /dev/mmcblk* | /dev/md12[0-7] | /dev/dm-*) ;; *) return ;; esac
	ids=$3/by-id
	[ -z "$(lsblk -dnro SERIAL 2>/dev/null | sort | uniq -d)" ] || ids=/none
	for link in "$3"/by-id/dm-name-* "$3"/by-id/md-uuid-* "$ids"/wwn-* "$ids"/nvme-eui.* "$ids"/* "$3"/by-path/*; do
		case $link in */lvm-pv-uuid-* | *[!A-Za-z0-9_./:+@-]*) continue ;; esac # The first kind ends when the disk is erased.
		[ "$(readlink -f "$link")" != "$2" ] || { fact disk-stable "$link" && return; }
	done
}

# file_place PATH describes a regular file, or the place where it would be.
file_place() {
	at=$1
	while [ ! -e "$at" ]; do at=$(dirname "$at"); done
	fact file "$(findmnt -fn -d backward -o FSTYPE -T "$at")" "$(($(stat -f -c '%a * %S' "$at")))" "$(($(stat -f -c '%b * %S' "$at")))"
	[ ! -f "$1" ] || fact file-allocated "$(($(stat -L -c '%b * %B' "$1")))"
	{
		[ ! -e "$1" ] || [ -f "$1" ] || echo "is not a regular file"
		[ -w "$at" ] || echo "cannot be written"
		findmnt -fn -d backward -o SOURCE -T "$at" | grep -q '^/dev/drbd' && echo "is on a mirror"
		findmnt -fn -d backward -o OPTIONS -T "$at" | grep -Eq '(^|,)(nobarrier|barrier=0)(,|$)' && echo "is on a file system without barriers, which passes no flush to its disk"
		[ -f "$1" ] && filefrag -v "$1" 2>/dev/null | grep -q '^ *[0-9]*:.*shared' && echo "shares blocks with a copy, so overwriting it needs space"
		findmnt --fstab -rn -o TARGET | while read -r dir; do
			case $1 in "$dir"/*) mountpoint -q "$dir" || echo "is below $dir, which is not mounted" ;; esac
		done
	} | facts file-obstacle
}

# file_users FILE
file_users() {
	losetup -nO NAME -j "$1" | while read -r loop _; do
		[ -b "$loop" ] || continue # It is that of another container, which has a file of the same name.
		findmnt -rn -o TARGET -S "$loop" | sed 's/^/mounted on /' | grep . || echo "attached to $loop"
	done
}

# device_users DEVICE
device_users() {
	number=$(printf '%d:%d' "0x$(stat -c %t "$1")" "0x$(stat -c %T "$1")")
	sys=/sys/dev/block/$number
	for d in "$sys" "$sys"/*; do # the disk and its partitions
		[ "$d" = "$sys" ] || [ -e "$d/partition" ] || continue
		awk -v n="$(cat "$d/dev" 2>/dev/null || echo "$number")" '$3 == n { print "mounted on", $5 }' /proc/self/mountinfo
		for holder in "$d"/holders/*; do [ ! -e "$holder" ] || echo "held by ${holder##*/}"; done
	done
	[ "$(blockdev --getro "$1")" = 0 ] || echo "read-only"
}

disk() {
	case $1 in /dev/*) [ -b "$1" ] || return 0 ;; esac
	[ -b "$1" ] || file_place "$1"
	[ -b "$1" ] || [ -f "$1" ] || return 0
	size=$(disk_size "$1") || fail "$1 cannot be read"
	fact disk-size "$size"
	fact disk-id "$size" "$(lsblk -dnro WWN,SERIAL "$1" 2>/dev/null)"
	real=$(readlink -f "$1")
	stable_name "$1" "$real" /dev/disk
	{
		if [ -b "$1" ]; then device_users "$real"; else file_users "$real"; fi
		awk -v d="$real" '$1 == d || $1 ~ "^" d "p?[0-9]+$" && d !~ /[0-9]$/ { print "active swap space" }' /proc/swaps
		findmnt --fstab --evaluate -rn -o SOURCE | grep -qxF -e "$real" -e "$1" && echo "listed in /etc/fstab"
		find /proc/[0-9]*/fd -maxdepth 1 -lname "$real" 2>/dev/null | cut -d/ -f3 | sort -un | sed 's/^/open in PID /'
	} | facts disk-user
	signatures=$(wipefs --no-act --noheadings --output TYPE "$1") || fail "$1 cannot be examined"
	! has_metadata "$1" || signatures="drbd
$signatures"
	echo "$signatures" | awk 'NF && !seen[$1]++ { print $1 }' | facts signature
	for at in 0 $((size > 1048576 ? size - 1048576 : 0)); do cmp -s -n 1048576 -i "$at:0" "$1" /dev/zero || fact disk-dirty; done
	fact superblock "$(od -An -v -tx1 -j1024 -N344 "$1" | tr -d ' \n')"
	fact xfs-superblock "$(od -An -v -tx1 -N248 "$1" | tr -d ' \n')"
}

fingerprint() { fact fingerprint "$(find "$1" -xdev -mindepth 1 ! -name "$note" -printf '%p %s %T@\n' | sort | cksum)"; }

# writers prints the PIDs of the processes that have a file in a directory open.
writers() { find /proc/[0-9]*/fd -maxdepth 1 -lname "$1/*" 2>/dev/null | cut -d/ -f3 | sort -un; }

# mount_point DIRECTORY DEVICE HAS-VOLUME: sets $content to "mirror" or "own" if the directory has data.
mount_point() {
	content=
	if awk -v d="$2" -v m="$1" '$1 == d && $2 == m { found = 1 } END { exit !found }' /proc/mounts; then
		content=mirror
	elif [ "$(readlink -m "$1")" != "$1" ]; then
		fact obstacle "$1 leads through a symbolic link to $(readlink -m "$1")"
	elif [ -e "$1" ] && [ ! -d "$1" ]; then
		fact obstacle "$1 is not a directory"
	elif { cat /proc/mounts; grep -sv '^[[:space:]]*#' /etc/fstab; } | awk -v m="$1" -v v="$3" '$2 == m && v != "true" || index($2, m "/") == 1 { found = 1 } END { exit !found }'; then
		fact obstacle "$1 is or contains the mount point of another file system"
	elif [ "$3" = true ] && ! mountpoint -q "$1"; then
		fact data-unmounted
	elif [ -d "$1" ]; then
		content=own
	fi
}

# data DIRECTORY DEVICE HAS-VOLUME
data() {
	mount_point "$@"
	[ "$content" != mirror ] || fact data-mirrored
	[ "$content" = own ] || return 0
	[ ! -e "$1/$note" ] || fact data-retired
	fact data-files "$(find "$1" -mindepth 1 ! -type d ! -name "$note" | head -n 1000 | wc -l)"
	fact data-bytes "$(du -sxB1 "$1" | cut -f1)"
}

# original DIRECTORY ALL-DIRECTORIES...: follows data, and looks at what will be copied.
original() {
	dir=$1
	shift
	[ -z "$content" ] || find "$dir" -xdev -printf 'user %u %U\ngroup %g %G\n' | awk '$2 != $3 && !seen[$0]++' | facts owner
	[ "$content" = own ] || return 0
	fingerprint "$dir"
	find "$dir" -xdev -type l -xtype d | while read -r link; do
		for inside in "$@" /usr/share /usr/lib /etc; do
			case $(readlink -f "$link")/ in "$inside"/*) continue 2 ;; esac
		done
		fact outside "$link"
	done | head -n 20
	for pid in $(writers "$dir"); do
		name=$(tr ' ' _ <"/proc/$pid/comm") cgroup=$(grep -E '^0::|name=systemd' "/proc/$pid/cgroup" | tr '\n' /)
		[ -z "$name" ] || [ -z "$cgroup" ] || fact writer "$pid" "$name" "$cgroup" # It may have ended meanwhile.
	done 2>/dev/null
}

# account DATABASE KIND NAME ID
account() { fact id "$2" "$3" "$4" "$(getent "$1" "$3" | cut -d: -f3)"; }

# quiet DIRECTORY...
quiet() {
	for dir; do
		for pid in $(writers "$dir"); do
			fail "$(cat "/proc/$pid/comm") (PID $pid) still has a file in $dir open; stop that process"
		done
		sync -f "$dir" # After a power cut, the original is copied again.
		fingerprint "$dir"
	done
}
