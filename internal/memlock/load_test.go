package memlock

import (
	"encoding/binary"
	"os"
	"testing"
	"unsafe"
)

// ballast makes the test program as large as a daemon. Nothing touches its pages.
var ballast = [24 << 20]byte{1}

// A page that is not resident has to be read from the disk, which may be the one that hangs.
func TestLargeProgramIsLoadedCompletely(t *testing.T) {
	loadProgram()
	pagemap, err := os.Open("/proc/self/pagemap")
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = pagemap.Close() }()
	const present = 1 << 63
	for offset := 0; offset < len(ballast); offset += 1 << 20 {
		page := int64(uintptr(unsafe.Pointer(&ballast[offset]))) / int64(os.Getpagesize())
		var entry [8]byte
		if _, err := pagemap.ReadAt(entry[:], page*8); err != nil {
			t.Fatal(err)
		}
		if binary.NativeEndian.Uint64(entry[:])&present == 0 {
			t.Fatalf("the page at %d MiB of the program's data is not resident", offset>>20)
		}
	}
}
