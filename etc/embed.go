// Package etc carries the files beside it into the programs: go:embed reaches no others.
package etc

import "embed"

// Heartbeat is for heartbeatd --install.
//
//go:embed default/heartbeat ha.d init.d/heartbeat logrotate.d/heartbeat needrestart/heartbeatd.conf firewalld/heartbeatd.xml ufw/heartbeatd systemd/heartbeat*.service
var Heartbeat embed.FS

// Drbd is for drbdd --install.
//
//go:embed default/drbdd drbd drbd.conf drbd.d drbdd.cf init.d/drbd logrotate.d/drbdd needrestart/drbdd.conf firewalld/drbdd.xml ufw/drbdd ocf systemd/drbd*.service udev
var Drbd embed.FS
