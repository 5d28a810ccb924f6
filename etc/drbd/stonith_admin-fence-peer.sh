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
	die "DRBD_RESOURCE or DRBD_PEERS is not set: this is a handler of drbd.conf, which drbdadm runs"
fi
command -v $tool >/dev/null || die "there is no $manager here: $tool is not installed. $DRBD_PEERS was not reset"

# The node that has the good data resets the other.
disks=$(drbdadm ${DRBD_CONF:+-c "$DRBD_CONF"} dstate "$DRBD_RESOURCE" 2>/dev/null)
if [ -z "$disks" ] || echo "$disks" | grep -qv '^UpToDate/'; then
	die "$DRBD_RESOURCE is not UpToDate here ($(echo "$disks" | tr '\n' ' ')): $DRBD_PEERS was not reset"
fi
for peer in $DRBD_PEERS; do
	case $tool in
	fence_node) said=$(fence_node -v "$peer" 2>&1) ;;
	*) said=$(stonith_admin --tolerance 5s --tag drbd --fence "$peer" 2>&1) ;;
	esac || die "$manager could not reset $peer: $said"
	say "$manager has reset $peer"
done
exit 7
