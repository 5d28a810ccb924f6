package catalog

import (
	"path"
	"reflect"
	"strings"
	"testing"
)

const fstab = "#/dev/sde /old ext4\n  # /old\n/dev/sda2 none swap sw\n\nLABEL=\"a\\040b\"\t/data\\040set/ xfs rw,noauto\r\n/dev/sdc /c"

func TestFstab(t *testing.T) {
	lines := strings.Split(fstab, "\n")
	want := []FstabEntry{{5, lines[4], "LABEL=a b", "/data set", []string{"rw", "noauto"}}, {6, lines[5], "/dev/sdc", "/c", []string{""}}}
	if got := Fstab(fstab); !reflect.DeepEqual(got, want) || !got[0].Has("user", "noauto") || got[0].Has("auto") {
		t.Errorf("got %#v, want %#v", got, want)
	}
}

func FuzzFstab(f *testing.F) {
	f.Add(fstab)
	f.Fuzz(func(t *testing.T, text string) {
		for _, e := range Fstab(text) {
			if !path.IsAbs(e.Dir) || strings.Split(text, "\n")[e.Number-1] != e.Line {
				t.Errorf("%#v is not an entry of the file", e)
			}
		}
	})
}
