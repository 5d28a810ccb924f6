package daemon

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
)

// What a cluster manager has to know of a daemon that does not answer.

// MachineSettings are those of a daemon that is started without options.
func MachineSettings() Settings {
	set := DefaultSettings()
	if data, err := os.ReadFile(settingsFile); err == nil {
		_, _ = ReadSettings(settingsFile, data, &set) // a mistake is told by the daemon, which does not start with it
	}
	return set
}

// Remembers tells whether the next daemon will go on with a resource that the last one had.
func (set Settings) Remembers(name string) (bool, error) {
	data, err := os.ReadFile(set.stateFile())
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	var in saved
	if err == nil {
		err = json.Unmarshal(data, &in)
	}
	if err != nil {
		return false, fmt.Errorf("read %s: %w", set.stateFile(), err)
	}
	return slices.ContainsFunc(in.Resources, func(r savedResource) bool { return r.Name == name }), nil
}
