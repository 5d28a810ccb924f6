package mdio_test

import (
	"os"
	"slices"
	"testing"

	"example.org/classicha.git/drbdd/metadata"
	"example.org/classicha.git/drbdd/metadata/mdio"
	"example.org/classicha.git/tests/kit/flushtest"
)

// A disk may reorder the writes between two flushes, so each step needs a flush of its own.
func TestEachStepIsFlushed(t *testing.T) {
	flushtest.Run(t, func(r *flushtest.Recorder) {
		image := kernelDevice(t, "metadata_crashed_primary.node1.md.bin")
		f, err := os.OpenFile(r.File("disk", int(2*image.size)), os.O_RDWR, 0)
		if err != nil {
			t.Fatal(err)
		}
		defer func() { _ = f.Close() }()
		if _, err := f.Write(image.bytes(0, image.size)); err != nil {
			t.Fatal(err)
		}
		s, _, err := mdio.Open(f, metadata.Internal, image.size)
		if err != nil {
			t.Fatal(err)
		}
		steps := func(n int) []string { return slices.Repeat([]string{"pwrite disk", "fsync disk"}, n) }
		r.Expect("ApplyAL (bitmap, log, super block)", func() error { _, err := s.ApplyAL(); return err }, steps(3)...)
		r.Expect("Move (bitmap, log, new super block, old super block)", func() error {
			s, err = mdio.Move(f, image.size, 2*image.size, func(_, _ int64) error { return nil })
			return err
		}, steps(4)...)
		nine := s.AsNine(1)
		r.Expect("a super block of DRBD 9", func() error { return nine.WriteSuper(nine.Super) }, steps(1)...)
	})
}
