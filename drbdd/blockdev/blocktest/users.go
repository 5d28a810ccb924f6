package blocktest

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/drbdd/blockdev"
	"example.org/classicha.git/tests/kit/testkit"
)

// TestUsers checks that an open partition and a mapping keep a kernel block device in place, and that the
// partition is named and goes with the device. kernel is the kernel's node of it. The front end is closed at the end.
func TestUsers(t *testing.T, f blockdev.FrontEnd, kernel string) {
	refused := func(want string) {
		t.Helper()
		var busy *blockdev.BusyError
		if err := f.Close(t.Context()); !errors.As(err, &busy) || !strings.Contains(err.Error(), want) {
			t.Fatalf("close: got %v, want a refusal with %q", err, want)
		}
	}
	whole, err := os.Open(f.Device())
	if err != nil {
		t.Fatal(err)
	}
	mapping, err := unix.Mmap(int(whole.Fd()), 0, 4096, unix.PROT_READ, unix.MAP_SHARED)
	if err = errors.Join(err, whole.Close()); err != nil {
		t.Fatal(err)
	}
	refused(f.Device())
	if err := unix.Munmap(mapping); err != nil {
		t.Fatal(err)
	}

	testkit.AddPartition(t, kernel, 1, 2048, 2048)
	name := filepath.Base(kernel) + "p1"
	part, err := os.Open("/dev/" + name)
	if err != nil {
		t.Fatal(err)
	}
	refused(fmt.Sprintf("[%d] open (partition %s)", os.Getpid(), name))
	if _, err := part.ReadAt(make([]byte, 512), 0); err != nil {
		t.Errorf("read of the partition after the refusal: %v", err)
	}
	_ = part.Close()
	if err := closeSoon(f); err != nil {
		t.Fatalf("close with an unused partition: %v", err)
	}
	if _, err := os.Stat("/sys/class/block/" + name); err == nil {
		t.Errorf("%s has outlived its device", name)
	}
}
