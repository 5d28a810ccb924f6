#!/bin/sh
# stonith_admin-fence-peer.sh: a cluster manager resets the peer.
#
# drbd.conf: handlers { fence-peer "/usr/lib/drbd/stonith_admin-fence-peer.sh"; }
# Part of drbdd(8). It asks Pacemaker, and as rhcs_fence the cman of older Red Hat clusters. drbdadm tells of the
# resource by DRBD_RESOURCE, DRBD_PEERS and DRBD_CONF. Exit codes: 7 the peer was reset, 1 it was not, and
# applications go on waiting.

say() { timeout 2 logger -t "${0##*/}[$$]" -p daemon.warning -- "$1" 2>/dev/null || echo "$1" >&2; }
die() {
	say "$1"
	exit 1
}

case ${0##*/} in
rhcs_fence*) manager=cman tool=fence_node ;;
*) manager=Pacemaker tool=stonith_admin ;;
esac
: "${DRBD_PEERS:=${DRBD_PEER-}}"
if [ -z "${DRBD_RESOURCE-}" ] || [ -z "$DRBD_PEERS" ]; then
	die "DRBD_RESOURCE or DRBD_PEERS is not set: this script is a drbd.conf handler and must be run by drbdadm"
fi
command -v $tool >/dev/null || die "$manager is not installed ($tool is missing); $DRBD_PEERS was not fenced"

# The node that has the good data resets the other.
disks=$(drbdadm ${DRBD_CONF:+-c "$DRBD_CONF"} dstate "$DRBD_RESOURCE" 2>/dev/null)
if [ -z "$disks" ] || echo "$disks" | grep -qv '^UpToDate/'; then
	die "$DRBD_RESOURCE is not UpToDate on this node ($(echo "$disks" | tr '\n' ' ')): $DRBD_PEERS was not fenced"
fi
for peer in $DRBD_PEERS; do
	case $tool in
	fence_node) said=$(fence_node -v "$peer" 2>&1) ;;
	*) said=$(stonith_admin --tolerance 5s --tag drbd --fence "$peer" 2>&1) ;;
	esac || die "$manager could not fence $peer: $said"
	say "$manager has fenced $peer"
done
exit 7
