// Package modeldisk is a disk in memory that takes as long as a real one would. Two such disks are
// independent of each other, which two files on one disk are not.
//
// A disk is one file that a child process serves over FUSE, and is meant to be put behind a loop device.
// It has no FUA, it takes no writes during a flush, and it loses nothing in a power cut.
package modeldisk

import "time"

// Model holds the service times of a disk.
type Model struct {
	Latency   time.Duration // added to each read and write; requests wait for it in parallel
	Ops       float64       // reads and writes per second
	Bandwidth float64       // bytes per second
	Flush     time.Duration // of a flush, if anything was written since the last flush
}

// The models of the benchmark.
var (
	SSD  = Model{Latency: 100 * time.Microsecond, Ops: 20000, Bandwidth: 400e6, Flush: time.Millisecond}
	Slow = Model{Ops: 250, Bandwidth: 100e6, Flush: 4 * time.Millisecond}
)

// channel computes when requests complete. All requests pass it one at a time, in the order of their arrival.
type channel struct {
	Model
	free  time.Time // when the last request leaves the channel
	dirty bool      // something was written since the last flush
}

// read returns the completion time of a read of n bytes that arrives now.
func (c *channel) read(now time.Time, n int) time.Time {
	seconds := max(1/c.Ops, float64(n)/c.Bandwidth)
	return c.occupy(now, time.Duration(seconds*1e9+0.5)).Add(c.Latency)
}

// write returns the completion time of a write. A discard is a write of no bytes.
func (c *channel) write(now time.Time, n int) time.Time {
	c.dirty = true
	return c.read(now, n)
}

// flush returns the completion time of a flush.
func (c *channel) flush(now time.Time) time.Time {
	if !c.dirty {
		return c.occupy(now, 0)
	}
	c.dirty = false
	return c.occupy(now, c.Flush)
}

func (c *channel) occupy(now time.Time, d time.Duration) time.Time {
	if c.free.Before(now) {
		c.free = now
	}
	c.free = c.free.Add(d)
	return c.free
}
