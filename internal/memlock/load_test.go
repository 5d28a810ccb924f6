package memlock

import (
	"encoding/binary"
	"os"
	"testing"
	"unsafe"

	"golang.org/x/sys/unix"
)

// ballast makes the test program as large as a daemon. Nothing touches its pages.
var ballast = [24 << 20]byte{1}

// A page that is not resident has to be read from the disk, which may be the one that hangs.
func TestLargeProgramIsLoadedCompletely(t *testing.T) {
	loadProgram()
	wantResident(t, ballast[:])
}

func TestSharedLibraryIsLoaded(t *testing.T) {
	const size = 4 << 20
	f, err := os.Create(t.TempDir() + "/libc.so.6")
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = f.Close() }()
	if err := f.Truncate(size); err != nil {
		t.Fatal(err)
	}
	library, err := unix.Mmap(int(f.Fd()), 0, size, unix.PROT_READ, unix.MAP_PRIVATE)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = unix.Munmap(library) }()
	loadProgram()
	wantResident(t, library)
}

func wantResident(t *testing.T, data []byte) {
	t.Helper()
	pagemap, err := os.Open("/proc/self/pagemap")
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = pagemap.Close() }()
	const present = 1 << 63
	for offset := 0; offset < len(data); offset += 1 << 20 {
		page := int64(uintptr(unsafe.Pointer(&data[offset]))) / int64(os.Getpagesize())
		var entry [8]byte
		if _, err := pagemap.ReadAt(entry[:], page*8); err != nil {
			t.Fatal(err)
		}
		if binary.NativeEndian.Uint64(entry[:])&present == 0 {
			t.Fatalf("the page at %d MiB is not resident", offset>>20)
		}
	}
}
