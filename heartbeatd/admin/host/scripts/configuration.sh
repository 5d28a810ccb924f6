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
	[ ! -e "$1" ] || dump "$@" -type f ! -name '*.tar' ! -path '*/*/*.services/*'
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
	sync -f .new
	mv .new "$2"
	sync -f .
}

# advance_change DIRECTORY FROM TO
advance_change() {
	[ -e "$1/$2" ] || return 0
	mv "$1/$2" "$1/$3"
	sync -f "$1"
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
	[ -z "$running" ] || drbdadm -d dump >/dev/null || echo 'unadjusted ?' # With -d, the address may be missing.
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
	said=$(drbdd -f "$1/$2" --check 2>&1) || printf '%s\n' "$said"
}

# This script runs its arguments in a mount namespace of its own. nginx stops at the first file that it cannot write, so its
# usual ones are covered with /dev/null.
# shellcheck disable=SC2016
read_only='findmnt -lno TARGET -t btrfs,ext2,ext3,ext4,f2fs,overlay,tmpfs,xfs,zfs | while read -r dir; do mount -o remount,bind,ro "$dir"; done 2>/dev/null
for file in /run/nginx.pid /var/log/nginx/*log; do [ ! -f "$file" ] || mount --bind /dev/null "$file"; done
exec "$@"'

# complaint PROGRAM ARGUMENT... prints the output of an installed program that fails. If $preview is true, the program cannot write.
complaint() {
	command -v "$1" >/dev/null || return 0
	if [ "${preview-}" = true ] && unshare -m true 2>/dev/null; then
		# With slave, the namespace does not keep a mirror mounted.
		said=$(LC_ALL=C timeout 60 unshare -m --propagation slave sh -c "$read_only" sh "$@" 2>&1 >/dev/null) && return 0
		! printf '%s\n' "$said" | grep '\[emerg\]' | grep -q 'Read-only file system' || return 0
	else
		said=$(timeout 60 "$@" 2>&1 >/dev/null) && return 0
	fi
	printf '%s\n' "${said:-$1 has failed}" | tail -n 10
}

# With -C as its first option, postgres reads its settings and runs as root.
pg_setting() { timeout 60 "$pg/bin/postgres" -C "$1" -D "$instance" 2>/dev/null; }

# as_owner COMMAND... runs in the data directory, as the server does.
as_owner() (cd "$data" && timeout 20 runuser -u "$(stat -c %U .)" -- "$@" </dev/null)

# owner_may -r|-w PATH asks the shell's builtin. The program of uutils ignores supplementary groups and ACLs.
# shellcheck disable=SC2016
owner_may() { as_owner sh -c 'test "$1" "$2"' sh "$1" "$2"; }

# check_postgresql DIR tests what the start of an instance reads. Only a running server can parse pg_hba.conf.
# pg_file_settings has an error for each changed setting that needs a restart.
check_postgresql() {
	instance=$1 pg=/usr/lib/postgresql/$(basename "${1%/*}")
	[ -x "$pg/bin/postgres" ] || return 0
	if ! pg_setting port >/dev/null; then
		complaint "$pg/bin/postgres" -C port -D "$instance"
		return 0
	fi
	data=$(pg_setting data_directory) hba=$(pg_setting hba_file)
	if [ ! -s "$data/postmaster.pid" ] || ! as_owner true; then
		echo "untested $hba"
		return 0
	fi
	[ "$(pg_setting ssl)" != on ] || for name in ssl_cert_file ssl_key_file ssl_ca_file ssl_crl_file ssl_dh_params_file; do
		file=$(pg_setting $name)
		[ -z "$file" ] || owner_may -r "$file" || echo "$name: the server cannot read $file"
	done
	# shellcheck disable=SC2016 # PostgreSQL expands $libdir.
	[ "$(pg_setting dynamic_library_path)" != '$libdir' ] || for name in $(pg_setting shared_preload_libraries | tr ',"' '  '); do
		(cd "$pg/lib" && file=${name#'$libdir/'} && { [ -f "$file" ] || [ -f "$file.so" ]; }) || echo "shared_preload_libraries: $name is not installed"
	done
	pg_setting unix_socket_directories | tr , '\n' | tr -d '"' | while read -r dir; do
		case $dir in /*) owner_may -w "$dir/." || echo "unix_socket_directories: the server cannot write to $dir" ;; esac
	done
	as_owner grep -q '^[[:space:]]*[^#[:space:]]' "$hba" 2>/dev/null || echo "$hba has no entries, or the server cannot read it"
	said=$(as_owner "$pg/bin/psql" -XAtw -h "$(as_owner sed -n 5p postmaster.pid)" -p "$(as_owner sed -n 4p postmaster.pid)" -v ON_ERROR_STOP=1 -c 'SHOW hba_file' \
		-c "SELECT DISTINCT 'untested ' || name FROM pg_file_settings WHERE error IS NOT NULL AND name IS NOT NULL" \
		-c "SELECT format('%s:%s: %s', current_setting('hba_file'), line_number, error) FROM pg_hba_file_rules WHERE type IS NULL" postgres 2>/dev/null) || said=
	if [ "$(printf '%s\n' "$said" | sed 1q)" = "$hba" ]; then printf '%s\n' "$said" | sed 1d; else echo "untested $hba"; fi
}

# pg_sql STATEMENT asks the server of $data.
pg_sql() { as_owner psql -qXAtw -h "$(as_owner sed -n 5p postmaster.pid)" -p "$(as_owner sed -n 4p postmaster.pid)" -c "$1" postgres; }

# slow_recoveries MOUNT-POINT...: the processes of a server work in its data directory.
slow_recoveries() {
	grep -lsxE 'postgres|postmaster' /proc/[0-9]*/comm | while read -r comm; do readlink "${comm%comm}cwd" || :; done | sort -u | while read -r data; do
		for mount; do
			case $data/ in "${mount%/}"/*) ;; *) continue ;; esac
			[ "$(pg_sql "SELECT source FROM pg_settings WHERE name = 'recovery_init_sync_method'
				AND NOT EXISTS (SELECT FROM pg_file_settings f WHERE lower(f.name) = pg_settings.name)
				AND current_setting('allow_alter_system', true) IS DISTINCT FROM 'off'" 2>/dev/null)" != default ] || printf '%s\n' "$data"
			break
		done
	done
}

# use_syncfs DATA-DIRECTORY: the setting is stored on the mirror, and only a start reads it.
use_syncfs() {
	data=$1
	pg_sql 'ALTER SYSTEM SET recovery_init_sync_method = syncfs'
}

# check_service NAME ETC PREVIEW prints complaints, and "untested NAME" for each file or setting that it cannot test.
check_service() {
	preview=$3
	case $1 in
	nginx) complaint nginx -t -q ;;
	apache) complaint apachectl -t ;;
	haproxy) [ ! -e /etc/haproxy/haproxy.cfg ] || [ -d /etc/haproxy/conf.d ] || complaint haproxy -c -f /etc/haproxy/haproxy.cfg ;;
	dovecot) complaint doveconf -n ;;
	samba) complaint testparm -s ;;
	mariadb) complaint mariadbd --help --verbose ;;
	postgresql) for conf in "$2"/postgresql/*/*/postgresql.conf; do check_postgresql "${conf%/*}"; done ;;
	esac
}

check_installed() { HA_RUNNING_NODES=$1 heartbeatd --check ${1:+--fence} -j || :; }

reload() {
	heartbeatd heartbeat -s >/dev/null 2>&1 || fail "heartbeat is not running" # -r would start it outside its unit.
	said=$(timeout 300 heartbeatd heartbeat -r 2>&1) || fail "$(printf '%s\n' "${said:-heartbeat does not answer}" | grep -v 'info: ')"
}

reload_drbdd() { systemctl restart drbdd; }
