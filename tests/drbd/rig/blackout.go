package rig

import "syscall"

// Blackout cuts the power of the machines at one instant, the instant of the call. Node.Power
// takes some milliseconds, in which a slow flush can finish; here a CrashDisk completes no further request.
//
// The disks stall first and fail last. In between, the cables are pulled and drbdd is killed, so
// that neither the peer nor an application learns of a disk error that a power cut does not cause.
func (r *Rig) Blackout(nodes ...*Node) {
	r.Helper()
	var disks []*CrashDisk
	for _, n := range nodes {
		for _, d := range n.Disks {
			if d, ok := d.(*CrashDisk); ok {
				d.Stall(true)
				disks = append(disks, d)
			}
		}
	}
	for _, n := range nodes {
		for segment := range max(1, len(r.opt.Segments)) {
			r.Must(n.Cable(segment, false))
		}
	}
	for _, n := range nodes {
		if pid := n.Daemon(); pid != 0 {
			r.Must(syscall.Kill(pid, syscall.SIGKILL))
		}
	}
	for _, d := range disks {
		d.blackout()
	}
	for _, n := range nodes {
		r.Must(n.off(false))
	}
}
