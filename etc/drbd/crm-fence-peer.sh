#!/bin/sh
# crm-fence-peer.sh: Pacemaker makes a DRBD resource Primary nowhere else while the peer may have old data.
#
# drbd.conf: handlers { fence-peer "/usr/lib/drbd/crm-fence-peer.sh [OPTION...]"; unfence-peer "/usr/lib/drbd/crm-unfence-peer.sh"; }
# Part of drbdd(8). It places a constraint, and crm-unfence-peer.sh removes it when both disks are good again. Name and
# content are those of drbd-utils, so the peer may use either. drbdadm tells of the resource by DRBD_RESOURCE,
# DRBD_PEER and DRBD_CONF. For fence-peer the exit code says: 4 the peer is fenced, 5 it is not reachable, 7 Pacemaker
# has reset it; 1 nobody knows, and applications go on waiting.

prog=${0##*/}
facility=local5 prefix=drbd-fence-by-handler role=Master attribute='#uname' timeout=90 dc_timeout=20 hiccup=0
lock_dir=/run/drbd/lock lock_file='' lock_wait=120 lock_needed='' quiet='' owner_only='' forced='' master=''

say() { timeout 2 logger -t "${prog}[$$]" -p "$facility.info" -- "$1" 2>/dev/null || echo "$1" >&2; }
die() {
	say "$1"
	exit 1
}
now() { date +%s; }
begin=$(now)
passed() { [ $(($(now) - begin)) -ge "$1" ]; }

# The resource agent has options of its own for the calls that it makes.
set -f
# shellcheck disable=SC2086 # several
set -- "$@" ${OCF_RESKEY_unfence_extra_args-}
while [ $# -gt 0 ]; do
	option=$1 value=
	shift
	case $option in
	--*=*) value=${option#*=} option=${option%%=*} ;;
	-[rilaptd] | --resource | --master-id | --role | --fencing-attribute | --id-prefix | --timeout | --dc-timeout | --logfacility | --net*-hickup | \
		--flock-timeout | --lock-dir | --lock-file)
		value=${1-}
		[ $# = 0 ] || shift
		;;
	esac
	case $option in
	-r | --resource) DRBD_RESOURCE=$value ;;
	-i | --master-id) master=$value ;;
	-l | --role) role=$value ;;
	-a | --fencing-attribute) attribute=$value ;;
	-p | --id-prefix) prefix=$value ;;
	-t | --timeout) timeout=$value ;;
	-d | --dc-timeout) dc_timeout=$value ;;
	--net-hickup | --network-hickup) hiccup=$value ;;
	--logfacility) facility=$value ;;
	--flock-timeout) lock_wait=$value ;;
	--flock-required) lock_needed=yes ;;
	--lock-dir) lock_dir=$value ;;
	--lock-file) lock_file=$value ;;
	--quiet) quiet=yes ;;
	--unfence-only-if-owner-match) owner_only=yes ;;
	--unreachable-peer-is-outdated) [ ! -t 0 ] || forced=yes ;; # for somebody who types it, not for drbd.conf
	--suicide-on-failure-if-primary) say "$option is ignored: applications wait until the peer is fenced, so the data cannot diverge" ;;
	*) say "$option is not a known option and is ignored" ;;
	esac
done
for seconds in "$timeout" "$dc_timeout" "$hiccup" "$lock_wait"; do
	case $seconds in '' | *[!0-9]*) die "'$seconds' is not a valid number of seconds" ;; esac
done
[ -n "${DRBD_RESOURCE-}" ] || die "DRBD_RESOURCE is not set: this script is a drbd.conf handler and must be run by drbdadm"
export DRBD_RESOURCE
command -v cibadmin >/dev/null || die "Pacemaker is not installed (cibadmin is missing); the peer was not fenced"

# One of a resource at a time. The lock file is private, because any user who can open it can delay fencing.
case ${lock_file:=fence.$(echo "$DRBD_RESOURCE" | tr / _)} in
NONE | /*) ;;
*) lock_file=$lock_dir/$lock_file ;;
esac
lock() { mkdir -p "${lock_file%/*}" && (umask 077 && true >>"$lock_file") && exec 9>>"$lock_file" && flock -w "$lock_wait" 9; }
[ "$lock_file" = NONE ] || lock 2>/dev/null || [ -z "$lock_needed" ] || die "$lock_file is locked; the peer was not fenced"

# disks has a line OURS/PEER for each volume; all tells whether each is like that.
look() { disks=$(drbdadm ${DRBD_CONF:+-c "$DRBD_CONF"} dstate "$DRBD_RESOURCE" 2>/dev/null); }
all() { [ -n "$disks" ] && ! echo "$disks" | grep -Eqv "$1"; }

# of PROGRAM runs awk over the cluster's information, which has one tag in a line; attr(NAME) is an attribute of it.
of() {
	echo "$cib" | awk 'function attr(n) { return match($0, " " n "=\"[^\"]*\"") ? substr($0, RSTART + length(n) + 3, RLENGTH - length(n) - 4) : "" }'"$1"
}
quoted() { printf %s "$1" | sed 's/&/\&amp;/g; s/</\&lt;/g; s/"/\&quot;/g'; }

cib=$(cibadmin -Ql 2>&1) || die "Pacemaker does not respond: $cib"
# shellcheck disable=SC2016 # awk's
: "${master:=$(of '/<(clone|master) / { id = attr("id") }
	/<nvpair / && attr("name") == "drbd_resource" && attr("value") == ENVIRON["DRBD_RESOURCE"] && id != "" { print id; exit }')}"
[ -n "$master" ] || die "Pacemaker has no clone with the drbd_resource $DRBD_RESOURCE"
case $prefix in *-"$DRBD_RESOURCE") ;; *) prefix=$prefix-$DRBD_RESOURCE ;; esac
export CONSTRAINT="$prefix-$master"
me=$(uname -n)
if [ "$attribute" != '#uname' ] && value=$(crm_attribute -Q -t nodes -n "$attribute" 2>/dev/null); then
	mine="$attribute $value"
else
	mine="#uname $me"
fi

# placed is who may be Primary by the constraint that is there.
placed() {
	# shellcheck disable=SC2016
	of '/<rsc_location / { here = attr("id") == ENVIRON["CONSTRAINT"] }
		here && /<expression / { print attr("attribute") " " attr("value") }
		/<\/rsc_location>/ { here = 0 }'
}
place() {
	why=$1
	set -- "$(quoted "$master")" "$(quoted "$prefix")" "$(quoted "${mine%% *}")" "$(quoted "${mine#* }")"
	said=$(cibadmin -C -o constraints -X "<rsc_location rsc=\"$1\" id=\"$2-$1\"><rule role=\"$(quoted "$role")\" score=\"-INFINITY\" id=\"$2-rule-$1\">\
<expression attribute=\"$3\" operation=\"ne\" value=\"$4\" id=\"$2-expr-$1\"/></rule></rsc_location>" 2>&1) || {
		say "the constraint $CONSTRAINT could not be placed: $said"
		return 1
	}
	say "only $me may be Primary of $DRBD_RESOURCE now: $why"
}
unplace() {
	said=$(cibadmin -D -X "<rsc_location rsc=\"$(quoted "$master")\" id=\"$(quoted "$CONSTRAINT")\"/>" 2>&1) || die "the constraint $CONSTRAINT could not be removed: $said"
}

case $prog in crm-unfence-peer*)
	there=$(placed)
	look
	if [ -z "$there" ]; then
		[ -n "$quiet" ] || say "there is no constraint $CONSTRAINT"
	elif [ -n "$owner_only" ] && [ "$there" != "$mine" ]; then
		say "the constraint $CONSTRAINT belongs to another node and was not removed"
	elif all '^UpToDate/UpToDate$'; then
		unplace
		say "the constraint $CONSTRAINT was removed: both disks are UpToDate"
	else
		die "the constraint $CONSTRAINT was not removed: the disks are $(echo "$disks" | tr '\n' ' ')"
	fi
	exit 0
	;;
esac

# ask waits for a word of the cluster on the peer: reachable, fenced, unreachable or unknown.
ask() {
	while :; do
		until cib=$(cibadmin -Q -t 5 2>/dev/null); do
			peer=unknown
			! passed "$dc_timeout" || return
			sleep 1
		done
		# shellcheck disable=SC2016
		peer=$(of '/<nvpair / && attr("name") ~ /^(stonith|fencing)[-_]enabled$/ && !(newer && attr("name") ~ /^stonith/) {
				stonith = tolower(attr("value")) !~ /^(no|n|false|0|off)$/; told = 1; newer = attr("name") ~ /^fencing/
			}
			/<node_state / && attr("uname") == ENVIRON["DRBD_PEER"] { crmd = attr("crmd"); member = attr("in_ccm"); expected = attr("expected") }
			END {
				on = crmd == "online" || crmd + 0 > 0; in_it = member == "true" || member + 0 > 0
				if (!told) stonith = 1
				if (on) print "online"
				else if (!in_it && member != "" && expected == "down") print "fenced"
				else print stonith ? "wait" : "unreachable"
			}')
		case $peer in
		fenced | unreachable) return ;;
		online)
			# Up to Pacemaker 2.0.5 the timeout is in milliseconds, and 2.0.5 refuses a unit. Later the default is seconds.
			answer_time=5000ms
			crmadmin -t "$answer_time" --version >/dev/null 2>&1 || answer_time=5000
			case $(crmadmin -t "$answer_time" -S "${DRBD_PEER-}" 2>/dev/null) in *': ok' | *'(ok)'*)
				peer=reachable
				return
				;;
			esac
			;;
		esac
		peer=unknown
		! passed "$timeout" || return
		sleep 2
	done
}

there=$(placed)
if [ -z "$there" ]; then
	export DRBD_PEER="${DRBD_PEER-}"
	ask
	while [ "$peer" = reachable ] && ! passed "$hiccup"; do # the connection may come back
		sleep 1
		ask
	done
	look
	state="the peer is $peer, the disks are $(echo "$disks" | tr '\n' ' ')"
	if all '/UpToDate$'; then
		die "the peer was not fenced: $state"
	elif [ "$peer" = reachable ] && all '^(UpToDate|Consistent)/'; then
		code=4
	elif [ "$peer" = fenced ] && all '^UpToDate/'; then
		code=7
	elif all '^UpToDate/' || [ -n "$forced" ] && all '^(UpToDate|Consistent)/'; then
		code=5
	elif [ -z "$disks" ] || all '^Unconfigured'; then
		die "the peer was not fenced: $DRBD_RESOURCE is not up on this node"
	else
		say "no constraint was placed: $state"
		exit 5
	fi
	if place "$state"; then
		look
		if [ $code != 5 ] && all '/UpToDate$'; then
			unplace
			die "the peer has reconnected, so the constraint $CONSTRAINT was removed"
		fi
		exit $code
	fi
	cib=$(cibadmin -Ql 2>/dev/null)
	there=$(placed) # the peer may have been faster
fi
[ "$there" != "$mine" ] || exit 4
die "the peer was not fenced: this node could not place the constraint ${CONSTRAINT}${there:+, which lets only ${there#* } be Primary}"
