package daemon

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"example.org/classicha.git/drbdd/blockdev"
	"example.org/classicha.git/drbdd/blockdev/disk"
	"example.org/classicha.git/drbdd/blockdev/uring"
	"example.org/classicha.git/drbdd/replica"
)

// cachingDevice is a loop device with a write cache. It has no FUA, so the kernel can make a write stable only by
// flushing it, and counts these flushes.
type cachingDevice struct{ path, sys string }

func mustRun(t *testing.T, name string, args ...string) string {
	t.Helper()
	out, err := exec.Command(name, args...).CombinedOutput()
	if err != nil {
		t.Fatalf("%s %v: %v\n%s", name, args, err, out)
	}
	return strings.TrimSpace(string(out))
}

func newCachingDevice(t *testing.T) cachingDevice {
	t.Helper()
	if os.Geteuid() != 0 {
		t.Skip("needs root for a loop device")
	}
	file := filepath.Join(t.TempDir(), "loop")
	if err := os.WriteFile(file, make([]byte, 8<<20), 0o600); err != nil {
		t.Fatal(err)
	}
	d := cachingDevice{path: mustRun(t, "losetup", "--find", "--show", file)}
	t.Cleanup(func() { mustRun(t, "losetup", "--detach", d.path) })
	d.sys = filepath.Join("/sys/block", filepath.Base(d.path))
	// A recycled loop device keeps "write through" from its last user.
	if mode, _ := os.ReadFile(d.sys + "/queue/write_cache"); string(mode) != "write back\n" {
		if err := os.WriteFile(d.sys+"/queue/write_cache", []byte("write back"), 0); err != nil {
			t.Fatal(err)
		}
	}
	return d
}

func (d cachingDevice) flushes(t *testing.T) int {
	t.Helper()
	stat, err := os.ReadFile(d.sys + "/stat")
	fields := strings.Fields(string(stat))
	if err != nil || len(fields) < 16 {
		t.Fatalf("%s/stat has no count of flushes: %q, %v", d.sys, stat, err)
	}
	n, _ := strconv.Atoi(fields[15])
	return n
}

// file returns a file on a new file system on the device. Its blocks are allocated, so that a write to it commits no
// journal, whose flush could stand in for a missing one.
func (d cachingDevice) file(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	mustRun(t, "mkfs.ext4", "-q", "-O", "^has_journal", "-E", "lazy_itable_init=0", d.path)
	mustRun(t, "mount", d.path, dir)
	t.Cleanup(func() { mustRun(t, "umount", dir) })
	mustRun(t, "dd", "if=/dev/zero", "of="+dir+"/disk", "bs=1M", "count=1", "conv=fsync")
	return dir + "/disk"
}

// A Meta action ends only when the device has made it stable, whatever carries it out. With md-flushes no it causes no flush.
func TestMetadataIsStableOnEveryBackEnd(t *testing.T) {
	ring, err := uring.Start(uring.Options{})
	if err != nil {
		t.Skip(err)
	}
	defer ring.Stop()
	for _, kind := range []string{"device", "file"} {
		device := newCachingDevice(t)
		path := device.path
		if kind == "file" {
			path = device.file(t)
		}
		for engine, thread := range map[string]*uring.Thread{"ring": ring, "threads": nil} {
			t.Run(kind+"/"+engine, func(t *testing.T) { testMetadataIsStable(t, device, path, thread) })
		}
	}
}

func testMetadataIsStable(t *testing.T, device cachingDevice, path string, ring *uring.Thread) {
	d, err := disk.Open(path, disk.Options{Ring: ring})
	if err != nil {
		t.Fatal(err)
	}
	st := &store{meta: d}
	defer st.close()
	for i, c := range []struct {
		name    string
		sync    replica.MetaSync
		skew    int // of the data's address
		flushed bool
	}{
		{"flush", replica.MetaFlush, 0, true},
		{"FUA", replica.MetaFUA, 0, true},
		{"FUA from unaligned memory", replica.MetaFUA, 8, true},
		{"md-flushes no", replica.MetaNoFlush, 0, false},
	} {
		data, got := blockdev.Aligned(8192)[c.skew:][:4096], make([]byte, 4096)
		copy(data, c.name)
		w, done := replica.MetaWrite{Off: int64(i) * 4096, Data: data}, make(chan error)
		before := device.flushes(t)
		st.startMeta(replica.Meta{Writes: []replica.MetaWrite{w}, Sync: c.sync}, func(err error) { done <- err })
		err := <-done
		if n := device.flushes(t) - before; err != nil || (n > 0) != c.flushed {
			t.Errorf("%s: %d flushes, error %v; want a flush: %v", c.name, n, err, c.flushed)
		}
		if _, err := d.ReadAt(got, w.Off); err != nil || !bytes.Equal(got, data) {
			t.Errorf("%s: the disk does not have the data; error %v", c.name, err)
		}
	}
}
