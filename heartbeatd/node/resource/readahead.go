package resource

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/heartbeatd/catalog"
	"example.org/classicha.git/internal/mounts"
)

// A database replays its log from a cold cache, and waits for each read. The devices of its group therefore get a larger
// read-ahead while it starts. No other service does, because a file keeps the value with which it was opened. None of this can
// fail a start.

const startReadAhead = 8192 // sectors

// boostStart is called before resource i starts, and its result afterwards.
func (r *Runner) boostStart(g Group, i int) (started func()) {
	var raised []func()
	if row := databaseOf(g.Resources[i]); row != nil && row.ReadAhead {
		for _, res := range g.Resources[:i] {
			if restore := r.raiseReadAhead(res.Spec()); restore != nil {
				raised = append(raised, restore)
			}
		}
	}
	return func() {
		for _, restore := range raised {
			restore()
		}
	}
}

// raiseReadAhead returns the function that puts the old value back, or nil.
func (r *Runner) raiseReadAhead(spec catalog.Spec) (restore func()) {
	if spec.Kind != catalog.Mount {
		return nil
	}
	device := spec.FS.Device
	table, _ := mounts.Read(mounts.Self)
	if m := mounts.Holding(table, filepath.Clean(spec.FS.Dir)); m != nil && m.Mountpoint == filepath.Clean(spec.FS.Dir) {
		device = m.Source
	}
	old := 0
	if onDevice(device, func(fd int) (err error) { old, err = unix.IoctlGetInt(fd, unix.BLKRAGET); return err }) != nil {
		return nil
	}
	// A daemon that was killed during a start has left the old value in this file.
	note := filepath.Join(r.tmpDir(), "read-ahead"+strings.ReplaceAll(device, "/", "-"))
	text, _ := os.ReadFile(note)
	if noted, err := strconv.Atoi(string(text)); err == nil && old == startReadAhead {
		old = noted
	}
	if old >= startReadAhead || os.MkdirAll(r.tmpDir(), 0o755) != nil || os.WriteFile(note, []byte(strconv.Itoa(old)), 0o600) != nil {
		return nil
	}
	_ = onDevice(device, func(fd int) error { return unix.IoctlSetInt(fd, unix.BLKRASET, startReadAhead) })
	return func() {
		err := onDevice(device, func(fd int) error {
			if now, err := unix.IoctlGetInt(fd, unix.BLKRAGET); err != nil || now != startReadAhead { // A script has chosen a value.
				return err
			}
			return unix.IoctlSetInt(fd, unix.BLKRASET, old)
		})
		if err != nil {
			r.log(entityRM, "WARN", fmt.Sprintf("the read-ahead of %s was not set back to %d sectors: %v", device, old, err))
			return
		}
		_ = os.Remove(note)
	}
}

// onDevice keeps a device open only briefly, because an open mirror cannot be demoted.
func onDevice(device string, use func(fd int) error) error {
	if !strings.HasPrefix(device, "/dev/") {
		return unix.ENOTBLK
	}
	fd, err := unix.Open(device, unix.O_RDONLY|unix.O_NONBLOCK|unix.O_CLOEXEC, 0)
	if err != nil {
		return err
	}
	defer func() { _ = unix.Close(fd) }()
	return use(fd)
}
