#!/bin/sh

# write_settings PATH: keeps the owner and the mode of the file, and follows a link to it.
write_settings() {
	file=$(readlink -m "$1")
	rm -f "$file.new"
	[ ! -e "$file" ] || cp -a --attributes-only "$file" "$file.new"
	input 0 | cat >"$file.new"
	sync "$file.new"
	mv "$file.new" "$file"
	sync "${file%/*}"
}

# defines RESOURCE DEVICE DISK
defines() {
	[ "$(drbdadm sh-ll-dev "$1") $(drbdadm sh-dev "$1")" = "$3 $2" ] ||
		fail "drbd.conf does not define $2 on $3 as the resource $1; correct the file, or --drbd"
}

hand_over() {
	(umask 077 && mkdir -p "${1%/*}")
	ln -sf /etc/drbd.conf "$1"
}

remove() { rm -f "$1"; }
