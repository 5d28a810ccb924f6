package host

import (
	"context"

	"example.org/classicha.git/heartbeatd/admin/storage"
)

// Setup has the requests that only a new cluster or a new mirror needs.
type Setup interface {
	// RequireMirror fails unless drbd.conf defines the resource of a job with its device and disk.
	RequireMirror(ctx context.Context, job *storage.Job) error
	// HandOverConf makes r.ConfPath a link to drbd.conf, because the handlers of a mirror read the file from which it was
	// brought up.
	HandOverConf(ctx context.Context, r Mirror) error
	// RemoveConf removes r.ConfPath.
	RemoveConf(ctx context.Context, r Mirror) error
}

func (m *machine) RequireMirror(ctx context.Context, job *storage.Job) error {
	_, err := m.read(ctx, "setup.defines", job.Resource(), job.Device(), job.Disk)
	return err
}

func (m *machine) HandOverConf(ctx context.Context, r Mirror) error {
	return m.change(ctx, "setup.hand_over", r.ConfPath())
}

func (m *machine) RemoveConf(ctx context.Context, r Mirror) error {
	return m.change(ctx, "setup.remove", r.ConfPath())
}
