#!/bin/sh

# defines RESOURCE DEVICE DISK
defines() {
	{ same_file "$(drbdadm sh-ll-dev "$1")" "$3" && [ "$(drbdadm sh-dev "$1")" = "$2" ]; } ||
		fail "drbd.conf does not define $2 on $3 as the resource $1; correct the file, or --disk"
}

hand_over() {
	(umask 077 && mkdir -p "${1%/*}")
	ln -sf /etc/drbd.conf "$1"
}

remove() { rm -f "$1"; }
