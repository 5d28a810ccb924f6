package kernel

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/drbdd/blockdev/disk"
	"example.org/classicha.git/tests/kernel/vm"
	"example.org/classicha.git/tests/kit/testkit"
)

// The tests of thin storage run inside a virtual machine that has dm-thin, the kernel's DRBD and this machine's
// programs. Both nodes of a pair are in that machine, on loopback, and each has a pool of its own.

// thinProgramEnv names the drbdd under test. It is set only inside the virtual machine.
const thinProgramEnv = "THIN_DRBDD"

const (
	thinVolumeSize = 128 << 20
	thinChunk      = 64 << 10
)

// runInThinMachine runs the calling test inside a virtual machine with the kernel of a Debian release, and then
// reports true. Inside that machine it only reports false.
func runInThinMachine(t *testing.T, release string) bool {
	t.Helper()
	if os.Getenv(thinProgramEnv) != "" {
		mustRun(t, "ip", "link", "set", "lo", "up")
		mustRun(t, "mkdir", "-p", "/run/lock")
		return false
	}
	dir := onTrixie(t)
	drbdd := os.Getenv("INTEROP_KERNEL_DRBDD")
	if drbdd == "" {
		drbdd = testkit.Program(t, "drbdd")
	}
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Minute)
	defer cancel()
	image, err := vm.BuildSharedOn(ctx, release, dir, t.Logf, "dm_thin_pool", "drbd", "nbd")
	if err != nil {
		t.Fatal(err)
	}
	network, err := vm.NewNetwork()
	if err != nil {
		t.Fatal(err)
	}
	defer network.Close()
	m := vm.NewMachine(image, network, 1, dir)
	if err := m.Boot(); err != nil {
		t.Fatal(err)
	}
	defer m.Kill()
	r, err := m.Run(20*time.Minute, "TMPDIR=/run", thinProgramEnv+"="+drbdd, self, "-test.v", "-test.timeout=19m", "-test.run=^"+t.Name()+"$")
	t.Logf("in the machine:\n%s", r.Out)
	if err != nil || r.Code != 0 || !strings.Contains(r.Out, "--- PASS: "+t.Name()+" ") {
		t.Errorf("exit code %d, %v", r.Code, err)
	}
	return true
}

// tryRun runs a program with a time limit, also during the cleanup of a test.
func tryRun(args ...string) (string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), syncLimit)
	defer cancel()
	cmd := exec.CommandContext(ctx, args[0], args[1:]...)
	cmd.WaitDelay = time.Second
	out, err := cmd.CombinedOutput()
	return strings.TrimSpace(string(out)), err
}

func mustRun(t *testing.T, args ...string) string {
	t.Helper()
	out, err := tryRun(args...)
	if err != nil {
		t.Fatalf("%s: %v\n%s", strings.Join(args, " "), err, out)
	}
	return out
}

// loopInMemory makes a loop device on a sparse file.
func loopInMemory(t *testing.T, size int64) string {
	t.Helper()
	file := filepath.Join(t.TempDir(), "image")
	if err := os.WriteFile(file, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.Truncate(file, size); err != nil {
		t.Fatal(err)
	}
	dev := mustRun(t, "losetup", "--find", "--show", file)
	t.Cleanup(func() { mustRun(t, "losetup", "--detach", dev) })
	return dev
}

// mapped makes a device-mapper device with a table of one line, and returns its path.
func mapped(t *testing.T, name string, size int64, target string) string {
	t.Helper()
	mustRun(t, "dmsetup", "create", "--noudevsync", name, "--table", fmt.Sprintf("0 %d %s", size/512, target))
	t.Cleanup(func() { mustRun(t, "dmsetup", "remove", "--noudevsync", "--retry", name) })
	mustRun(t, "dmsetup", "mknodes", name) // the machine has no udev
	return "/dev/mapper/" + name
}

// thinVolume is a dm-thin volume in a pool of its own, which is large enough to hold all of it.
type thinVolume struct{ name, path string }

// newThinVolume makes an empty volume. origin is an external origin, or empty. features are those of the pool.
func newThinVolume(t *testing.T, name, origin string, features ...string) thinVolume {
	t.Helper()
	meta, data := loopInMemory(t, 8<<20), loopInMemory(t, 2*thinVolumeSize)
	pool := mapped(t, name+"-pool", 2*thinVolumeSize, fmt.Sprintf("thin-pool %s %s %d 0 %d %s",
		meta, data, thinChunk/512, len(features), strings.Join(features, " ")))
	mustRun(t, "dmsetup", "message", name+"-pool", "0", "create_thin 0")
	return thinVolume{name, mapped(t, name, thinVolumeSize, "thin "+pool+" 0 "+origin)}
}

// allocatedKiB is how much of the volume is mapped, as the pool counts it.
func (v thinVolume) allocatedKiB(t *testing.T) int {
	t.Helper()
	var length, sectors int
	status := mustRun(t, "dmsetup", "status", v.name)
	if _, err := fmt.Sscanf(status, "0 %d thin %d", &length, &sectors); err != nil {
		t.Fatalf("status %q: %v", status, err)
	}
	return sectors / 2
}

// readDirect reads a range of a device past the page cache.
func readDirect(t *testing.T, path string, off int64, n int) []byte {
	t.Helper()
	d, err := disk.Open(path, disk.Options{ReadOnly: true})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = d.Close() }()
	b := make([]byte, n)
	if _, err := d.ReadAt(b, off); err != nil {
		t.Fatal(err)
	}
	return b
}

// fillRange writes a pattern without zeroes to a range of a device.
func fillRange(t *testing.T, path string, off int64, n int) {
	t.Helper()
	d, err := disk.Open(path, disk.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = d.Close() }()
	if _, err := d.WriteAt(bytes.Repeat([]byte{0xa5}, n), off); err != nil {
		t.Fatal(err)
	}
}

// thinNode is one node of a pair: the kernel's DRBD, or drbdd with a front end.
type thinNode struct {
	kind        string // "kernel", or a front end of drbdd
	minor       int    // 0 or 1
	dir         string
	volume      thinVolume
	backing     string // the volume, or a device on top of it
	diskOptions []string
}

// newThinNode starts a node on an empty thin volume. Its resource is not configured yet.
func newThinNode(t *testing.T, kind string, minor int) *thinNode {
	t.Helper()
	n := &thinNode{kind: kind, minor: minor, volume: newThinVolume(t, fmt.Sprint("thin", minor), "")}
	n.backing = n.volume.path
	if kind == "kernel" {
		return n
	}
	var err error
	if n.dir, err = os.MkdirTemp("", "thin"); err != nil { // short, because it holds sockets
		t.Fatal(err)
	}
	d := n.dir
	if err := os.Mkdir(d+"/dev", 0o755); err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command(os.Getenv(thinProgramEnv), "-f", "/dev/null", "--run-dir="+d, "--socket="+d+"/ctl", "--proc-file="+d+"/proc",
		"--dev-dir="+d+"/dev", "--front-end="+kind, "--helper=none", "--logfacility=none", "--logfile="+d+"/log", "--mlock=no")
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = cmd.Process.Signal(os.Interrupt)
		kill := time.AfterFunc(setupLimit, func() { _ = cmd.Process.Kill() })
		_ = cmd.Wait()
		kill.Stop()
		if log, _ := os.ReadFile(d + "/log"); t.Failed() {
			t.Logf("log of node %d:\n%s", minor, lastLines(string(log), 30))
		}
		_ = os.RemoveAll(d)
	})
	await(t, setupLimit, func() string {
		if out, err := tryRun(n.command("drbdsetup", "status")...); err != nil {
			return "drbdd does not answer: " + out
		}
		return ""
	})
	return n
}

// command is the command line of the node's drbdsetup or drbdmeta.
func (n *thinNode) command(program string, args ...string) []string {
	switch {
	case n.kind != "kernel":
		return append([]string{"env", "DRBDD_SOCKET=" + n.dir + "/ctl", os.Getenv(thinProgramEnv), program}, args...)
	case program == "drbdsetup":
		return append([]string{"/lib/drbd/drbdsetup-84"}, args...)
	}
	return append([]string{"/sbin/drbdmeta"}, args...)
}

func (n *thinNode) setup(t *testing.T, args ...string) string {
	t.Helper()
	return mustRun(t, n.command("drbdsetup", args...)...)
}

// up creates metadata, attaches the disk and connects.
func (n *thinNode) up(t *testing.T) {
	t.Helper()
	minor, res := fmt.Sprint(n.minor), fmt.Sprint("r", n.minor)
	mustRun(t, n.command("drbdmeta", "--force", minor, "v08", n.backing, "internal", "create-md")...)
	n.setup(t, "new-resource", res)
	t.Cleanup(func() { n.setup(t, "down", res) })
	n.setup(t, "new-minor", res, minor, "0")
	options := append([]string{"--c-plan-ahead=0", "--resync-rate=41M"}, n.diskOptions...) // an odd number of blocks per turn
	n.setup(t, append([]string{"attach", minor, n.backing, n.backing, "internal"}, options...)...)
	n.setup(t, "connect", res, fmt.Sprint("127.0.0.1:", 7701+n.minor), fmt.Sprint("127.0.0.1:", 7702-n.minor),
		"--protocol=C", "--connect-int=1", "--ping-timeout=100", "--timeout=300", "--ping-int=40")
}

// awaitDisks waits until the node is connected and both disks are in a state.
func (n *thinNode) awaitDisks(t *testing.T, state string) {
	t.Helper()
	file := n.dir + "/proc"
	if n.kind == "kernel" {
		file = "/proc/drbd"
	}
	await(t, syncLimit, func() string {
		text, _ := os.ReadFile(file)
		for line := range strings.Lines(string(text)) {
			if strings.Contains(line, fmt.Sprintf(" %d: cs:Connected ", n.minor)) && strings.Contains(line, "ds:"+state+"/"+state) {
				return ""
			}
		}
		return fmt.Sprintf("node %d is not connected with %s disks:\n%s", n.minor, state, text)
	})
}

// promote makes the node Primary and returns its block device.
func (n *thinNode) promote(t *testing.T) string {
	t.Helper()
	n.setup(t, "primary", fmt.Sprint(n.minor))
	name := fmt.Sprint("drbd", n.minor)
	switch n.kind {
	case "kernel":
		return "/dev/" + name
	case "export":
		mustRun(t, "nbd-client", "-unix", filepath.Join(n.dir, name+".sock"), "/dev/nbd0", "-block-size", "512")
		t.Cleanup(func() {
			mustRun(t, "nbd-client", "-d", "/dev/nbd0")
			await(t, setupLimit, func() string {
				if out, err := tryRun(n.command("drbdsetup", "secondary", fmt.Sprint(n.minor))...); err != nil {
					return out
				}
				return ""
			})
		})
		return "/dev/nbd0"
	}
	return filepath.Join(n.dir, "dev", name)
}

// startThinPair connects two nodes without an initial sync, and returns the device of the first as Primary.
func startThinPair(t *testing.T, a, b *thinNode) string {
	t.Helper()
	a.up(t)
	b.up(t)
	a.awaitDisks(t, "Inconsistent")
	b.awaitDisks(t, "Inconsistent")
	a.setup(t, "new-current-uuid", "0", "--clear-bitmap")
	a.awaitDisks(t, "UpToDate")
	return a.promote(t)
}

// requireEqualDisks compares the data areas of both backing devices.
func requireEqualDisks(t *testing.T, a, b *thinNode, when string) {
	t.Helper()
	const piece, dataSize = 9 << 20, 126 << 20 // the metadata and the offset of a stacked device are in the last 2 MiB
	for off := int64(0); off < dataSize; off += piece {
		if !bytes.Equal(readDirect(t, a.backing, off, piece), readDirect(t, b.backing, off, piece)) {
			t.Errorf("%s the disks differ in the %d bytes at %d", when, piece, off)
			return
		}
	}
}
