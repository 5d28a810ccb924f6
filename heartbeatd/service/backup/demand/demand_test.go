package demand

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
)

func TestStoreRecordsHolesAndInodes(t *testing.T) {
	conf := t.TempDir()
	t.Chdir(t.TempDir())
	if err := errors.Join(os.WriteFile("image", []byte("x"), 0o600), os.Truncate("image", 1<<30), os.Link("image", "link"), Store(t.Context(), conf, "a/b", []string{"."}, nil)); err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(conf, RecordName("a/b"))
	text, _ := os.ReadFile(file)
	if r, err := Parse(string(text)); err != nil || r.Volumes["."].Files != (Files{Bytes: 2 * BlockSize, Holes: 1<<30 - BlockSize, Inodes: 2}) {
		t.Errorf("got %s, %v", text, err)
	}
	if probe, err := Walk(t.Context(), filepath.Join(conf, Probe), nil); err != nil || probe.Holes != probeSize {
		t.Errorf("the probe has %+v, %v", probe, err)
	}
	failure := Store(t.Context(), conf, "a/b", []string{"missing"}, nil)
	if _, err := os.Stat(file); failure == nil || err == nil {
		t.Errorf("the old record is left after the error %v", failure)
	}
}

func FuzzParse(f *testing.F) {
	f.Add(`{"version":1,"volumes":{".":{"bytes":4096,"holes":1,"inodes":2,"type":"xfs"}}}`)
	f.Add(`{"version":1,"volumes":{"0":{"bytes":9223372036854775807,"holes":1}}}`)
	f.Fuzz(func(t *testing.T, text string) {
		r, _ := Parse(text)
		for _, v := range r.Volumes {
			if v.Bytes+v.Holes+v.Inodes*BlockSize < v.Bytes {
				t.Errorf("%+v overflows", v)
			}
		}
	})
}
