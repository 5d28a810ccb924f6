# heartbeatd: the package. build.sh adds its contents.
name: heartbeatd
version: ${VERSION}
release: "1"
arch: ${ARCH}
section: admin
maintainer: ${MAINTAINER}
license: Apache-2.0
description: |
  failover daemon, compatible with Heartbeat 3.0.6
  heartbeatd keeps a service available on two servers. The nodes exchange signed
  heartbeats over UDP or serial lines. When one node fails, the other takes over
  its virtual IPs, file systems and services. heartbeatd reads the configuration
  of Heartbeat 3.0.6, provides its commands, and can form a cluster with it.
disable_globbing: true

overrides:
  deb:
    depends: [adduser, "init-system-helpers (>= 1.51)", iproute2, mount]
    recommends: [psmisc, openssh-client]
    suggests: [drbdd, cluster-glue, resource-agents, iptables]
    provides: [heartbeat, cluster-messaging-framework]
    # Not "replaces": the original goes before this comes. Where /lib is a link to /usr/lib,
    # dpkg would otherwise remove files of this package as those of the other.
    conflicts: [heartbeat]
    # drbddisk and drbdupper are there, and /etc/ha.d/shellfuncs. For its programs: preinst.
    replaces: [drbd-utils, resource-agents]
    scripts:
      preinstall: ../scripts/deb.preinst
      postinstall: ../scripts/deb.postinst
      preremove: ../scripts/deb.prerm
      postremove: ../scripts/deb.postrm
  rpm:
    # Names of packages differ between the distributions (iproute or iproute2, shadow-utils or shadow);
    # a name that a distribution lacks is no obstacle as a recommendation.
    # On the RHEL family, chkconfig has the link /etc/init.d, and the helper that systemctl needs for a unit with an init script.
    depends: [/bin/sh, (chkconfig if system-release)]
    recommends: [iproute, iproute2, shadow-utils, shadow, util-linux, psmisc, openssh-clients]
    suggests: [drbdd]
    provides: [heartbeat]
    # The second has programs of these names at the same place, and rpm knows no diversion.
    conflicts: [heartbeat, resource-agents]
    scripts:
      postinstall: ../scripts/rpm.post
      preremove: ../scripts/rpm.preun
      postremove: ../scripts/rpm.postun

rpm:
  summary: failover daemon, compatible with Heartbeat 3.0.6
  buildhost: localhost
