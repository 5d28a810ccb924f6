package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"example.org/classicha.git/tests/drbd/rig"
)

// These tests count the flushes that reach the disks. A write with FUA counts as a flush.

// memoryDisks makes sparse files in memory the disks, so that a flush takes no time.
func memoryDisks(t *testing.T, size int64) func(int, string) (map[string]rig.Disk, error) {
	return func(int, string) (map[string]rig.Disk, error) {
		dir, err := os.MkdirTemp("/dev/shm", "disk-")
		if err != nil {
			return nil, err
		}
		defer func() { _ = os.RemoveAll(dir) }()
		d, err := rig.NewFileDisk(filepath.Join(dir, "sda1"), size)
		if err == nil {
			t.Cleanup(func() { _ = d.File().Close() })
		}
		return map[string]rig.Disk{"sda1": d}, err
	}
}

// flushesDuring returns the number of flushes on a node's disk while f runs.
func flushesDuring(n *rig.Node, f func()) int64 {
	before := n.DiskStats("sda1").Flushes
	f()
	return n.DiskStats("sda1").Flushes - before
}

// TestActivityLogFlushes uses a full log of the default size, so that each new extent replaces another one.
func TestActivityLogFlushes(t *testing.T) {
	need(t, "fio")
	t.Parallel()
	r := synced(t, rig.Options{Disks: memoryDisks(t, 32 << 30)})
	write := func(options ...string) {
		r.A.Do(append([]string{"fio", "--name=j", "--filename=/dev/drbd0", "--direct=1", "--ioengine=libaio"}, options...)...)
	}
	// scatter writes one block to every third extent, which is not a sequential pattern.
	scatter := func(offset string, extents, depth int) {
		write("--rw=write:12284k", "--bs=4k", "--offset="+offset, fmt.Sprint("--io_size=", extents*4096), fmt.Sprint("--iodepth=", depth))
	}
	scatter("0", int(r.A.Volume(0).Options.ALExtents)+64, 64)

	// One more flush is allowed in all: it makes the writes to the replaced extents stable.
	const misses = 200
	flushes := flushesDuring(r.A, func() { scatter("20G", misses, 1) })
	t.Logf("%d flushes for %d misses", flushes, misses)
	if flushes < misses || flushes > misses+1 {
		t.Errorf("%d misses of the activity log took %d flushes, want one for each", misses, flushes)
	}

	const sequential = 384
	flushes = flushesDuring(r.A, func() {
		write("--rw=write", "--bs=1M", "--iodepth=4", "--offset=28G", fmt.Sprint("--size=", sequential*mib))
	})
	t.Logf("%d flushes for %d MiB", flushes, sequential)
	if flushes == 0 || float64(flushes) > 0.03*sequential {
		t.Errorf("writing %d MiB in sequence took %d flushes, want some, but at most 0.03 for each MiB", sequential, flushes)
	}
}
