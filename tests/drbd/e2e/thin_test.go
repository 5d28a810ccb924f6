package e2e

import (
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/tests/drbd/rig"
)

// sparseDisks makes a sparse file the disk of each machine, and stores the paths in files. A machine in noDiscard has
// its file on ramfs, where a loop device has neither discards nor WRITE ZEROES.
func sparseDisks(t *testing.T, files *[2]string, noDiscard [2]bool) func(int, string) (map[string]rig.Disk, error) {
	return func(machine int, dir string) (map[string]rig.Disk, error) {
		if noDiscard[machine] {
			dir = t.TempDir()
			if err := unix.Mount("none", dir, "ramfs", 0, ""); err != nil {
				return nil, err
			}
			t.Cleanup(func() { _ = unix.Unmount(dir, unix.MNT_DETACH) })
		}
		files[machine] = filepath.Join(dir, "sparse")
		d, err := rig.NewFileDisk(files[machine], 64*mib)
		return map[string]rig.Disk{"sda1": d}, err
	}
}

func allocatedBytes(t *testing.T, file string) int64 {
	t.Helper()
	var st unix.Stat_t
	if err := unix.Stat(file, &st); err != nil {
		t.Fatal(err)
	}
	return st.Blocks * 512
}

// TestDiscardIsNotWritten: if either disk cannot discard, a discard is refused and not turned into writes. Explicit
// zeroes still reach both disks.
func TestDiscardIsNotWritten(t *testing.T) {
	need(t, "blkdiscard")
	for name, c := range map[string]struct {
		noDiscard [2]bool
		log       string
	}{
		"Primary":   {[2]bool{true, false}, "discards are refused: the backing device does not support discards"},
		"Secondary": {[2]bool{false, true}, "discards are refused: the peer's backing device does not support discards"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var files [2]string
			r := synced(t, rig.Options{Disks: sparseDisks(t, &files, c.noDiscard)})
			r.A.Do("dd", "if=/dev/urandom", "of=/dev/drbd0", "bs=1M", "count=8", "oflag=direct")
			before := [2]int64{r.A.DiskStats("sda1").WrittenBytes, r.B.DiskStats("sda1").WrittenBytes}
			r.A.Run("blkdiscard", "--force", "/dev/drbd0") // whether the refusal is reported depends on the kernel
			for i, n := range []*rig.Node{r.A, r.B} {
				if got := n.DiskStats("sda1").WrittenBytes - before[i]; got > mib {
					t.Errorf("the discard wrote %d bytes on %s", got, n.Name())
				}
			}
			r.Wait(soon, "the cause is logged once", func() bool { return r.A.Logged(c.log) == 1 })
			r.A.Do("blkdiscard", "--force", "--zeroout", "--length", "4M", "/dev/drbd0")
			r.A.Do("cmp", "--bytes=4M", "/dev/drbd0", "/dev/zero")
			r.Equal("sda1", r.A.DeviceSize(0))
		})
	}
}

// TestResyncKeepsTheTargetThin: with rs-discard-granularity, a full resync frees what is zero on the source, whatever
// the rate controller allows in one turn.
func TestResyncKeepsTheTargetThin(t *testing.T) {
	need(t)
	for name, options := range map[string]string{
		"fixed rate":      "c-plan-ahead 0; resync-rate 41M; rs-discard-granularity 65536;",
		"rate controller": "c-plan-ahead 20; c-fill-target 1M; resync-rate 33M; rs-discard-granularity 65536;",
		"odd granularity": "c-plan-ahead 0; resync-rate 41M; rs-discard-granularity 100000;",
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var files [2]string
			text := strings.Replace(conf("", options), "c-plan-ahead 0; ", "", 1)
			r := fresh(t, rig.Options{Conf: text, Disks: sparseDisks(t, &files, [2]bool{})})
			r.A.Do("dd", "if=/dev/urandom", "of=/dev/sda1", "bs=1M", "seek=3", "count=2", "oflag=direct")
			r.B.Do("dd", "if=/dev/urandom", "of=/dev/sda1", "bs=1M", "seek=20", "count=8", "oflag=direct")
			r.A.Do("drbdadm", "primary", "--force", "r0")
			r.A.Expect(primary, syncLimit)
			if source, target := allocatedBytes(t, files[0]), allocatedBytes(t, files[1]); target > source+mib/2 {
				t.Errorf("the target has %d bytes allocated, and the source %d", target, source)
			}
			r.Equal("sda1", r.A.DeviceSize(0))
		})
	}
}

// TestResyncSkipsZeroes: with default options, a full resync sends no zeroes. The target reads zeroes afterwards, a sparse
// file does not grow by them, and a preallocated file gets no holes.
func TestResyncSkipsZeroes(t *testing.T) {
	need(t)
	for name, c := range map[string]struct{ preallocated, noDiscard bool }{
		"sparse":       {},
		"preallocated": {preallocated: true},
		"no discards":  {noDiscard: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var files [2]string
			text := strings.Replace(conf("", ""), "c-plan-ahead 0;  resync-rate 200M;", "", 1)
			r := fresh(t, rig.Options{Conf: text, Disks: sparseDisks(t, &files, [2]bool{false, c.noDiscard})})
			r.A.Do("dd", "if=/dev/urandom", "of=/dev/sda1", "bs=1M", "seek=3", "count=2", "oflag=direct")
			r.B.Do("dd", "if=/dev/urandom", "of=/dev/sda1", "bs=1M", "seek=20", "count=8", "oflag=direct")
			if c.preallocated {
				if out, err := exec.Command("fallocate", "--length=64MiB", files[1]).CombinedOutput(); err != nil {
					t.Fatalf("fallocate: %v: %s", err, out)
				}
			}
			before := allocatedBytes(t, files[1])
			r.A.Do("drbdadm", "primary", "--force", "r0")
			r.A.Expect(primary, syncLimit)
			if sent := r.A.Volume(0).Counters.SentKiB; sent > 3<<10 {
				t.Errorf("the source has sent %d KiB, and has 2048 KiB of data", sent)
			}
			// On ramfs, reading a hole allocates it.
			if after := allocatedBytes(t, files[1]); after < before || after > before+3*mib && !c.noDiscard {
				t.Errorf("the target has %d bytes allocated, and had %d before it got 2 MiB of data", after, before)
			}
			r.Equal("sda1", r.A.DeviceSize(0))
		})
	}
}
