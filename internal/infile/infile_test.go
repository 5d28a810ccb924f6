package infile

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

func TestReadEnforcesTheLimit(t *testing.T) {
	path := filepath.Join(t.TempDir(), "file")
	if _, err := Read(path, 4); !errors.Is(err, fs.ErrNotExist) || !os.IsNotExist(err) {
		t.Errorf("missing file: %v", err)
	}
	if err := os.WriteFile(path, []byte("1234"), 0o600); err != nil {
		t.Fatal(err)
	}
	if data, err := Read(path, 4); err != nil || string(data) != "1234" {
		t.Errorf("file of exactly the limit: %q, %v", data, err)
	}
	if err := os.Truncate(path, 3<<30); err != nil {
		t.Fatal(err)
	}
	for _, path := range []string{path, "/dev/zero"} {
		data, err := Read(path, Config)
		if !IsTooLarge(err) || data != nil || !strings.HasSuffix(err.Error(), path+": file is too large: the limit is 4 MiB") {
			t.Errorf("%s: %d bytes, %v", path, len(data), err)
		}
	}
	if _, err := ReadAll(strings.NewReader("12345"), 4); !IsTooLarge(err) {
		t.Errorf("one byte more than the limit: %v", err)
	}
}

func fifo(t *testing.T) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "fifo")
	if err := unix.Mkfifo(path, 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestFIFOWithoutWriterIsRefused(t *testing.T) {
	t.Parallel()
	if data, err := Read(fifo(t), Config); !errors.Is(err, errNoWriter) {
		t.Errorf("got %q, %v", data, err)
	}
}

// This is the case of "hb_convert <(ssh node cibadmin -Q)".
func TestFIFOWithSlowWriterIsRead(t *testing.T) {
	t.Parallel()
	path := fifo(t)
	writer, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		t.Fatal(err)
	}
	f, err := Open(path, Config) // It returns after writerWait, and nothing has been written by then.
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = f.Close() }()
	time.AfterFunc(10*time.Millisecond, func() {
		_, _ = writer.WriteString("late")
		_ = writer.Close()
	})
	if data, err := ReadAll(f, Config); err != nil || string(data) != "late" {
		t.Errorf("got %q, %v", data, err)
	}
}
