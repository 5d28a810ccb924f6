#!/bin/sh
# What guests.go does in a virtual machine. Each function takes a front (fuse, ublk, nbd, kernel), most then a minor.
# Each front but the kernel has a drbdd of its own. A front such as ublk-2 is ublk with another build.
set -eu

setup() {
	front=$1
	shift
	case $front in
	kernel) /lib/drbd/drbdsetup-84 "$@" ;;
	*) DRBDD_SOCKET=/run/$front/ctl "$DRBDD" drbdsetup "$@" ;;
	esac
}

# await COMMAND...
await() {
	for _ in $(seq 300); do
		if "$@"; then return; fi
		sleep 0.2
	done
	echo "waited in vain for: $*"
	tail /run/*/log
	exit 1
}

daemon() {
	dir=/run/$1 kind=${1%%-*}
	if [ "$1" = kernel ] || [ -d "$dir" ]; then return; fi
	if [ "$1" = nbd ]; then kind="export"; fi
	mkdir "$dir"
	"$DRBDD" -f /dev/null --front-end="$kind" --run-dir="$dir" --socket="$dir/ctl" --proc-file="$dir/proc" \
		--helper=none --logfile="$dir/log" >>"$dir/log" 2>&1 &
	await test -S "$dir/ctl"
}

# up FRONT MINOR DISK
up() {
	mkdir -p /run/lock
	printf /bin/true >/sys/module/drbd/parameters/usermode_helper
	daemon "$1"
	drbdmeta --force "$2" v08 "$3" internal create-md
	setup "$1" new-resource "r$2"
	setup "$1" new-minor "r$2" "$2" 0
	setup "$1" attach "$2" "$3" "$3" internal
}

# connect FRONT MINOR HERE THERE
connect() {
	setup "$1" connect "r$2" "$3" "$4" --protocol=C --max-buffers=8000 --max-epoch-size=8000 --ping-timeout=50
}

disconnect() { setup "$1" disconnect "$3" "$4"; }

connected() { [ "$(setup "$1" cstate "$2")" = Connected ]; }

mirrors() { connected "$@" && [ "$(setup "$1" dstate "$2")" = UpToDate/UpToDate ]; }

# level declares the two empty disks equal.
level() {
	await connected "$@"
	setup "$1" new-current-uuid "$2" --clear-bitmap
	await mirrors "$@"
}

# primary makes /dev/benchMINOR, and writes it once: the activity log has all of it then.
primary() {
	setup "$1" primary "$2"
	device=/dev/drbd$2
	if [ "$1" = nbd ]; then
		device=/dev/nbd$2
		nbd-client -unix "/run/nbd/drbd$2.sock" "$device" -name "drbd$2"
	fi
	test -b "$device"
	ln -s "$device" "/dev/bench$2"
	dd if=/dev/zero of="$device" bs=1M count=48 oflag=direct conv=fsync status=none
}
