# drbdd: the package. build.sh adds its contents.
name: drbdd
version: ${VERSION}
release: "1"
arch: ${ARCH}
section: admin
maintainer: ${MAINTAINER}
license: Apache-2.0
description: |
  replicated block devices, compatible with DRBD 8.4
  drbdd implements DRBD 8.4 in user space: the protocol, the metadata format,
  drbd.conf and the commands. It does not need the DRBD kernel module. The peer
  may run drbdd or the kernel's DRBD.
disable_globbing: true

overrides:
  deb:
    depends: ["init-system-helpers (>= 1.51)", mount]
    suggests: [heartbeatd]
    provides: [drbd-utils]
    # Not "replaces": see heartbeatd.yaml. Here it is /sbin as well.
    conflicts: [drbd-utils, drbd8-utils]
    scripts:
      preinstall: ../scripts/deb.preinst
      postinstall: ../scripts/deb.postinst
      preremove: ../scripts/deb.prerm
      postremove: ../scripts/deb.postrm
  rpm:
    # Names of packages differ between the distributions; what is meant belongs to each base system.
    # On the RHEL family, chkconfig has the link /etc/init.d, and the helper that systemctl needs for a unit with an init script.
    depends: [/bin/sh, (chkconfig if system-release)]
    recommends: [util-linux]
    suggests: [heartbeatd]
    provides: [drbd-utils]
    conflicts: [drbd-utils, drbd]
    scripts:
      postinstall: ../scripts/rpm.post
      preremove: ../scripts/rpm.preun
      postremove: ../scripts/rpm.postun

rpm:
  summary: replicated block devices, compatible with DRBD 8.4
  buildhost: localhost
