package daemon

import (
	"errors"
	"io/fs"
	"os"
	"slices"
	"strings"

	"example.org/classicha.git/internal/infile"
)

// What a cluster manager has to know of a daemon that does not answer.

// MachineSettings are those of a daemon that is started without options.
func MachineSettings() Settings {
	set := DefaultSettings()
	if data, err := infile.Read(settingsFile, infile.Config); err == nil {
		_, _ = ReadSettings(settingsFile, data, &set) // a mistake is told by the daemon, which does not start with it
	}
	return set
}

// Remembers tells whether the next daemon will go on with a resource that the last one had.
func (set Settings) Remembers(name string) (bool, error) {
	in, err := set.readState()
	if errors.Is(err, fs.ErrNotExist) && !set.hadDevices() {
		return false, nil
	}
	return slices.ContainsFunc(in.Resources, func(r savedResource) bool { return r.Name == name }), err
}

// hadDevices reports whether a daemon has had a block device since the boot. If there is no state
// file then, it could not be written, and applications may still wait on the device.
func (set Settings) hadDevices() bool {
	files, _ := os.ReadDir(set.RunDir) // without the directory there was no daemon
	return slices.ContainsFunc(files, func(f fs.DirEntry) bool { return f.Name() == "keeper" || strings.HasPrefix(f.Name(), "ublkb") })
}
