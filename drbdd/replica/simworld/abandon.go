package simworld

// abandon carries out an AbandonDisk action. The I/O continues and may still change the disk much later. To the core it
// has failed, so the checkers treat the disk like one that returned an error.
func (v *nodeVol) abandon() {
	d := v.disk
	d.noteError()
	for _, io := range d.flying {
		io.abandoned = true
	}
	if v.meta.fly != nil {
		v.meta.fly.abandoned = true
	}
}

// awaitsIO reports whether the core must still wait for a Disk or Meta action.
func (v *nodeVol) awaitsIO() bool {
	w := v.disk.n.w
	for _, io := range v.disk.flying {
		if !w.except(abandonedIO, io.abandoned) {
			return true
		}
	}
	return v.meta.fly != nil && !w.except(abandonedIO, v.meta.fly.abandoned)
}
