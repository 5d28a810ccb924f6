#!/bin/sh
# shellcheck disable=SC2154 # common.sh sets the directories.

# dump ARGUMENT... prints the sizes and names of what find finds, and then the contents. The sizes reveal a failure.
dump() {
	{
		find "$@" -printf '\0%s %p'
		printf '\0\0'
		find "$@" -exec cat {} +
	} | base64
}

read_files() {
	IFS=
	for pattern; do
		shift
		for file in $pattern; do [ ! -f "$file" ] || set -- "$@" "$file"; done
	done
	[ $# = 0 ] || dump -L "$@" -maxdepth 0
}

read_history() {
	[ -d "$1" ] || return 0
	cd "$1" || exit
	set -- [0-9]*
	[ ! -e "$1" ] || dump "$@" -type f ! -name '*.tar' ! -path '*/new/*.services/*'
}

# unpack DIRECTORY: input 0 has the names of the following inputs.
unpack() {
	number=0
	input 0 | while IFS= read -r name; do
		number=$((number + 1)) file=$1/$name
		[ -d "${file%/*}" ] || mkdir -p "${file%/*}"
		input "$number" | cat >"$file" || exit
	done
}

# store_change HISTORY ID OLDER
store_change() {
	mkdir -p "${1%/*}"
	umask 077
	mkdir -p "$1"
	cd "$1" || exit
	chown "$(id -u)" .
	chmod 700 .
	[ ! -d "$2" ] || return 0
	rm -rf .new
	printf '%s\n' [0-9]* | head -n "-$3" | while read -r old; do rm -rf "$old"; done
	unpack .new
	find .new -exec sync {} +
	mv .new "$2"
	sync .
}

# advance_change DIRECTORY FROM TO
advance_change() {
	[ -e "$1/$2" ] || return 0
	mv "$1/$2" "$1/$3"
	sync "$1"
}

drop_change() { rm -rf "${1:?}/${2:?}" "$1/.new"; }

# in_use HEARTBEAT-PID-FILE DRBDD-SETTINGS DRBDD-PID-FILE
in_use() {
	exec 2>/dev/null
	! kill -0 "$(tr -d ' ' <"$1")" || echo heartbeat
	! loaded=$(heartbeatd hb --ask files) || printf 'loaded %s\n' "$loaded"
	if kill -0 "$(cat "$3")"; then
		echo "drbdd-pid $(cat "$3")"
		sed 's/^/drbdd-line /' "$2"
		! systemctl -q is-active drbdd || echo drbdd-unit
	fi
	ip -o addr | while read -r _ _ _ address _; do echo "address ${address%/*}"; done
	ss -Hltun | while read -r _ _ _ _ address _; do echo "listener $address"; done
	command -v drbdadm >/dev/null || return 0
	running=$(timeout 20 drbdsetup show all | sed -n 's/^resource "\{0,1\}\([^ "]*\).*/\1/p')
	[ -z "$running" ] || drbdadm dump >/dev/null || echo 'unadjusted ?'
	for r in $running; do
		echo "up $r"
		! timeout 20 drbdadm -d adjust "$r" | grep -qvE ' (connect|attach|apply-al)( |$)' || echo "unadjusted $r"
	done
}

# staged ROOT FUNCTION ETC ARGUMENT...
staged() {
	root=$1
	shift
	umask 077
	trap 'rm -rf "$root"' EXIT
	mkdir -p "$2/ha.d" && unpack "$root" || exit
	for name in nodeinfo resource.d conf; do [ ! -e "$hadir/$name" ] || ln -s "$hadir/$name" "$2/ha.d/"; done
	"$@"
}

plan_reload() { heartbeatd hb --ask plan "$1/ha.d"; }

check_heartbeat() { heartbeatd --check -j -C "$1/ha.d" || :; }

# check_drbd ETC MAIN RESOURCE...
check_drbd() {
	command -v drbdadm >/dev/null || return 0
	conf=$1/$2
	shift 2
	said=$(drbdadm -c "$conf" dump 2>&1 >/dev/null) || fail "drbdadm refuses the files: $said"
	for r; do
		! timeout 20 drbdadm -c "$conf" -d adjust "$r" 2>/dev/null | grep -qE ' (detach|del-minor|down) ' || echo "$r"
	done
}

# check_drbdd ETC NAME OLD-OPTION: exit code 2 means that drbdd does not know the option.
check_drbdd() {
	command -v drbdd >/dev/null || return 0
	said=$(drbdd -f "$1/$2" --check 2>&1)
	case $? in
	0) ;;
	2) drbdd -f "$1/$2" "$3" || : ;;
	*) printf '%s\n' "$said" ;;
	esac
}

# complaint PROGRAM ARGUMENT... prints the output of an installed program that fails.
complaint() {
	command -v "$1" >/dev/null || return 0
	said=$(timeout 60 "$@" 2>&1 >/dev/null) || printf '%s\n' "${said:-$1 has failed}" | tail -n 10
}

check_service() {
	case $1 in
	nginx) complaint nginx -t -q ;;
	apache) complaint apachectl -t ;;
	haproxy) [ ! -e /etc/haproxy/haproxy.cfg ] || [ -d /etc/haproxy/conf.d ] || complaint haproxy -c -f /etc/haproxy/haproxy.cfg ;;
	dovecot) complaint doveconf -n ;;
	samba) complaint testparm -s ;;
	mariadb) complaint mariadbd --help --verbose ;;
	postgresql) # With -C as its first option, postgres reads the file and runs as root.
		for conf in /etc/postgresql/*/*/postgresql.conf; do
			version=${conf#/etc/postgresql/}
			complaint "/usr/lib/postgresql/${version%%/*}/bin/postgres" -C port -D "${conf%/*}"
		done
		;;
	esac
}

check_installed() { HA_RUNNING_NODES=$1 heartbeatd --check ${1:+--fence} -j || :; }

reload() {
	said=$(timeout 300 heartbeatd heartbeat -r 2>&1) || fail "$(printf '%s\n' "${said:-heartbeat does not answer}" | grep -v 'info: ')"
}

reload_drbdd() { systemctl restart drbdd; }
