#!/bin/sh

flush() { sync -f "$1"; }

keep_in() {
	replaced=$1
	(umask 077 && mkdir -p "$replaced")
}

displace() {
	[ -e "$1" ] || [ -L "$1" ] || return 0
	mkdir -p "$replaced${1%/*}"
	mv -T --backup=numbered "$1" "$replaced$1"
}

# put_file and put_directory take SOURCE PATH OWNER.
put_file() {
	displace "$2"
	mkdir -p "${2%/*}"
	cp -aT "$1" "$2"
	chown -h "$3" "$2"
}

put_directory() {
	[ -d "$2" ] || displace "$2"
	mkdir -p "$2"
	chown "$3" "$2"
	chmod --reference="$1" "$2"
}

take_effect() {
	[ ! -d /run/systemd/system ] || systemctl daemon-reload
	flush /etc
}
