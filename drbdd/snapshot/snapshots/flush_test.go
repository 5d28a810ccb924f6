package snapshots

import (
	"testing"

	"example.org/classicha.git/drbdd/blockdev/disk"
	"example.org/classicha.git/drbdd/metadata"
	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/tests/kit/flushtest"
)

func TestStoreFileIsFlushed(t *testing.T) {
	flushtest.Run(t, func(r *flushtest.Recorder) {
		f, err := openFile(r.Dir+"/store", Host{DevDir: r.Dir})
		if err != nil {
			t.Fatal(err)
		}
		r.Expect("Allocate", func() error { return f.Allocate(chunk) }, "fallocate store", "fsync store", "fsync .")
		r.Expect("Sync", f.Sync, "fdatasync store")
		r.Expect("Sync by the store", watchedFile{&session{m: &Manager{}, ctx: t.Context(), file: f}}.Sync, "fdatasync store")
		r.Expect("Close", f.Close)
	})
}

// A snapshot reads unchanged chunks from the disk, and the seal says whether it may. A power cut must undo neither.
func TestOriginAndSealAreFlushed(t *testing.T) {
	flushtest.Run(t, func(r *flushtest.Recorder) {
		d, err := disk.Open(r.File("disk", chunk), disk.Options{Buffered: true})
		if err != nil {
			t.Fatal(err)
		}
		defer func() { _ = d.Close() }()
		r.Expect("Sync of the origin", origin{d: &Disk{m: &Manager{}, data: d}}.Sync, "fdatasync disk")
		r.Expect("erasing the seal", newSealer(d, &replica.Attach{Super: metadata.Superblock{Magic: metadata.MagicClean}}).erase, "pwrite disk", "fdatasync disk")
	})
}
