#!/bin/sh
# outdate-peer.sh: the peer is told by ssh that its data is old.
#
# drbd.conf: handlers { fence-peer "/usr/lib/drbd/outdate-peer.sh on serv-a 192.0.2.11 198.51.100.11 on serv-b 192.0.2.12 198.51.100.12"; }
# Part of drbdd(8). Each host is followed by addresses, best not that of the mirror's own cable alone; root needs a key
# there without a passphrase. Exit codes: 3 the peer's disk is inconsistent, 4 it is outdated, 6 it is Primary, 5
# nothing answered within six seconds; 10 wrong usage.

me=$(uname -n) mine='' peer='' of='' name=''
for word; do
	if [ "$word" = on ]; then
		name=next
	elif [ "$name" = next ]; then
		name=$word of=peer
		[ "$word" != "$me" ] || of=me
	elif [ "$of" = me ]; then
		mine="$mine $word"
	elif [ "$of" = peer ]; then
		peer="$peer $word"
	fi
done
if [ -z "$peer" ] || [ -z "$mine" ]; then
	echo "usage: ${0##*/} on HOST ADDRESS... on HOST ADDRESS... (one HOST must be $me)" >&2
	exit 10
fi

resource=\'$(printf %s "${DRBD_RESOURCE:-r0}" | sed "s/'/'\\\\''/g")\'
tries=
for address in $peer; do
	timeout 6 ssh -n -o BatchMode=yes -- "$address" "drbdadm outdate $resource" &
	tries="$tries $!"
done
code=5
for try in $tries; do
	wait "$try"
	case $? in
	0) code=4 ;;
	5) code=3 ;;
	17) code=6 ;;
	esac
done
exit $code
