package replaced

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

func blocks(content string) (data []byte) {
	for _, c := range []byte(content) {
		data = append(data, bytes.Repeat([]byte{c}, 4096)...)
	}
	return data
}

type fixture struct {
	*testing.T
	dev    *os.File
	prefix string
}

func (f fixture) must(err error) {
	f.Helper()
	if err != nil {
		f.Fatal(err)
	}
}

// repaired returns a device that had "abcd", and whose blocks b and c a repair has replaced by X and Y.
func repaired(t *testing.T) fixture {
	f := fixture{T: t, prefix: Prefix(t.TempDir(), 1)}
	var err error
	f.dev, err = os.Create(filepath.Join(t.TempDir(), "device"))
	f.must(err)
	t.Cleanup(func() { f.must(f.dev.Close()) })
	f.write("aXYd")
	if err := Save(f.prefix, time.Unix(1e9, 0), 8, blocks("bc"), checksum(4096, blocks("XY"))); err != nil {
		t.Fatal(err)
	}
	return f
}

func (f fixture) write(content string) {
	_, err := f.dev.WriteAt(blocks(content), 0)
	f.must(err)
}

func (f fixture) restore(from int, force bool, wantContent string) (int, error) {
	f.Helper()
	runs, err := List(f.prefix)
	f.must(err)
	changed, restoreErr := Restore(f.dev, f.prefix, runs[from:], force)
	got, err := os.ReadFile(f.dev.Name())
	f.must(err)
	if !bytes.Equal(got, blocks(wantContent)) {
		f.Fatalf("the device does not hold %q; the restore returned %v", wantContent, restoreErr)
	}
	return changed, restoreErr
}

func TestRestoreCanBeRepeatedAndUndone(t *testing.T) {
	f := repaired(t)
	for i, want := range []int{2, 0} {
		if changed, err := f.restore(0, false, "abcd"); changed != want || err != nil {
			t.Fatalf("restore %d changed %d blocks, want %d: %v", i+1, changed, want, err)
		}
	}
	f.write("abYd") // An interrupted restore leaves this.
	_, err := f.restore(0, false, "abcd")
	f.must(err)
	_, err = f.restore(1, false, "aXYd")
	f.must(err)
}

func TestRestoreKeepsLaterWrites(t *testing.T) {
	f := repaired(t)
	f.write("aXNd")
	if _, err := f.restore(0, false, "aXNd"); err == nil || !strings.Contains(err.Error(), "sector 8+16 has been written since") {
		t.Fatalf("got the error %v", err)
	}
	_, err := f.restore(0, true, "abcd")
	f.must(err)
	_, err = f.restore(1, false, "aXNd")
	f.must(err)
}

func TestRestoreChangesNothingThatItCannotSave(t *testing.T) {
	f := repaired(t)
	runs, err := List(f.prefix)
	f.must(err)
	if changed, err := Restore(f.dev, filepath.Join(f.dev.Name(), "not-a-directory"), runs, false); changed != 0 || err == nil {
		t.Fatalf("the restore changed %d blocks, and returned %v", changed, err)
	}
}

func TestListSeparatesMinors(t *testing.T) {
	f := repaired(t)
	f.must(os.WriteFile(f.prefix+"notes", nil, 0o600))
	for minor, want := range map[int]int{1: 1, 10: 0} {
		if runs, err := List(Prefix(filepath.Dir(f.prefix), minor)); len(runs) != want || err != nil {
			t.Errorf("minor %d has %v, %v", minor, runs, err)
		}
	}
}

func FuzzName(f *testing.F) {
	f.Add("20261230T011500.000000Z-8-000102030405060708090a0b0c0d0e0f")
	f.Fuzz(func(t *testing.T, name string) {
		if r, ok := parseName(name); ok && int64(r.Sector)*512 < 0 {
			t.Fatalf("the offset of sector %d overflows", r.Sector)
		}
	})
}
