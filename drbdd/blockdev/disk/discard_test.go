package disk

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/drbdd/blockdev"
	"example.org/classicha.git/drbdd/blockdev/uring"
)

func TestAlignedUnits(t *testing.T) {
	for _, c := range []struct{ granularity, alignment, off, n, from, to int64 }{
		{64, 0, 0, 128, 0, 128},
		{64, 0, 8, 200, 64, 192},
		{64, 0, 8, 120, 64, 128},
		{64, 0, 8, 100, 108, 108},
		{64, 0, 8, 16, 24, 24},
		{64, 56, 0, 128, 56, 120},
		{64, 8, 72, 64, 72, 136},
		{192, 0, 200, 600, 384, 768},
	} {
		from, to := discardLimits{granularity: c.granularity, alignment: c.alignment}.aligned(c.off, c.n)
		if from != c.from || to != c.to {
			t.Errorf("%+v: got %d to %d", c, from, to)
		}
	}
}

// On a device without WRITE ZEROES, each way to free a range leaves zeroes in exactly that range and allocates nothing.
func TestFreeingWithoutWriteZeroes(t *testing.T) {
	const size, unit, hole = 8 << 20, 64 << 10, blockdev.Unmap | blockdev.Hole
	const data, off, n = 2 << 20, 1<<20 + 4608, 5<<20 + 1024 // the range begins in data and ends where there is none
	for name, c := range map[string]struct {
		op    blockdev.Op
		flags blockdev.Flags
		freed int64
	}{
		"discard":  {blockdev.Discard, 0, 1<<20 - unit},
		"trusted":  {blockdev.WriteZeroes, hole | blockdev.Trim | blockdev.Trusted, 1<<20 - unit},
		"checked":  {blockdev.WriteZeroes, hole | blockdev.Trim | blockdev.FUA, 1<<20 - unit},
		"compared": {blockdev.WriteZeroes, hole, 0},
	} {
		t.Run(name, func(t *testing.T) {
			engines(t, func(t *testing.T, ring *uring.Thread) {
				d := mustOpen(t, loopOn(t, size), Options{Ring: ring})
				defer func() { _ = d.Close() }()
				d.info.DiscardZeroes, d.discards.granularity = false, unit
				want := append(bytes.Repeat([]byte{0xa5}, data), make([]byte, size-data)...)
				if _, err := d.WriteAt(want[:data], 0); err != nil {
					t.Fatal(err)
				}
				before := allocatedBelow(t, d)
				done := make(chan error, 1)
				r := &blockdev.Request{Op: c.op, Flags: c.flags, Off: off, Len: n, Done: func(_ *blockdev.Request, err error) { done <- err }}
				r.Start()
				d.Submit(r)
				if err := <-done; err != nil {
					t.Fatal(err)
				}
				if freed := before - allocatedBelow(t, d); freed != c.freed {
					t.Errorf("%d bytes were freed, want %d", freed, c.freed)
				}
				clear(want[off : off+n])
				got := make([]byte, size)
				if _, err := d.ReadAt(got, 0); err != nil || !bytes.Equal(got, want) {
					t.Errorf("the device does not read zeroes in exactly that range; error %v", err)
				}
				if d.DiscardLeftData() {
					t.Error("the device is reported to leave data after a discard")
				}
			})
		})
	}
}

// allocatedBelow is the number of bytes that the file below a loop device has allocated.
func allocatedBelow(t *testing.T, d *Disk) int64 {
	t.Helper()
	file, err := os.ReadFile("/sys/block/" + filepath.Base(d.path) + "/loop/backing_file")
	var st unix.Stat_t
	if err := errors.Join(err, d.Sync(), unix.Stat(string(bytes.TrimSpace(file)), &st)); err != nil {
		t.Fatal(err)
	}
	return st.Blocks * 512
}

func TestOnlyPlainThinVolumesAreTrusted(t *testing.T) {
	for _, c := range []struct {
		target, params string
		lines          uint32
		want           bool
	}{
		{"thin", "253:2 7", 1, true},
		{"thin", "253:2 7 8:16", 1, false},
		{"thin", "253:2 7", 2, false},
		{"linear", "253:2 0", 1, false},
		{"thin-pool", "253:0 253:1", 1, false},
	} {
		table := dmTable{head: unix.DmIoctl{Target_count: c.lines, Data_start: unix.SizeofDmIoctl}}
		copy(table.target.Target_type[:], c.target)
		copy(table.params[:], c.params)
		if got := table.isPlainThin(); got != c.want {
			t.Errorf("%+v: got %v", c, got)
		}
	}
}

// A hole without Unmap leaves zeroes in exactly its range, and the allocation of a file as it was. A file that is fully
// allocated stays so even with Unmap.
func TestZeroesKeepTheAllocation(t *testing.T) {
	const size, data, off, n = 8 << 20, 2 << 20, 1<<20 + 4096, 5 << 20
	for _, name := range []string{"sparse", "preallocated", "sparse behind a loop device", "preallocated behind a loop device",
		"preallocated and unmapped", "preallocated and unmapped behind a loop device"} {
		t.Run(name, func(t *testing.T) {
			engines(t, func(t *testing.T, ring *uring.Thread) {
				file := filepath.Join(t.TempDir(), "disk")
				device := file
				if strings.Contains(name, "loop") {
					device = loopOn(t, size)
					backing, err := os.ReadFile("/sys/block/" + filepath.Base(device) + "/loop/backing_file")
					if err != nil {
						t.Fatal(err)
					}
					file = string(bytes.TrimSpace(backing))
				}
				f, err := os.OpenFile(file, os.O_RDWR|os.O_CREATE, 0o600)
				if err != nil {
					t.Fatal(err)
				}
				defer func() { _ = f.Close() }()
				want := append(bytes.Repeat([]byte{0xa5}, data), make([]byte, size-data)...)
				_, err = f.WriteAt(want[:data], 0)
				if err = errors.Join(err, f.Truncate(size)); strings.HasPrefix(name, "preallocated") {
					err = errors.Join(err, unix.Fallocate(int(f.Fd()), 0, 0, size))
				}
				var before, after unix.Stat_t
				if err := errors.Join(err, f.Sync(), unix.Stat(file, &before)); err != nil {
					t.Fatal(err)
				}
				d := mustOpen(t, device, Options{Ring: ring})
				defer func() { _ = d.Close() }()
				done := make(chan error, 1)
				r := &blockdev.Request{Op: blockdev.WriteZeroes, Flags: blockdev.Hole, Off: off, Len: n, Done: func(_ *blockdev.Request, err error) { done <- err }}
				if strings.Contains(name, "unmapped") {
					r.Flags = blockdev.Unmap
				}
				r.Start()
				d.Submit(r)
				if err := errors.Join(<-done, d.Sync(), unix.Stat(file, &after)); err != nil {
					t.Fatal(err)
				}
				if after.Blocks != before.Blocks {
					t.Errorf("the file has %d sectors allocated, and had %d", after.Blocks, before.Blocks)
				}
				clear(want[off : off+n])
				got := make([]byte, size)
				if _, err := d.ReadAt(got, 0); err != nil || !bytes.Equal(got, want) {
					t.Errorf("the disk does not read zeroes in exactly that range; error %v", err)
				}
			})
		})
	}
}

// The devices are a partition of a RAID on a thin volume in a pool.
func TestUnzeroedPoolIsFoundBelowOtherDevices(t *testing.T) {
	raid := t.TempDir()
	thin := raid + "/slaves/dm-1"
	pool := thin + "/slaves/dm-0"
	if err := errors.Join(os.MkdirAll(raid+"/md0p1/partition", 0o755), os.MkdirAll(thin+"/dm", 0o755), os.MkdirAll(pool+"/dm", 0o755),
		os.WriteFile(thin+"/dev", []byte("253:1\n"), 0o600), os.WriteFile(pool+"/dev", []byte("253:0\n"), 0o600)); err != nil {
		t.Fatal(err)
	}
	for features, want := range map[string]bool{"0": false, "1 ignore_discard": false, "2 skip_block_zeroing ignore_discard": true, "unreadable": true} {
		read := func(dev uint64) (*dmTable, bool) {
			table := &dmTable{head: unix.DmIoctl{Target_count: 1, Data_start: unix.SizeofDmIoctl}}
			target, params := "thin", "253:0 7"
			if dev == unix.Mkdev(253, 0) {
				target, params = "thin-pool", "7:0 7:1 128 0 "+features
			}
			copy(table.target.Target_type[:], target)
			copy(table.params[:], params)
			return table, features != "unreadable"
		}
		if got := aboveUnzeroedPool(raid+"/md0p1", read); got != want {
			t.Errorf("a pool with the features %q: got %v, want %v", features, got, want)
		}
	}
}

// A range that cannot be read is overwritten, and does not count as data that a discard has left.
func TestZeroingAnUnreadableRange(t *testing.T) {
	const size = 2 << 20
	for _, flags := range []blockdev.Flags{blockdev.Hole, blockdev.Hole | blockdev.Unmap | blockdev.Trim} {
		d := mustOpen(t, loopOn(t, size), Options{})
		d.info.DiscardZeroes = false
		if _, err := d.WriteAt(bytes.Repeat([]byte{0xa5}, size), 0); err != nil {
			t.Fatal(err)
		}
		writeOnly, err := unix.Open(d.path, unix.O_WRONLY|unix.O_DIRECT, 0)
		if err != nil {
			t.Fatal(err)
		}
		readable := d.fd
		d.fd = writeOnly
		zeroErr := d.carryOut(&blockdev.Request{Op: blockdev.WriteZeroes, Flags: flags, Len: size})
		d.fd = readable
		got := make([]byte, size)
		_, err = d.ReadAt(got, 0)
		if err := errors.Join(zeroErr, err, unix.Close(writeOnly), d.Close()); err != nil {
			t.Fatal(err)
		}
		if zeroed := bytes.Equal(got, make([]byte, size)); !zeroed || d.DiscardLeftData() {
			t.Errorf("flags %#x: zeroed %v, discards disabled %v", flags, zeroed, d.DiscardLeftData())
		}
	}
}
