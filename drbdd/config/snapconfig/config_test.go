package snapconfig

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"
)

func TestSettings(t *testing.T) {
	s, err := (*Settings)(nil).WithSchedule("r0 keep=2d every=90m")
	if err != nil || s.Check() == nil || s.Refusal() == nil {
		t.Fatalf("a schedule alone: %v, %v", err, s.Check())
	}
	s, err = s.WithStore("r0 /var//r0.snap 20g when-full=hold")
	if c, _ := s.Of("r0"); err != nil || s.Check() != nil || c != (Config{"/var/r0.snap", 20 << 30, Hold, 90 * time.Minute, 48 * time.Hour}) {
		t.Fatalf("%+v, %v", c, err)
	}
	for value, want := range map[string]string{
		"r1 /x": "write snapshot-store", "r1 x 1G": "absolute", "r1 /x 20": "not a size", "r1 /x 1M": "not a size", "r1 /x 16777217T": "not a size",
		"r1 /x 1G hold": "when-full=hold", "r1 /var/r0.snap 1G": "already the store of r0", "all /x 1G": "one whole resource",
	} {
		if _, err := s.WithStore(value); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want %q", value, err, want)
		}
	}
	for value, want := range map[string]string{
		"r0 every=1h": "write snapshot", "r0 every=1h every=2h": "unexpected", "r0 every=0s keep=1h": "not a time", "r0 every=1h keep=48": "not a time",
		"r0 every=1s keep=1h": "3600 snapshots", "r0 every=2h keep=1h": "0 snapshots",
	} {
		if _, err := s.WithSchedule(value); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want %q", value, err, want)
		}
	}
}

func TestCandidates(t *testing.T) {
	s, _ := (*Settings)(nil).WithSchedule("r1 every=1s keep=1s")
	for _, line := range []string{"r1 /a 1G", "r0 /b 1G", "r0 /b 2G", "r1 /c 1G"} {
		s, _ = s.WithStore(line)
	}
	want := []Line{{"r0", Config{"/b", 2 << 30, Drop, 0, 0}}, {"r1", Config{"/c", 1 << 30, Drop, 0, 0}}, {"r1", Config{"/a", 1 << 30, Drop, 0, 0}}}
	if got := s.Candidates("r0"); !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func FuzzSettings(f *testing.F) {
	f.Add("r0 /x 1G when-full=drop", "r0 every=1h keep=2d")
	f.Fuzz(func(t *testing.T, store, schedule string) {
		s, _ := (*Settings)(nil).WithStore(store)
		if s, _ = s.WithSchedule(schedule); s.Check() != nil {
			return
		}
		for _, c := range s.all() {
			if !filepath.IsAbs(c.Path) || c.Size < MinSize || c.Size > MaxSize || c.Every < 0 || c.Keep < c.Every {
				t.Errorf("accepted %+v", c)
			}
		}
	})
}
