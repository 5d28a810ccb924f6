package rig

import (
	"errors"

	"example.org/classicha.git/tests/internal/modeldisk"
)

// ModelDisk is a disk in memory with fixed service times, behind a loop device. ReadAt and WriteAt
// take no time. A power cut takes nothing from it.
type ModelDisk struct {
	FileDisk
	model *modeldisk.Disk
}

// NewModelDisk puts a loop device on a modelled disk whenever the machine boots.
func NewModelDisk(d *modeldisk.Disk) *ModelDisk {
	return &ModelDisk{FileDisk: FileDisk{f: d.Memory, size: d.Size}, model: d}
}

// Plug implements Disk.
func (d *ModelDisk) Plug() (int, error) {
	served, err := d.model.Open(private)
	if err != nil {
		return 0, err
	}
	n, err := d.plug(served)
	return n, errors.Join(err, served.Close())
}

// Unplug implements Disk.
func (d *ModelDisk) Unplug(cut bool) error {
	return errors.Join(d.FileDisk.Unplug(cut), d.model.Wait())
}
