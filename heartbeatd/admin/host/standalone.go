package host

import (
	"context"
	"fmt"
	"strconv"
	"strings"

	"example.org/classicha.git/heartbeatd/admin/storage"
	"example.org/classicha.git/heartbeatd/config"
)

// Standalone takes services, or a whole node, out of the cluster.
type Standalone interface {
	// ForgetMirror erases only the magic number of the metadata, and what DRBD has stored about a minor. DRBD can then no
	// longer take the disk for a current copy, and mount(8) recognizes the file system.
	ForgetMirror(ctx context.Context, minor int, disk string) error
	// StableName returns a name of a device that survives a reboot.
	StableName(ctx context.Context, device string) (string, error)
	// WriteFstab replaces Fstab, and keeps its owner and mode.
	WriteFstab(ctx context.Context, text string) error
	// InstallUnits writes files, and makes units start at boot, even those without an Install section.
	InstallUnits(ctx context.Context, files []storage.UnitFile, units []string) error
	// EndHeartbeat stops and then disables heartbeat, so that a power cut during the stop brings the cluster back.
	EndHeartbeat(ctx context.Context) error
	// EndDRBD stops and disables DRBD, as far as it is installed.
	EndDRBD(ctx context.Context) error
	// RetireCluster renames heartbeat's files and the given ones to FILE.DATE, and deletes the cluster's state.
	RetireCluster(ctx context.Context, paths []string) error

	// ArmResume makes the host run hb with these arguments when the present verb has ended or the host has booted, again
	// and again for about an hour, until it succeeds or DisarmResume is called. It does nothing without systemd.
	ArmResume(ctx context.Context, args []string) error
	DisarmResume(ctx context.Context) error
}

// These are paths on a host.
const (
	Fstab      = "/etc/fstab"
	UnitDir    = "/etc/systemd/system"
	ResumeUnit = "hb-resume.service" // It is in UnitDir.
)

// resumeText first leaves an operator some time to repeat the verb.
const resumeText = `# Written by hb, which removes this file when its command is finished.
[Unit]
Description=Finish an interrupted hb command
Wants=network-online.target
After=network-online.target

[Service]
User=root
ExecStart=/bin/sh -c 'for try in $$(seq 20); do flock -s ` + RunDir + `/lock true 2>/dev/null; sleep $$((15 * try)); [ -e ` + UnitDir + `/%%n ] || exit 0; heartbeatd hb "$$@" && exit; done' sh %s

[Install]
WantedBy=multi-user.target
`

func (m *machine) ForgetMirror(ctx context.Context, minor int, disk string) error {
	return m.change(ctx, "standalone.forget_mirror", strconv.Itoa(minor), disk)
}

func (m *machine) StableName(ctx context.Context, device string) (string, error) {
	name, err := m.read(ctx, "standalone.stable_name", device)
	return strings.TrimSuffix(name, "\n"), err
}

func (m *machine) WriteFstab(ctx context.Context, text string) error {
	_, err := m.call(ctx, request{function: "standalone.put", args: []string{"0", Fstab}, inputs: []string{text}, changes: true})
	return err
}

func (m *machine) InstallUnits(ctx context.Context, files []storage.UnitFile, units []string) error {
	var c calls
	var texts []string
	for i, f := range files {
		c.add("put", strconv.Itoa(i), UnitDir+"/"+f.Name)
		texts = append(texts, f.Text)
	}
	c.add("start_at_boot", units...)
	_, err := m.call(ctx, request{function: "standalone.each", args: c, inputs: texts, changes: true})
	return err
}

func (m *machine) EndHeartbeat(ctx context.Context) error {
	return m.change(ctx, "standalone.end_heartbeat")
}

func (m *machine) EndDRBD(ctx context.Context) error { return m.change(ctx, "standalone.end_drbd") }

func (m *machine) RetireCluster(ctx context.Context, paths []string) error {
	return m.change(ctx, "standalone.retire_cluster", append([]string{config.StateDir}, paths...)...)
}

func (m *machine) ArmResume(ctx context.Context, args []string) error {
	text := fmt.Sprintf(resumeText, storage.ExecWords(args...))
	_, err := m.call(ctx, request{function: "standalone.arm", args: []string{UnitDir, ResumeUnit}, inputs: []string{text}, changes: true})
	return err
}

func (m *machine) DisarmResume(ctx context.Context) error {
	return m.change(ctx, "standalone.disarm", UnitDir, ResumeUnit)
}
