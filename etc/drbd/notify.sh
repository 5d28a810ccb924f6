#!/bin/sh
# notify.sh: tell somebody by mail what happened to a DRBD resource.
#
# drbd.conf: handlers { split-brain "/usr/lib/drbd/notify-split-brain.sh [--logfacility FACILITY] [ADDRESS]"; }
# The links beside it say by their names what happened; ADDRESS is root if it is left out. drbdadm tells of the
# resource by DRBD_RESOURCE, DRBD_VOLUME, DRBD_MINOR and DRBD_PEER. It mends nothing, and reboots nothing.

facility=local5
to=
while [ $# -gt 0 ]; do
	case $1 in
	-l | --logfacility)
		facility=${2:-$facility}
		[ $# -lt 2 ] || shift
		;;
	--logfacility=*) facility=${1#*=} ;;
	-l?*) facility=${1#-l} ;;
	--) ;;
	-*)
		echo "${0##*/}: $1 is not an option" >&2
		exit 1
		;;
	*) to="$to $1" ;;
	esac
	shift
done
to=${to:- root}

say() { timeout 2 logger -t "${0##*/}[$$]" -p "$facility.info" -- "$1" 2>/dev/null || echo "$1" >&2; }

if [ -z "${DRBD_RESOURCE-}" ]; then
	say "DRBD_RESOURCE is not set: this script is a drbd.conf handler and must be run by drbdadm"
	exit 1
fi
here=$(uname -n)
what=$DRBD_RESOURCE${DRBD_VOLUME:+/$DRBD_VOLUME}
device=${DRBD_MINOR:+ (drbd$(echo "$DRBD_MINOR" | sed 's/ /, drbd/g'))}
peer=${DRBD_PEER:-its peer}

case ${0##*/} in
*split-brain.sh)
	subject="split brain of $what"
	text="$here and $peer both changed the data while they were disconnected, so replication has stopped.
You must discard the changes of one node. Run drbdadm split-brain $DRBD_RESOURCE to see the changes and the commands."
	;;
*out-of-sync.sh)
	subject="$what differs between $here and $peer"
	text="Online verify found blocks that differ; the drbd log lists them.
They are not copied until you choose the good copy. Run drbdadm status $DRBD_RESOURCE to see the commands."
	;;
*io-error.sh)
	subject="I/O error on the backing disk of $what on $here"
	text="The disk${DRBD_LL_DISK:+ $DRBD_LL_DISK} reported an error. See the drbd log and dmesg for details."
	;;
*pri-lost-after-sb.sh)
	subject="$what on $here is Primary and must discard its changes after a split brain"
	text="The after-sb policies in drbd.conf chose the data of $peer."
	;;
*pri-lost.sh)
	subject="$what on $here is Primary but needs a resync from $peer"
	text="$peer has the newer data."
	;;
*pri-on-incon-degr.sh)
	subject="$what on $here is Primary without up-to-date data"
	text="The local disk is not up to date, and $peer cannot be reached. Applications get I/O errors or hang."
	;;
*emergency-reboot.sh)
	subject="$here is about to be rebooted because of $what"
	text="A handler in ${DRBD_CONF:-drbd.conf} requests this action."
	;;
*emergency-shutdown.sh)
	subject="$here is about to be shut down because of $what"
	text="A handler in ${DRBD_CONF:-drbd.conf} requests this action."
	;;
*)
	subject="unspecified event for $what on $here"
	text="${DRBD_CONF:-drbd.conf} calls ${0##*/} directly. To identify the event, call one of the notify-*.sh links in the same directory instead."
	;;
esac

say "$subject$device"
subject="DRBD: $subject"
text="$text

Resource $what$device on $here, reported by ${0##*/}."
# shellcheck disable=SC2086 # several addresses
if command -v mail >/dev/null; then
	echo "$text" | mail -s "$subject" $to
elif command -v sendmail >/dev/null; then
	printf 'To:%s\nSubject: %s\n\n%s\n' "$to" "$subject" "$text" | sendmail -i $to
else
	say "cannot send mail to$to: neither mail nor sendmail is installed"
fi
