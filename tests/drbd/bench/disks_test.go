//go:build linux

package main

import "testing"

func TestCompareDisksFindsOneByte(t *testing.T) {
	for _, c := range []struct {
		kind string
		size int64
	}{{"ssd", 4 * mib}, {"ssd", 100 * gib}, {"file", 4 * mib}, {"file", 100 * gib}} {
		var disks [2]*disk
		for i := range disks {
			d, err := diskKinds[c.kind].create(c.size, t.TempDir())
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() { _ = d.content.Close() })
			disks[i] = d
		}
		device := c.size - mib
		differsAfter := func(d *disk, off int64) bool {
			if _, err := d.content.WriteAt([]byte{1}, off); err != nil {
				t.Fatal(err)
			}
			return compareDisks(disks[0], disks[1], device) != nil
		}
		if differsAfter(disks[0], device) {
			t.Errorf("%v: a difference in the metadata counts", c)
		}
		if !differsAfter(disks[1], device-1) {
			t.Errorf("%v: a difference in the last byte is not found", c)
		}
		if differsAfter(disks[0], device-1) {
			t.Errorf("%v: equal disks differ", c)
		}
		if disks[0].model != nil && !differsAfter(disks[0], c.size) {
			t.Errorf("%v: different digests are not found", c)
		}
	}
}
