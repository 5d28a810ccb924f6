package drbdmeta

import (
	"fmt"
	"testing"

	"example.org/classicha.git/tests/kit/flushtest"
)

func TestCommandsFlushTheMetadata(t *testing.T) {
	flushtest.Run(t, func(r *flushtest.Recorder) {
		e, path := env(t), r.File("disk", 8<<20)
		command := func(args ...string) func() error {
			return func() error {
				if _, errs, code := call(e, append([]string{"--force", "5", "v08", path, "internal"}, args...)...); code != 0 {
					return fmt.Errorf("exit code %d: %s", code, errs)
				}
				return nil
			}
		}
		// The activity log and the bitmap must be on disk before the super block makes them valid.
		r.Expect("create-md", command("create-md"), "pwrite disk", "fsync disk", "pwrite disk", "fsync disk")
		r.Expect("set-gi", command("set-gi", "A:0:::1:1"), "pwrite disk", "fsync disk")
		r.Expect("outdate", command("outdate"), "pwrite disk", "fsync disk")
		r.Expect("wipe-md", command("wipe-md"), "pwrite disk", "fsync disk")
	})
}
