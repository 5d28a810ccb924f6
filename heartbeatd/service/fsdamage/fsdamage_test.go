package fsdamage

import (
	"testing"

	"example.org/classicha.git/internal/mounts"
	"example.org/classicha.git/tests/kit/sickfs"
)

func TestStoppedExt4IsFoundWithoutAMountOption(t *testing.T) {
	fs := sickfs.Ext4(t, t.TempDir())
	table, err := mounts.Read(mounts.Self)
	if err != nil {
		t.Fatal(err)
	}
	before := mounts.Holding(table, fs.Dir) // The kernels of Debian 12 and 13 show the same options after the error.
	if Stopped(before) {
		t.Error("a healthy file system has stopped")
	}
	if fs.Fail(); !Stopped(before) {
		t.Error("it has not stopped")
	}
}
