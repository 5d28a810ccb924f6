package disk

import (
	"os"
	"reflect"
	"slices"
	"testing"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/drbdd/blockdev"
	"example.org/classicha.git/drbdd/blockdev/uring"
	"example.org/classicha.git/tests/kit/flushtest"
)

// request returns a function that carries out a request, and waits for its completion.
func request(d *Disk, op blockdev.Op, flags blockdev.Flags) func() error {
	return func() error {
		done := make(chan error, 1)
		r := &blockdev.Request{Op: op, Flags: flags, Done: func(_ *blockdev.Request, err error) { done <- err }}
		if op != blockdev.Flush {
			r.Len = 4096
		}
		if op.HasData() {
			r.Data = blockdev.Aligned(4096)
		}
		r.Start()
		d.Submit(r)
		return <-done
	}
}

// withHole makes a file sparse, because drbdd frees nothing in one that is fully allocated.
func withHole(t *testing.T, file string) string {
	t.Helper()
	if err := os.Truncate(file, 2<<20); err != nil {
		t.Fatal(err)
	}
	return file
}

func TestThreadsPassFlushAndFUAToTheKernel(t *testing.T) {
	flushtest.Run(t, func(r *flushtest.Recorder) {
		d := mustOpen(t, withHole(t, r.File("disk", 1<<20)), Options{Buffered: true})
		r.Expect("a plain write", request(d, blockdev.Write, 0), "pwrite disk")
		r.Expect("a write with FUA", request(d, blockdev.Write, blockdev.FUA), "pwrite disk RWF_DSYNC")
		r.Expect("a flush", request(d, blockdev.Flush, 0), "fdatasync disk")
		r.Expect("zeroes with FUA", request(d, blockdev.WriteZeroes, blockdev.Unmap|blockdev.FUA), "fallocate disk", "fdatasync disk")
		r.Expect("Sync", d.Sync, "fdatasync disk")
		r.Expect("Close", d.Close, "fdatasync disk")
	})
}

func TestRingPassesFlushAndFUAToTheKernel(t *testing.T) {
	flushtest.Run(t, func(r *flushtest.Recorder) {
		ring, err := uring.Start(uring.Options{})
		if err != nil {
			t.Skipf("this test needs io_uring: %v", err)
		}
		defer ring.Stop()
		d := mustOpen(t, withHole(t, r.File("disk", 1<<20)), Options{Buffered: true, Ring: ring})
		r.Expect("a plain write", request(d, blockdev.Write, 0))
		r.Expect("a write with FUA", request(d, blockdev.Write, blockdev.FUA))
		r.Expect("a flush", request(d, blockdev.Flush, 0))
		const opFsync, opWrite, fsyncDatasync = 3, 23, 1 // linux/io_uring.h
		want := []submission{{opWrite, 0}, {opWrite, unix.RWF_DSYNC}, {opFsync, fsyncDatasync}}
		if got := submissions(ring, d.fd); !slices.Equal(got, want) {
			t.Errorf("the kernel got %+v, want %+v", got, want)
		}
		r.Expect("zeroes with FUA", request(d, blockdev.WriteZeroes, blockdev.Unmap|blockdev.FUA), "fallocate disk", "fdatasync disk")
		r.Expect("Close", d.Close, "fdatasync disk")
	})
}

type submission struct{ opcode, flags uint64 }

// submissions lists what a new ring has submitted for a file. seccomp does not see these operations, so they are read from
// the submission queue that the ring shares with the kernel.
func submissions(ring *uring.Thread, fd int) (list []submission) {
	for _, e := range reflect.ValueOf(ring).Elem().FieldByName("ring").Elem().FieldByName("sqes").Seq2() {
		if e.FieldByName("fd").Int() == int64(fd) {
			list = append(list, submission{e.FieldByName("opcode").Uint(), e.FieldByName("rw").Uint()})
		}
	}
	return list
}
