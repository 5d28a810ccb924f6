package durable

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"example.org/classicha.git/tests/kit/sickfs"
)

func writeAndCheck(t *testing.T, f File, text string) {
	t.Helper()
	if err := f.Write([]byte(text + "\n")); err != nil {
		t.Fatalf("write %.20q: %v", text, err)
	}
	if b, err := os.ReadFile(f.Path); strings.TrimSpace(string(b)) != text {
		t.Fatalf("the file has %.40q (%v), want %.40q", b, err, text)
	}
}

func TestAReservedFileIsWrittenOnAFullDisk(t *testing.T) {
	for name, mount := range map[string]func(testing.TB, string) *sickfs.FS{"ext4": sickfs.Ext4, "tmpfs": sickfs.Tmpfs} {
		t.Run(name, func(t *testing.T) {
			disk := mount(t, t.TempDir())
			small := File{Path: filepath.Join(disk.Dir, "state", "small"), Mode: 0o644}
			large := File{Path: filepath.Join(disk.Dir, "state", "large"), Mode: 0o600, Size: 16 << 10}
			if err := errors.Join(small.Reserve(), large.Reserve()); err != nil {
				t.Fatal(err)
			}
			for range 2 {
				for _, n := range []int{3, 3, 900, 1, 20} {
					disk.Fill()
					writeAndCheck(t, small, strings.Repeat("s", n))
					writeAndCheck(t, large, strings.Repeat("l", 15*n))
				}
				grown := large
				grown.Size *= 2
				writeAndCheck(t, grown, "fits into the old space")
				for _, f := range []File{small, large} {
					if err := f.Remove(); err != nil {
						t.Fatal(err)
					}
					if _, err := os.Stat(f.Path); !errors.Is(err, fs.ErrNotExist) {
						t.Fatalf("after Remove: %v, want no file", err)
					}
				}
			}
		})
	}
}

func TestAFileOfAnEarlierReleaseIsWrittenOnAFullDisk(t *testing.T) {
	disk := sickfs.Tmpfs(t, t.TempDir())
	f := File{Path: filepath.Join(disk.Dir, "hb_quorum"), Mode: 0o644}
	if err := os.WriteFile(f.Path, []byte("both 0 1\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	disk.Fill()
	for _, text := range []string{"both 0 2", "alone 0 1234", "out 0 3"} {
		writeAndCheck(t, f, text)
	}
}

// A crash can tear only blocks that are being written. Those of the current content must not be among them.
func TestLongContentIsNeverOverwritten(t *testing.T) {
	f := File{Path: filepath.Join(t.TempDir(), "list"), Mode: 0o600, Size: 4096}
	for _, text := range []string{"first", "second", "third"} {
		writeAndCheck(t, f, text)
		current, err := os.Open(f.Path)
		if err != nil {
			t.Fatal(err)
		}
		writeAndCheck(t, f, "next")
		b := make([]byte, len(text))
		if _, err := current.ReadAt(b, 0); string(b) != text {
			t.Errorf("the blocks of %q now hold %q (%v)", text, b, err)
		}
		_ = current.Close()
	}
}
