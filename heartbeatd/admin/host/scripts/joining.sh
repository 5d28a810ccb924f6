#!/bin/sh

# join_cluster PEER SECONDS PORT
join_cluster() {
	timeout 90 systemctl start heartbeat || give_up "heartbeat did not start; see journalctl -u drbd -u heartbeat"
	end=$(($(date +%s) + $2))
	until cl_status nodestatus "$1" 2>/dev/null | grep -qxE 'up|active'; do
		[ "$(date +%s)" -le "$end" ] ||
			give_up "heartbeats do not pass to and from $1; allow UDP port $3 in the firewalls, check the links in ha.cf, and repeat the command"
		sleep 0.3
	done
	systemctl -q enable heartbeat
	sync -f /etc
}

give_up() {
	systemctl stop heartbeat
	fail "$1"
}
