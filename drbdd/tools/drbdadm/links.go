package drbdadm

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"example.org/classicha.git/drbdd/blockdev/devnode"
)

func (t *tool) udevNames(x target) (resource, device, disk string) {
	resource = x.res.Name
	if !x.vol.Implicit || t.conf.Global.UdevAlwaysUseVNR {
		resource = fmt.Sprintf("%s/%d", resource, x.vol.Number)
	}
	device = fmt.Sprintf("drbd%d", x.vol.Minor)
	if x.vol.Device != "" {
		device = strings.TrimPrefix(x.vol.Device, "/dev/")
	}
	return resource, device, strings.TrimPrefix(x.vol.Disk, "/dev/")
}

// link gives a device the names that the udev rules of DRBD would give it. The device works without them, so it never fails.
func (t *tool) link(x target) (int, error) {
	node := filepath.Join(t.env.DevDir, "drbd"+minorOf(x.vol))
	if _, err := os.Stat(node); err != nil || t.dry || t.env.DevDir == "" {
		return 0, nil
	}
	resource, device, disk := t.udevNames(x)
	names := []string{"drbd/by-res/" + resource}
	if strings.HasPrefix(device, "drbd_") {
		names = append(names, device)
	}
	if disk != "" && !x.vol.Diskless() {
		names = append(names, "drbd/by-disk/"+disk)
	}
	warn := func(format string, args ...any) {
		_, _ = fmt.Fprintf(t.err, "%s: %s\n", t.prog, fmt.Sprintf(format, args...))
	}
	if err := devnode.SetLinks(node, names, warn); err != nil {
		warn("cannot create the links to %s: %v", node, err)
	}
	return 0, nil
}

// primary renews the links, because drbd.conf may have been edited since the device came up.
func (t *tool) primary(x target) (int, error) {
	if code, err := simple("primary", medium)(t, x); code != 0 || err != nil {
		return code, err
	}
	return t.link(x)
}
