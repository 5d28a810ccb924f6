package disk

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/drbdd/blockdev"
	"example.org/classicha.git/drbdd/uring"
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
