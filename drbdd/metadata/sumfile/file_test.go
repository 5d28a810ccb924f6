package sumfile

import (
	"bytes"
	"encoding/hex"
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/drbdd/metadata/chunksum"
	"example.org/classicha.git/internal/writer"
	"example.org/classicha.git/tests/kit/sickfs"
	"example.org/classicha.git/tests/kit/testkit"
)

const token, diskSize = 7, 16 << 40

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func open(t *testing.T, dir string) (*File, *chunksum.Set) {
	t.Helper()
	f, known, err := Open(filepath.Join(dir, "sums"), token, diskSize)
	must(t, err)
	return f, known
}

func TestSaveAndOpen(t *testing.T) {
	must(t, writer.Start((*exec.Cmd).Start))
	defer writer.Stop(time.Second)
	const page, chunk = batchPages + 1, (batchPages+1)*chunksum.PageChunks + 70
	dir, sums := t.TempDir(), &chunksum.Page{70: {1, 2}}
	f, known := open(t, dir)
	must(t, f.Save(token, known))
	if _, err := os.Stat(f.path); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("the file exists before the first Store: %v", err)
	}
	must(t, f.Store(page, sums))
	known.Add(chunk)
	known.Add(0) // Its page is not stored.
	must(t, f.Save(token, known))
	if st, err := os.Stat(f.path); err != nil || st.Mode() != 0o600 {
		t.Errorf("the file is %+v, %v", st, err)
	}
	f, known = open(t, dir)
	if got, err := f.Load(page); err != nil || *got != *sums || !known.Has(chunk) || known.Has(0) {
		t.Errorf("the page or the known chunks differ after Open: %v", err)
	}
	if _, known, err := Open(f.path, token+1, diskSize); !errors.Is(err, ErrStale) || known.Has(chunk) {
		t.Errorf("another token gives %v", err)
	}
}

func TestPagesOutliveACrash(t *testing.T) {
	f, _ := open(t, t.TempDir())
	sums := &chunksum.Page{70: {1, 2}}
	must(t, f.Store(1, sums))
	f, _, _ = Open(f.path, token, diskSize)
	if got, err := f.LoadExpired(1); err != nil || *got != *sums {
		t.Errorf("the page differs after a crash: %v", err)
	}
	if _, err := f.Load(1); !errors.Is(err, ErrNoPage) {
		t.Errorf("the page counts as valid: %v", err)
	}
}

func TestStoredPageReachesTheDisk(t *testing.T) {
	f, _ := open(t, sickfs.Ext4(t, t.TempDir()).Dir)
	must(t, f.Store(0, &chunksum.Page{{1}}))
	file, err := os.Open(f.path)
	must(t, err)
	defer func() { must(t, file.Close()) }()
	var stat unix.Cachestat_t
	clean := func() bool {
		if err := unix.Cachestat(uint(file.Fd()), &unix.CachestatRange{}, &stat, 0); err != nil {
			t.Skipf("this kernel does not count dirty pages: %v", err)
		}
		return stat.Dirty == 0
	}
	if !testkit.Poll(10*time.Second, clean) {
		t.Errorf("%d pages are only in the cache", stat.Dirty)
	}
}

func TestLostWriteIsDetected(t *testing.T) {
	f, _ := open(t, t.TempDir())
	must(t, f.Store(0, &chunksum.Page{{1}}))
	old, err := os.ReadFile(f.path)
	must(t, errors.Join(err, f.Store(0, &chunksum.Page{{2}}), os.WriteFile(f.path, old, 0o600)))
	if _, err := f.Load(0); !errors.Is(err, errDamaged) {
		t.Errorf("an old page gives %v", err)
	}
}

func TestFileSystemIsNotFilled(t *testing.T) {
	dir := sickfs.Tmpfs(t, t.TempDir()).Dir
	f, known := open(t, dir)
	for page := 0; f.Store(page, &chunksum.Page{}) == nil; {
		page++
	}
	must(t, f.Store(0, &chunksum.Page{{1}}))
	must(t, f.Save(token, known))
	must(t, os.WriteFile(filepath.Join(dir, "other"), make([]byte, len(f.crcs)*pageSize/20), 0o600))
}

func TestHungFileSystemDelaysOnce(t *testing.T) {
	disk := sickfs.Ext4(t, t.TempDir())
	f, known := open(t, disk.Dir)
	must(t, f.Store(0, &chunksum.Page{{1}}))
	disk.Freeze()
	first := f.Store(0, &chunksum.Page{{2}})
	began := time.Now()
	if err := f.Save(token, known); !errors.Is(first, writer.ErrHangs) || !errors.Is(err, writer.ErrHangs) || time.Since(began) >= timeout {
		t.Errorf("Store gives %v, and Save gives %v after %v", first, err, time.Since(began))
	}
	disk.Thaw()
	if _, err := f.Load(0); !errors.Is(err, ErrNoPage) {
		t.Errorf("the page of the failed Store gives %v", err)
	}
	if !testkit.Poll(testkit.Timeout, func() bool { return f.Store(0, &chunksum.Page{}) == nil }) {
		t.Error("the file stays unusable")
	}
}

// version1 is the header and the index of a file with one page, in which chunk 1 is known.
var version1, _ = hex.DecodeString("445242444453554d00000001000000000000000700000000000000013977f913" +
	"000000090000000000000002000000000000000000000000000000000000000000000000")

// parse reads a header that is directly followed by its index.
func parse(data []byte) (index, error) {
	return readIndex(token, batchPages, func(into []byte, _ int64) error {
		if copy(into, data) < len(into) {
			return errDamaged
		}
		data = data[len(into):]
		return nil
	})
}

func TestFormat(t *testing.T) {
	x, err := parse(version1)
	must(t, err)
	parts := map[int64][]byte{}
	must(t, x.write(token, func(data []byte, offset int64) error { parts[offset] = data; return nil }))
	if !x.known.Has(1) || !bytes.Equal(slices.Concat(parts[0], parts[8192]), version1) {
		t.Errorf("read %+v, and wrote %x", x, parts)
	}
	for bit := range len(version1) * 8 {
		damaged := slices.Clone(version1)
		damaged[bit/8] ^= 1 << (bit % 8)
		if _, err := parse(damaged); err == nil {
			t.Errorf("a change of bit %d is not detected", bit)
		}
	}
}

func FuzzIndex(f *testing.F) {
	f.Add(version1)
	f.Fuzz(func(t *testing.T, data []byte) {
		x, err := parse(data)
		if len(x.known.Words) != len(x.crcs)*pageWords || len(x.crcs) > len(data)/entrySize || err != nil && len(x.crcs) > 0 {
			t.Errorf("got %+v, %v", x, err)
		}
	})
}
