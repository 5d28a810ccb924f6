package host

import (
	"context"
	"encoding/json"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/node/ctl"
	cause "example.org/classicha.git/heartbeatd/node/local"
	"example.org/classicha.git/heartbeatd/service/backup/job"
	"example.org/classicha.git/heartbeatd/status/health"
	"example.org/classicha.git/heartbeatd/status/overview"
)

// Upkeep restarts a host or its daemons, and runs its backups.
type Upkeep interface {
	// BootID changes with each boot.
	BootID(ctx context.Context) (string, error)
	// Rebooting reports whether Reboot has been requested since the last boot.
	Rebooting(ctx context.Context) (bool, error)
	// Reboot stops heartbeat at once, and reboots the host after it has answered.
	Reboot(ctx context.Context) error
	// ReplacedDaemons returns those of the units drbdd and heartbeat whose program has been replaced while it ran.
	ReplacedDaemons(ctx context.Context) ([]string, error)
	// RestartDaemons restarts these units. It fails if a daemon is still older than its program afterwards.
	RestartDaemons(ctx context.Context, units []string) error
	// Backup sends a request about the backup of the group HOME/KEY. action is start, cancel, or the number of lines
	// of output that the caller already has.
	Backup(ctx context.Context, group, action string) (job.Progress, error)
}

func (m *machine) BootID(ctx context.Context) (string, error) {
	id, err := m.ReadText(ctx, "/proc/sys/kernel/random/boot_id")
	return strings.TrimSpace(id), err
}

func (m *machine) Rebooting(ctx context.Context) (bool, error) {
	out, err := m.read(ctx, "upkeep.rebooting")
	return err == nil && out != "", err
}

func (m *machine) Reboot(ctx context.Context) error { return m.change(ctx, "upkeep.reboot_soon") }

func (m *machine) ReplacedDaemons(ctx context.Context) ([]string, error) {
	out, err := m.read(ctx, "upkeep.replaced", "drbdd", "heartbeat")
	return strings.Fields(out), err
}

func (m *machine) RestartDaemons(ctx context.Context, units []string) error {
	return m.change(ctx, "upkeep.restart_daemons", units...)
}

func (m *machine) Backup(ctx context.Context, group, action string) (p job.Progress, err error) {
	out, err := m.read(ctx, "upkeep.backup", group, action)
	if err == nil {
		err = json.Unmarshal([]byte(out), &p)
	}
	return p, err
}

func (l *local) Status(ctx context.Context) overview.Status {
	v, err := ctl.View(ctx, config.ControlSocket)
	if err == nil {
		if l.IsRoot() {
			v.Health = new(health.WithoutInterruption(v))
		}
		return overview.Of(v)
	}
	why := cause.Cause(err, config.ControlSocket, l.dir)
	return overview.Unknown(why.Subject, time.Now(), why)
}

func (l *local) IsRoot() bool { return IsRoot() }
