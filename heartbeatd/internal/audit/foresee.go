package audit

import "example.org/classicha.git/heartbeatd/config"

// NoMetadata is part of the finding for a disk on which the mirror has not been created.
const NoMetadata = "has no DRBD metadata"

// ForeseeData returns what Check will find about the data of the services, once the present contents of each mount
// point have been copied onto its file system.
func (h *Host) ForeseeData(c *config.Config) config.Findings {
	if c.Resources == nil {
		return nil
	}
	a := &audit{Host: h, conf: c, groups: c.Resources.Groups}
	a.findFilesystems()
	for _, f := range a.filesystems {
		f.mounted = true
	}
	for _, s := range a.services() {
		a.checkData(s)
	}
	return a.found
}
