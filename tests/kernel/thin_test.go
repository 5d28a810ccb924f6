package kernel

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"example.org/classicha.git/tests/kernel/vm"
)

// TestThinAllocation measures how much of two dm-thin volumes is allocated after mkfs, after fstrim and after a full
// resync. With drbdd on either node or both, it must be at most 10% more than with the kernel's DRBD on both.
func TestThinAllocation(t *testing.T) {
	if !runInThinMachine(t, "") {
		compareAllocation(t, [][2]string{{"fuse", "fuse"}, {"export", "fuse"}, {"fuse", "kernel"}, {"kernel", "fuse"}})
	}
}

// TestThinAllocationUblk does the same on the kernel of Debian 13, which has ublk and a newer loop driver.
func TestThinAllocationUblk(t *testing.T) {
	if !runInThinMachine(t, vm.Trixie) {
		compareAllocation(t, [][2]string{{"ublk", "ublk"}, {"ublk", "kernel"}, {"fuse", "kernel"}})
	}
}

// allocation has the KiB that are allocated on the Primary and on the Secondary after each of allocationSteps.
type allocation [3][2]int

var allocationSteps = [3]string{"mkfs", "fstrim", "resync"}

func compareAllocation(t *testing.T, pairs [][2]string) {
	var kernel allocation
	if !t.Run("kernel to kernel", func(t *testing.T) { kernel = measureAllocation(t, "kernel", "kernel") }) {
		return
	}
	for _, p := range pairs {
		t.Run(p[0]+" to "+p[1], func(t *testing.T) {
			got := measureAllocation(t, p[0], p[1])
			for step, name := range allocationSteps {
				for node := range 2 {
					if g, k := got[step][node], kernel[step][node]; g*10 > k*11 {
						t.Errorf("after %s node %d has %d KiB allocated; with the kernel's DRBD it has %d KiB", name, node, g, k)
					}
				}
			}
			// Some kernels turn rs-discard-granularity off on dm-thin, so the source is the stricter measure.
			if source, target := got[2][0], got[2][1]; p[1] != "kernel" && target*10 > source*11 {
				t.Errorf("after the resync the target has %d KiB allocated, and the source %d KiB", target, source)
			}
		})
	}
}

func measureAllocation(t *testing.T, primary, secondary string) (got allocation) {
	a, b := newThinNode(t, primary, 0), newThinNode(t, secondary, 1)
	a.diskOptions = []string{fmt.Sprint("--rs-discard-granularity=", thinChunk)}
	b.diskOptions = a.diskOptions
	dev := startThinPair(t, a, b)
	measure := func(step int) {
		got[step] = [2]int{a.volume.allocatedKiB(t), b.volume.allocatedKiB(t)}
		requireEqualDisks(t, a, b, "after "+allocationSteps[step])
	}
	mustRun(t, "mkfs.ext4", "-q", "-b", "4096", dev)
	measure(0)
	deleteFileAndTrim(t, dev)
	measure(1)

	// The Secondary gets an empty disk.
	b.setup(t, "down", "r1")
	mustRun(t, "blkdiscard", "--force", b.backing)
	b.up(t)
	b.awaitDisks(t, "UpToDate")
	measure(2)
	t.Logf("KiB allocated on [Primary Secondary]: after mkfs %v, after fstrim %v, after a full resync %v", got[0], got[1], got[2])
	checkUnalignedRanges(t, a, b, dev)
	return got
}

// deleteFileAndTrim writes two files, deletes the larger one and runs fstrim.
func deleteFileAndTrim(t *testing.T, dev string) {
	t.Helper()
	dir := t.TempDir()
	mustRun(t, "mount", "-t", "ext4", "-o", "noinit_itable", dev, dir)
	defer mustRun(t, "umount", dir)
	for i, size := range []int{4 << 20, 20 << 20} {
		if err := os.WriteFile(filepath.Join(dir, fmt.Sprint(i)), bytes.Repeat([]byte{0xa5}, size), 0o600); err != nil {
			t.Fatal(err)
		}
		mustRun(t, "sync", "--file-system", dir)
	}
	if err := os.Remove(filepath.Join(dir, "1")); err != nil {
		t.Fatal(err)
	}
	mustRun(t, "sync", "--file-system", dir)
	mustRun(t, "fstrim", dir)
}

// checkUnalignedRanges discards and zeroes ranges that begin and end within chunks. On both disks exactly those ranges
// must read as zeroes.
func checkUnalignedRanges(t *testing.T, a, b *thinNode, dev string) {
	t.Helper()
	const base, size, skip, length = 100 << 20, 1 << 20, 12288, 5*thinChunk + 8192
	want := bytes.Repeat([]byte{0xa5}, size)
	clear(want[skip : skip+length])
	commands := [][]string{{"blkdiscard", "--force"}, {"blkdiscard", "--force", "--zeroout"}}
	if a.kind == "fuse" || a.kind == "ublk" { // the other devices may have no WRITE ZEROES, which this needs
		commands = append(commands, []string{"fallocate", "--punch-hole"})
	}
	for _, command := range commands {
		fillRange(t, dev, base, size)
		mustRun(t, append(command, "--offset", fmt.Sprint(base+skip), "--length", fmt.Sprint(length), dev)...)
		for _, n := range []*thinNode{a, b} {
			if !bytes.Equal(readDirect(t, n.backing, base, size), want) {
				t.Errorf("after %v node %d does not read zeroes in exactly that range", command, n.minor)
			}
		}
	}
}

// TestThinVariants covers the disks and settings that differ from two plain thin volumes.
func TestThinVariants(t *testing.T) {
	if runInThinMachine(t, "") {
		return
	}
	t.Run("a thin volume is not read back", testThinIsNotReadBack)
	t.Run("a partition that begins within a chunk", testThinPartition)
	t.Run("discard-zeroes-if-aligned no on the Primary", func(t *testing.T) { testThinOptionOff(t, "fuse", 0) })
	t.Run("discard-zeroes-if-aligned no behind a kernel", func(t *testing.T) { testThinOptionOff(t, "kernel", 1) })
	t.Run("a disk whose discards leave data", testThinOrigin)
}

// Reading back what was discarded would make mkfs take hours on a large thin volume.
func testThinIsNotReadBack(t *testing.T) {
	a, b := newThinNode(t, "fuse", 0), newThinNode(t, "fuse", 1)
	dev := startThinPair(t, a, b)
	readSectors := func() (sectors int) {
		number := mustRun(t, "dmsetup", "info", "--columns", "--noheadings", "--options", "major,minor", b.volume.name)
		stat, err := os.ReadFile("/sys/dev/block/" + number + "/stat")
		if err == nil {
			_, err = fmt.Sscan(string(stat), new(int), new(int), &sectors)
		}
		if err != nil {
			t.Fatal(err)
		}
		return sectors
	}
	before := readSectors()
	mustRun(t, "blkdiscard", "--force", dev)
	if got := (readSectors() - before) * 512; got > 2*thinChunk {
		t.Errorf("the discard read %d bytes, want at most its two edges", got)
	}
}

// A linear mapping hides that the disk is a thin volume, so it looks like an SSD with TRIM and without WRITE ZEROES.
func testThinPartition(t *testing.T) {
	a, b := newThinNode(t, "fuse", 0), newThinNode(t, "fuse", 1)
	for i, n := range []*thinNode{a, b} {
		n.backing = mapped(t, n.volume.name+"-part", thinVolumeSize-1<<20, fmt.Sprintf("linear %s %d", n.volume.path, 8+32*i))
	}
	dev := startThinPair(t, a, b)
	before := [2]int{a.volume.allocatedKiB(t), b.volume.allocatedKiB(t)}
	fillRange(t, dev, 8<<20, 8<<20)
	mustRun(t, "blkdiscard", "--force", dev)
	for i, n := range []*thinNode{a, b} {
		if got := n.volume.allocatedKiB(t); got != before[i] {
			t.Errorf("node %d has %d KiB allocated after a discard of everything, and had %d KiB when it was empty", i, got, before[i])
		}
	}
	checkUnalignedRanges(t, a, b, dev)
	requireEqualDisks(t, a, b, "at the end")
}

// With the option off, a node does not discard. It does not allocate either.
func testThinOptionOff(t *testing.T, primary string, node int) {
	nodes := [2]*thinNode{newThinNode(t, primary, 0), newThinNode(t, "fuse", 1)}
	n := nodes[node]
	n.diskOptions = []string{"--discard-zeroes-if-aligned=no"}
	dev := startThinPair(t, nodes[0], nodes[1])
	fillRange(t, dev, 8<<20, 8<<20)
	before := n.volume.allocatedKiB(t)
	if out, err := tryRun("blkdiscard", "--force", dev); err != nil && node != 0 { // a Primary refuses
		t.Fatalf("blkdiscard: %v: %s", err, out)
	}
	if got := n.volume.allocatedKiB(t); got != before {
		t.Errorf("%d KiB are allocated after the discard, and %d KiB were before", got, before)
	}
	requireEqualDisks(t, nodes[0], nodes[1], "after the discard")
}

// A thin volume with an external origin shows the origin's data where it is discarded, so the default of
// discard-zeroes-if-aligned is wrong for it. Explicit zeroes must read as zeroes all the same.
func testThinOrigin(t *testing.T) {
	a, b := newThinNode(t, "fuse", 0), newThinNode(t, "fuse", 1)
	origin := loopInMemory(t, thinVolumeSize)
	fillRange(t, origin, 8<<20, 2<<20)
	for _, n := range []*thinNode{a, b} {
		n.backing = newThinVolume(t, n.volume.name+"-snap", origin).path
	}
	dev := startThinPair(t, a, b)
	mustRun(t, "fallocate", "--punch-hole", "--offset", "8MiB", "--length", "1MiB", dev)
	for _, n := range []*thinNode{a, b} {
		if !bytes.Equal(readDirect(t, n.backing, 8<<20, 1<<20), make([]byte, 1<<20)) {
			t.Errorf("node %d does not read zeroes in the hole", n.minor)
		}
	}
	_, _ = tryRun("blkdiscard", "--force", dev) // whether a refusal is reported depends on the kernel
	if got := readDirect(t, a.backing, 9<<20, 1<<20); !bytes.Equal(got, bytes.Repeat([]byte{0xa5}, 1<<20)) {
		t.Error("a later discard was carried out by writing; it should have been refused")
	}
	requireEqualDisks(t, a, b, "at the end")
}

// TestThinResyncOfZeroes: without rs-discard-granularity, a full resync allocates no zeroes on a thin volume. In a pool
// that does not zero new chunks it must, because the first write to a chunk would otherwise uncover old data.
func TestThinResyncOfZeroes(t *testing.T) {
	if runInThinMachine(t, "") {
		return
	}
	for name, c := range map[string]struct {
		features          []string
		leastKiB, mostKiB int
	}{
		"zeroing pool":       {nil, 2 << 10, 4 << 10},
		"skip_block_zeroing": {[]string{"skip_block_zeroing"}, 126 << 10, 128 << 10},
	} {
		t.Run(name, func(t *testing.T) {
			a, b := newThinNode(t, "fuse", 0), newThinNode(t, "fuse", 1)
			b.volume = newThinVolume(t, "target", "", c.features...)
			b.backing = b.volume.path
			fillRange(t, a.backing, 8<<20, 1<<20)
			fillRange(t, b.backing, 16<<20, 1<<20)
			a.up(t)
			b.up(t)
			a.awaitDisks(t, "Inconsistent")
			a.setup(t, "primary", "0", "--force")
			b.awaitDisks(t, "UpToDate")
			if got := b.volume.allocatedKiB(t); got < c.leastKiB || got > c.mostKiB {
				t.Errorf("the target has %d KiB allocated, want %d to %d", got, c.leastKiB, c.mostKiB)
			}
			requireEqualDisks(t, a, b, "after the resync")
		})
	}
}
