// Package sickfs gives a test a file system of its own that it can fill, make read-only or freeze.
package sickfs

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
)

// FS is a small mounted file system. It is thawed and unmounted when the test ends.
type FS struct {
	Dir string
	t   testing.TB
}

// Ext4 mounts a new ext4 on dir. It skips the test without root.
func Ext4(t testing.TB, dir string) *FS {
	t.Helper()
	f := prepare(t, dir)
	image := filepath.Join(t.TempDir(), "image")
	f.run("mkfs.ext4", "-q", "-m", "0", "-b", "4096", "-N", "256", image, "16M")
	f.run("mount", "-o", "loop", image, dir)
	t.Cleanup(func() {
		f.ThawIfFrozen()
		f.unmount()
	})
	return f
}

// Tmpfs mounts a new tmpfs on dir, which cannot be frozen. It skips the test without root.
func Tmpfs(t testing.TB, dir string) *FS {
	t.Helper()
	f := prepare(t, dir)
	f.run("mount", "-t", "tmpfs", "-o", "size=2m,nr_inodes=256,mode=755", "sickfs", dir)
	t.Cleanup(f.unmount)
	return f
}

func prepare(t testing.TB, dir string) *FS {
	t.Helper()
	if os.Geteuid() != 0 {
		t.Skip("needs root to mount a file system")
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	return &FS{Dir: dir, t: t}
}

func (f *FS) unmount() {
	if err := syscall.Unmount(f.Dir, syscall.MNT_DETACH); err != nil {
		f.t.Errorf("unmount %s: %v", f.Dir, err)
	}
}

func (f *FS) run(args ...string) {
	f.t.Helper()
	if out, err := exec.Command(args[0], args[1:]...).CombinedOutput(); err != nil {
		f.t.Fatalf("%v: %v: %s", args, err, out)
	}
}

// Fill uses up all blocks and all inodes. It may be called again to take what has been freed since.
func (f *FS) Fill() {
	f.t.Helper()
	out, err := os.OpenFile(filepath.Join(f.Dir, "filler"), os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	if err != nil {
		f.t.Fatal(err)
	}
	defer func() { _ = out.Close() }()
	for i := 0; err == nil && i < 1000; i++ {
		err = os.WriteFile(filepath.Join(f.Dir, fmt.Sprint("filler", i)), nil, 0o600)
	}
	for _, size := range []int{1 << 20, 4096, 1} {
		err = nil
		for i := 0; err == nil && i < 8192; i++ {
			_, err = out.Write(make([]byte, size))
		}
		_ = out.Sync() // releases what delayed allocation had set aside
	}
	if !errors.Is(err, syscall.ENOSPC) {
		f.t.Fatalf("%s is not full: %v", f.Dir, err)
	}
}

// Free removes what Fill has written.
func (f *FS) Free() {
	names, _ := filepath.Glob(filepath.Join(f.Dir, "filler*"))
	for _, name := range names {
		_ = os.Remove(name)
	}
}

// ReadOnly remounts the file system. No file on it may be open for writing.
func (f *FS) ReadOnly() error {
	return syscall.Mount("", f.Dir, "", syscall.MS_REMOUNT|syscall.MS_RDONLY, "")
}

// ReadWrite undoes ReadOnly.
func (f *FS) ReadWrite() { f.run("mount", "-o", "remount,rw", f.Dir) }

// Freeze puts every process that writes to the file system into state D.
func (f *FS) Freeze() { f.run("fsfreeze", "-f", f.Dir) }

// Thaw undoes Freeze.
func (f *FS) Thaw() { f.run("fsfreeze", "-u", f.Dir) }

// ThawIfFrozen is Thaw for a file system that need not be frozen.
func (f *FS) ThawIfFrozen() { _ = exec.Command("fsfreeze", "-u", f.Dir).Run() }

// Fail makes an Ext4 read-only as an error of its disk would, even if files on it are open for writing.
func (f *FS) Fail() {
	f.t.Helper()
	f.run("mount", "-o", "remount,errors=remount-ro", f.Dir)
	f.run("sh", "-c", `device=$(findmnt -n -o SOURCE --mountpoint "$1") && echo test >"/sys/fs/ext4/${device#/dev/}/trigger_fs_error"`, "sh", f.Dir)
}

// Hung mounts a file system that never answers. Each access waits until release is called.
func Hung(t testing.TB, dir string) (release func()) {
	t.Helper()
	f := prepare(t, dir)
	server, err := os.OpenFile("/dev/fuse", os.O_RDWR, 0)
	if err == nil {
		err = syscall.Mount("hung", dir, "fuse", 0, fmt.Sprintf("fd=%d,rootmode=40000,user_id=0,group_id=0", server.Fd()))
	}
	if err != nil {
		t.Fatalf("FUSE cannot be mounted: %v", err)
	}
	t.Cleanup(f.unmount)
	return func() { _ = server.Close() }
}
