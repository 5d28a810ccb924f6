package host

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/heartbeatd/admin/storage"
	"example.org/classicha.git/internal/infile"
	"example.org/classicha.git/internal/mounts"
)

func (l *local) Outside(ctx context.Context, disk string) (storage.Outside, error) {
	var o storage.Outside
	units, _ := filepath.Glob(UnitDir + "/standalone-*.service")
	dropIns, _ := filepath.Glob(UnitDir + "/*.d/" + storage.StandaloneDropIn)
	for _, file := range append(units, dropIns...) {
		text, err := infile.Read(file, infile.Config)
		if err != nil {
			return o, err
		}
		o.Files = append(o.Files, storage.UnitFile{Name: strings.TrimPrefix(file, UnitDir+"/"), Text: string(text)})
	}
	table, err := mounts.Read(mounts.Self)
	if err != nil {
		return o, err
	}
	var st unix.Stat_t
	isDisk := unix.Stat(disk, &st) == nil && st.Mode&unix.S_IFMT == unix.S_IFBLK
	for _, m := range table {
		onDisk := isDisk && unix.Mkdev(uint32(m.Major), uint32(m.Minor)) == uint64(st.Rdev) //nolint:unconvert // Its type depends on the architecture.
		if backing, err := os.ReadFile(fmt.Sprintf("/sys/dev/block/%d:%d/loop/backing_file", m.Major, m.Minor)); err == nil && !isDisk {
			onDisk = l.SameFile(strings.TrimSuffix(string(backing), "\n"), disk)
		}
		o.Mounts = append(o.Mounts, storage.Mount{Source: m.Source, Dir: m.Mountpoint, Root: m.Root, OnDisk: onDisk})
	}
	o.Fstab, err = l.ReadText(ctx, Fstab)
	return o, err
}

func (m *machine) UninstallUnits(ctx context.Context, files []storage.UnitFile) error {
	var c calls
	for _, f := range files {
		if f.IsUnit() {
			c.add("end_unit", UnitDir, f.Name)
		}
	}
	for _, f := range files {
		c.add("rm", "-f", UnitDir+"/"+f.Name)
	}
	return m.change(ctx, "units.each", append(c, "sync -f /etc", "systemctl daemon-reload")...)
}
