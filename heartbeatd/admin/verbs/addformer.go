package verbs

import (
	"cmp"
	"context"
	"strings"

	"example.org/classicha.git/heartbeatd/admin/setup"
	"example.org/classicha.git/heartbeatd/admin/storage"
)

// findFormer returns what gives the services their volumes and addresses now, or nil. It completes the request from that.
func (c *call) findFormer(ctx context.Context, r *groupRequest) (*storage.Former, error) {
	a := setup.Answers{Layout: r.Layout}
	for _, word := range r.Services {
		if err := a.AddService(word); err != nil {
			return nil, usageError("%v", err)
		}
	}
	disk, _, named := strings.Cut(r.Disk, ":/")
	if r.Disk != "" {
		_ = a.SetDisk(r.Disk) // The directories may follow from the volume.
	}
	outside, err := c.Here.Outside(ctx, disk)
	if err != nil {
		return nil, err
	}
	f, err := outside.Former(c.setupCluster(a.Job()).Targets(), a.Job().Dirs(), r.VIP)
	if f == nil {
		return nil, err
	}
	if dirs := f.Dirs(); r.Disk != "" && !named && len(dirs) > 0 && (f.InPlace || a.Disk == "") {
		r.Disk += ":" + strings.Join(dirs, ",")
	}
	for _, address := range f.Addresses() {
		if r.VIP == "" {
			r.VIP = address.String()
		} else if !strings.HasPrefix(r.VIP, address.Addr().String()+"/") {
			c.Printf("Warning: %s loses the address %s.", c.Local, address.Addr())
		}
	}
	r.Sync = r.Sync || f.Syncs()
	if f.InPlace {
		own, err := c.Here.Disk(ctx, disk)
		if kept := own.FS(); err == nil && cmp.Or(r.FSType, kept) != kept && own.UUID != "" {
			return nil, usageError("%s has %s, which stays in place; omit --fstype, or name an empty disk", disk, kept)
		}
		f.UUID, r.FSType = own.UUID, own.FS()
		return f, err
	}
	return f, nil
}
