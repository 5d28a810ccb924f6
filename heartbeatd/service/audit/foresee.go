package audit

import (
	"example.org/classicha.git/heartbeatd/catalog"
	"example.org/classicha.git/heartbeatd/config"
)

// hb init recognizes two findings in the JSON of a peer, which may run another release. These words must not change.
const (
	// NoMetadata is part of the finding for a disk on which the mirror has not been created.
	NoMetadata = "has no DRBD metadata"
	// FenceDevice begins each finding about a fence device.
	FenceDevice = "fence device "
)

// ForeseeData returns what Check will find about cron and the data of the services, once the present contents of each mount
// point have been copied onto its file system.
func (h *Host) ForeseeData(c *config.Config) config.Findings {
	if c.Resources == nil {
		return nil
	}
	a := &audit{Host: h, conf: c, groups: c.Resources.Groups, foresees: true}
	a.findFilesystems()
	for _, f := range a.filesystems {
		if f.mounted = true; catalog.IsDRBDDevice(f.device) {
			a.mirrors = append(a.mirrors, mirror{by: f.entry})
		}
	}
	for _, s := range a.services() {
		a.checkData(s)
	}
	a.checkCron()
	return a.found
}
