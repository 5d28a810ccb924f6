#!/bin/sh
# This gives a Debian image the paths, units and restrictions of Enterprise Linux.
set -e
ln -sf bash /bin/sh

# PostgreSQL has no wrappers, one unit, and its configuration in the data directory.
find /usr/bin -lname '*pg_wrapper' -delete
rm -rf /etc/postgresql /var/lib/postgresql /usr/bin/pg_*cluster* /usr/bin/pg_conftool /lib/systemd/system/postgresql* \
	/lib/systemd/system-generators/postgresql-generator /etc/systemd/system/*/postgresql*
mv /usr/lib/postgresql/*/bin/* /usr/bin
ln -s /usr/lib/postgresql/*/lib/*.so /usr/lib
ln -sf postgres /usr/bin/postmaster
usermod -d /var/lib/pgsql postgres
install -d -o postgres -g postgres -m 700 /var/lib/pgsql /var/lib/pgsql/data /var/lib/pgsql/backups
cat >/lib/systemd/system/postgresql.service <<'END'
[Service]
Type=notify
User=postgres
Group=postgres
Environment=PGDATA=/var/lib/pgsql/data
ExecStart=/usr/bin/postmaster -D ${PGDATA}
ExecReload=/bin/kill -HUP $MAINPID
KillMode=mixed
KillSignal=SIGINT
TimeoutSec=0
[Install]
WantedBy=multi-user.target
END

# kernel.io_uring_disabled would also apply to the host.
mkdir -p /etc/systemd/system/drbdd.service.d /etc/systemd/system-preset /etc/tmpfiles.d
printf '[Service]\nSystemCallFilter=~io_uring_setup\nSystemCallErrorNumber=EPERM\n' >/etc/systemd/system/drbdd.service.d/no-io-uring.conf
echo 'disable heartbeat*' >/etc/systemd/system-preset/10-disable.preset

# The machines have no udev.
echo 'L /dev/disk/by-id/wwn-%H - - - - ../../sdb' >/etc/tmpfiles.d/disks.conf
