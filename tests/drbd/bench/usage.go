//go:build linux

package main

import (
	"fmt"
	"os"
	"time"

	"golang.org/x/sys/unix"
)

// usage is what a subject has consumed. The arrays hold the Primary and then the Secondary.
type usage struct {
	cpu      time.Duration // of both daemons, without the kernel's own threads
	flushes  [2]int64
	resident [2]int64 // bytes of each daemon
}

func (p *pair) usage() (u usage) {
	for i, n := range p.nodes() {
		u.flushes[i] = n.DiskStats("sda1").Flushes
		if p.raw {
			continue
		}
		pid := n.Daemon()
		if pid == 0 {
			p.Fatalf("drbdd of %s has ended on %s", p.name, n.Name())
		}
		cpu, resident, err := processUsage(pid)
		p.Must(err)
		u.cpu, u.resident[i] = u.cpu+cpu, resident
	}
	return u
}

// since subtracts the earlier counters.
func (u usage) since(before usage) usage {
	u.cpu -= before.cpu
	for i := range u.flushes {
		u.flushes[i] -= before.flushes[i]
	}
	return u
}

// processUsage returns the CPU time of a process, including threads that have ended, and its resident bytes.
func processUsage(pid int) (time.Duration, int64, error) {
	var t unix.Timespec
	if err := unix.ClockGettime(int32(^pid<<3|2), &t); err != nil { // the number that clock_getcpuclockid(3) makes
		return 0, 0, fmt.Errorf("CPU time of PID %d: %w", pid, err)
	}
	statm, err := os.ReadFile(fmt.Sprintf("/proc/%d/statm", pid))
	if err != nil {
		return 0, 0, err
	}
	var total, resident int64
	_, err = fmt.Sscan(string(statm), &total, &resident)
	return time.Duration(t.Nano()), resident * int64(os.Getpagesize()), err
}
