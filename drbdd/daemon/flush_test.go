package daemon

import (
	"testing"

	"example.org/classicha.git/drbdd/blockdev"
	"example.org/classicha.git/drbdd/blockdev/blocktest"
	"example.org/classicha.git/drbdd/blockdev/disk"
	"example.org/classicha.git/drbdd/control"
	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/tests/kit/flushtest"
)

// recordedDisk opens a disk without io_uring, whose operations the recorder could not see.
func recordedDisk(t *testing.T, r *flushtest.Recorder) *disk.Disk {
	t.Helper()
	d, err := disk.Open(r.File("disk", 1<<20), disk.Options{Buffered: true})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = d.Close() })
	return d
}

func TestMetadataFlushesReachTheKernel(t *testing.T) {
	flushtest.Run(t, func(r *flushtest.Recorder) {
		st := &store{meta: recordedDisk(t, r)}
		write := func(sync replica.MetaSync) func() error {
			return func() error {
				done := make(chan error, 1)
				st.startMeta(replica.Meta{Writes: []replica.MetaWrite{{Data: blockdev.Aligned(4096)}}, Sync: sync}, func(err error) { done <- err })
				return <-done
			}
		}
		r.Expect("with a flush", write(replica.MetaFlush), "pwrite disk", "fdatasync disk")
		r.Expect("with FUA", write(replica.MetaFUA), "pwrite disk RWF_DSYNC")
		r.Expect("with md-flushes no", write(replica.MetaNoFlush), "pwrite disk")
	})
}

// The flushes and FUA writes of applications and of a rollback pass through the core to the disk.
func TestDataFlushesReachTheKernel(t *testing.T) {
	flushtest.Run(t, func(r *flushtest.Recorder) {
		data, s, backing := recordedDisk(t, r), testServer(t), image(t, 4<<20)
		resourceWithMinor(t, s, "r0", 0)
		s.succeed(t, control.Request{Cmd: "attach", Args: []string{backing, backing, "internal"}})
		v := s.minor(0)
		v.r.loop.call(func(*replica.Resource) { v.disk.io = data })
		s.succeed(t, control.Request{Cmd: "primary", Options: map[string]string{"force": "yes"}})
		app, err := blocktest.NewClient(v, 4<<20)
		if err != nil {
			t.Fatal(err)
		}
		write := func(f func([]byte, int64) (int, error)) func() error {
			return func() error { _, err := f(make([]byte, 4096), 0); return err }
		}
		r.Expect("a write with FUA", write(app.WriteStable), "pwrite disk RWF_DSYNC")
		r.Expect("a plain write", write(app.WriteAt), "pwrite disk")
		r.Expect("a flush", mirrorFile{t.Context(), v}.Sync, "fdatasync disk")
	})
}

// The operator discards the changes on the disk once they are saved.
func TestSavedChangesAreFlushed(t *testing.T) {
	flushtest.Run(t, func(r *flushtest.Recorder) {
		s, backing := testServer(t), image(t, 4<<20)
		resourceWithMinor(t, s, "r0", 0)
		s.succeed(t, control.Request{Cmd: "attach", Args: []string{backing, backing, "internal"}})
		s.succeed(t, control.Request{Cmd: "primary", Options: map[string]string{"force": "yes"}})
		s.succeed(t, control.Request{Cmd: "secondary"})
		r.Expect("save-changes", func() error {
			s.succeed(t, control.Request{Cmd: "save-changes", Args: []string{r.Dir + "/changes"}})
			return nil
		}, "pwrite changes", "fsync changes", "fsync .")
	})
}
