package resource

// MachDownDone writes the lines at the end of mach_down, for a daemon that takes
// the groups one by one.
func (r *Runner) MachDownDone(node string, nice bool) {
	if nice {
		r.log("mach_down", "info", haNoarch+"/mach_down: nice_failback: foreign resources acquired")
	}
	r.log("mach_down", "info", "mach_down takeover complete for node "+node+".")
}
