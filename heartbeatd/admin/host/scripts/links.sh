#!/bin/sh

link_to() {
	address=$(timeout 5 getent ahosts "$1" 2>/dev/null | awk '{ print $1; exit }')
	link=$(ip -o route get "$address" 2>/dev/null | sed -n 's/.* dev \([^ ]*\).*/\1/p')
	! ip -o link show dev "$link" 2>/dev/null | grep -q BROADCAST || echo "$link"
}

# port_is_closed ADDRESS PORT
port_is_closed() {
	# shellcheck disable=SC2016 # bash expands the arguments.
	! LC_ALL=C bash -c 'exec 3<>"/dev/udp/$1/$2" && echo >&3 && read -r -t 2 <&3' probe "$1" "$2" 2>&1 | grep -q 'Connection refused' || echo yes
}

try_links() { heartbeatd hb "$@"; }
