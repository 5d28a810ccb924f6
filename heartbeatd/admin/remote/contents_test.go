package remote

import (
	"testing"
	"time"
)

// The time of the inode shows a copy with an old time stamp, and that of the directory shows a removal.
func TestLastChangeOnThePeer(t *testing.T) {
	l := &listing{details: map[string]detail{"/app": {version: "d 1 4096 200.5000000000"}, "/app/a": {version: "f 2 1 100.0000000000", changed: time.Unix(1, 0)}}}
	for name, want := range map[string]time.Time{"/app/a": time.Unix(100, 0), "/app/dir/gone": time.Unix(200, 5e8), "/other": {}} {
		if got := l.lastChange(name); !got.Equal(want) {
			t.Errorf("%s: %v, want %v", name, got, want)
		}
	}
}

func FuzzContents(f *testing.F) {
	f.Add("entry", "/a\x00f\x00644\x00root\x00root\x00\x00f 1 1 1.0")
	f.Fuzz(func(t *testing.T, name, text string) {
		list, details, _ := parseContents(Parts{{name, []byte(text)}, {"data", []byte(text)}})
		for _, c := range list {
			if _, known := details[c.Path]; !known {
				t.Errorf("%q would be replaced without a comparison", c.Path)
			}
		}
	})
}
