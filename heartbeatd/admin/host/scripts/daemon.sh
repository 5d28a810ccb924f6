#!/bin/sh

# view: without a daemon, hb_mon may advise how to continue without the peer, which is the node that is asking.
view() {
	code=0
	out=$(hb_mon -j 2>&1) || code=$?
	[ "$code" != 1 ] || fail 'heartbeat is not running or does not answer; "hb status" on that node shows why'
	printf '%s\n' "$out"
	return "$code"
}

start_group() { heartbeatd ResourceManager takegroup "$1"; }

restart_group() {
	heartbeatd ResourceManager givegroup "$1"
	start_group "$1"
}

fence_drill() { heartbeatd hb --ask fence-drill "$1" "$2"; }

watchdog_drill() { heartbeatd hb --ask watchdog-drill "$@"; }

obstacles() { heartbeatd hb --ask obstacles; }

drill() { { heartbeatd hb_drill --standby --quick --confirm --json -- "$1" 2>&1 || :; } | tail -n 1; }
