#!/bin/sh
# Pacemaker with IPMI fencing and drbdd. The monitors have the intervals that their agents suggest.
# An argument selects short timings, and fencing that does not wait for the power-on.
# If $arbiter names a host, SBD and a quorum device on that host take the place of IPMI.
version=$(ls /usr/lib/postgresql) arbiter=

start_qnetd() {
	echo 'COROSYNC_QNETD_OPTIONS="-s off"' >/etc/default/corosync-qnetd
	systemctl enable --now corosync-qnetd
}

# The watchdog must outlast the quorum device's sync_timeout, which is 30 s by default. Tuned, it has the 4 s of ours.
watchdog_timeout() { if [ -n "$1" ]; then echo 4; else echo 35; fi; }

prepare_sbd() {
	printf '%s\n' SBD_WATCHDOG_DEV=/dev/watchdog "SBD_WATCHDOG_TIMEOUT=$(watchdog_timeout "$1")" SBD_PACEMAKER=yes SBD_STARTMODE=always \
		SBD_SYNC_RESOURCE_STARTUP=yes SBD_MOVE_TO_ROOT_CGROUP=no SBD_OPTS=-R >/etc/default/sbd
	mkdir -p /etc/systemd/system/sbd.service.d
	# The kernel is the host's, so sbd gets neither sysrq nor reboot(2). Only the lab's watchdog resets the machine.
	printf '%s\n' '[Service]' ProtectKernelTunables=yes CapabilityBoundingSet=~CAP_SYS_BOOT >/etc/systemd/system/sbd.service.d/lab.conf
	systemctl enable sbd corosync-qdevice
}

prepare_node() {
	(umask 77 && printf '%0256d' 7 >/etc/corosync/authkey)
	votes='two_node: 1'
	if [ -n "$arbiter" ]; then
		votes="device {;model: net;votes: 1;${1:+timeout: 1000;sync_timeout: 3000;}net {;host: $arbiter;algorithm: ffsplit;tls: off;};}"
		prepare_sbd "$1"
	fi
	# Corosync gets no real-time priority, because the kernel is the host's.
	tr ';' '\n' >/etc/corosync/corosync.conf <<END
totem {;version: 2;cluster_name: shop;crypto_cipher: aes256;crypto_hash: sha256;${1:+token: 1000};}
logging {;to_syslog: yes;}
system {;sched_rr: no;move_to_root_cgroup: no;allow_knet_handle_fallback: yes;}
quorum {;provider: corosync_votequorum;$votes;}
nodelist {
node {;name: serv-a;nodeid: 1;ring0_addr: 192.0.2.11;ring1_addr: 198.51.100.11;}
node {;name: serv-b;nodeid: 2;ring0_addr: 192.0.2.12;ring1_addr: 198.51.100.12;}
}
END
	cat >/etc/drbd.conf <<END
resource r0 {
	net { protocol C; tls yes; cram-hmac-alg sha1; shared-secret "5d1c7e90b3a24f68c07e19d4a6b83f52e1907c4d"; ${1:+timeout 9; ping-int 1;} }
	disk { fencing resource-and-stonith; resync-rate 33M; c-max-rate 300M; rs-discard-granularity 262144; }
	handlers { fence-peer "/usr/lib/drbd/crm-fence-peer.sh"; unfence-peer "/usr/lib/drbd/crm-unfence-peer.sh"; }
	device /dev/drbd0; disk /dev/sdb; meta-disk internal;
	on serv-a { address 198.51.100.11:7788; }
	on serv-b { address 198.51.100.12:7788; }
}
END
	systemctl disable postgresql drbd
	systemctl stop "postgresql@$version-main"
	systemctl enable corosync pacemaker
	systemctl enable --now drbdd
	drbdadm create-md --force r0
	drbdadm up r0
}

copy_data() {
	drbdadm wait-connect r0
	drbdadm new-current-uuid --clear-bitmap r0/0
	drbdadm primary r0
	mkfs.ext4 -q /dev/drbd0
	mount /dev/drbd0 /mnt
	cp -aT /var/lib/postgresql /mnt
	umount /mnt
	drbdadm secondary r0
}

# attributes ELEMENT ID NAME=VALUE...
attributes() (
	element=$1 id=$2
	shift 2
	echo "<$element id='$id-$element'>"
	for pair; do echo "<nvpair id='$id-${pair%%=*}' name='${pair%%=*}' value='${pair#*=}'/>"; done
	echo "</$element>"
)

# primitive ID AGENT INTERVAL NAME=VALUE...
primitive() (
	id=$1 interval=$3 role=
	case $2 in
	*:*) echo "<primitive id='$id' class='ocf' provider='${2%:*}' type='${2#*:}'>" ;;
	*) echo "<primitive id='$id' class='stonith' type='$2'>" ;;
	esac
	shift 3
	attributes instance_attributes "$id" "$@"
	echo "<operations>"
	for op in start stop; do echo "<op id='$id-$op' name='$op' interval='0' timeout='120s'/>"; done
	if [ "$id" = mirror ]; then
		role="role='Promoted'"
		echo "<op id='promote' name='promote' interval='0' timeout='120s'/>"
		echo "<op id='unpromoted' name='monitor' interval='11s' timeout='60s' role='Unpromoted'/>"
	fi
	echo "<op id='$id-monitor' name='monitor' interval='$interval' timeout='60s' $role/></operations></primitive>"
)

# bmc NODE ADDRESS [TUNED]
bmc() {
	primitive "fence-$1" fence_ipmilan 60s "pcmk_host_list=$1" "ip=$2" username=admin password=bmc-secret lanplus=1 cipher=3 \
		${3:+power_wait=0} ${3:+pcmk_reboot_action=off}
}

add_resources() {
	timeout 120 sh -c 'until crm_mon -1 | grep -F "Online: [ serv-a serv-b"; do sleep 1; done'
	bin=/usr/lib/postgresql/$version/bin every=${1:+1s}
	devices="$(bmc serv-a 203.0.113.11 "$1")$(bmc serv-b 203.0.113.12 "$1")"
	bans='<rsc_location id="not-a" rsc="fence-serv-a" node="serv-a" score="-INFINITY"/>
<rsc_location id="not-b" rsc="fence-serv-b" node="serv-b" score="-INFINITY"/>'
	if [ -n "$arbiter" ]; then
		devices='' bans=''
		crm_attribute --name stonith-watchdog-timeout --update $((2 * $(watchdog_timeout "$1")))
	fi
	cibadmin --modify --scope configuration --xml-pipe <<END
<configuration><resources>
$devices
<clone id="mirror-clone">
$(attributes meta_attributes clone promotable=true clone-max=2 notify=true)
$(primitive mirror drbdd:drbd 10s drbd_resource=r0)
</clone><group id="db">
$(attributes meta_attributes db resource-stickiness=100)
$(primitive files heartbeat:Filesystem 20s device=/dev/drbd0 directory=/var/lib/postgresql fstype=ext4)
$(primitive vip heartbeat:IPaddr2 10s ip=192.0.2.10 cidr_netmask=24)
$(primitive pg heartbeat:pgsql "${every:-30s}" "pgctl=$bin/pg_ctl" "psql=$bin/psql" "pgdata=/var/lib/postgresql/$version/main" \
	socketdir=/var/run/postgresql "config=/etc/postgresql/$version/main/postgresql.conf" "logfile=/var/log/postgresql/postgresql-$version-main.log")
</group></resources><constraints>
<rsc_colocation id="with" rsc="db" with-rsc="mirror-clone" with-rsc-role="Promoted" score="INFINITY"/>
<rsc_order id="after" first="mirror-clone" first-action="promote" then="db" then-action="start"/>
$bans
</constraints></configuration>
END
}
