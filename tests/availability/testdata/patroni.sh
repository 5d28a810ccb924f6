#!/bin/sh
# Patroni with synchronous_mode, and etcd on three machines. An argument selects the shortest timings of Patroni's manual.
address=$(ip -4 -o addr show eth0 | sed 's|.*inet \([^/]*\)/.*|\1|')

start_etcd() {
	cat >/etc/default/etcd <<END
ETCD_NAME=$(hostname)
ETCD_INITIAL_CLUSTER=serv-a=http://192.0.2.11:2380,serv-b=http://192.0.2.12:2380,client=http://192.0.2.100:2380
ETCD_LISTEN_PEER_URLS=http://$address:2380
ETCD_INITIAL_ADVERTISE_PEER_URLS=http://$address:2380
ETCD_LISTEN_CLIENT_URLS=http://$address:2379
ETCD_ADVERTISE_CLIENT_URLS=http://$address:2379
END
	systemctl enable etcd
	systemctl start --no-block etcd
}

start_patroni() {
	version=$(ls /usr/lib/postgresql)
	cat >/etc/patroni/config.yml <<END
scope: shop
name: $(hostname)
restapi: {listen: "0.0.0.0:8008", connect_address: "$address:8008"}
etcd3: {hosts: ["192.0.2.11:2379", "192.0.2.12:2379", "192.0.2.100:2379"]}
watchdog: {mode: "off"}
bootstrap:
  initdb: [data-checksums]
  dcs: {${1:+ttl: 20, loop_wait: 1, retry_timeout: 3,} synchronous_mode: true,
    postgresql: {use_pg_rewind: true, parameters: {${1:+wal_sender_timeout: 3s,} max_wal_size: 256MB}}}
postgresql:
  listen: 0.0.0.0:5432
  connect_address: $address:5432
  data_dir: /var/lib/postgresql/$version/main
  bin_dir: /usr/lib/postgresql/$version/bin
  pg_hba: [local all all peer, host all all samenet scram-sha-256, host replication all samenet scram-sha-256]
  authentication:
    superuser: {username: postgres, password: super-secret}
    replication: {username: repl, password: repl-secret}
END
	mkdir /etc/systemd/system/patroni.service.d
	cat >/etc/systemd/system/patroni.service.d/disk.conf <<END
[Service]
ExecStartPre=+/bin/sh -ec "mountpoint -q /var/lib/postgresql || mount /dev/sdb /var/lib/postgresql; chown postgres: /var/lib/postgresql"
END
	pg_dropcluster --stop "$version" main
	mkfs.ext4 -q /dev/sdb
	systemctl daemon-reload
	systemctl enable --now patroni
}
