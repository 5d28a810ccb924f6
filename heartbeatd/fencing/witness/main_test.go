package witness

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestArguments(t *testing.T) {
	for line, want := range map[string]string{
		"": ":694  true", "6940": ":6940  true", "[::1]:7": "[::1]:7  true", "--dir=w": ":694 w true", "--dir w 6940": ":6940 w true", "6940 --dir=.": ":6940 . true",
		"--dir": "  false", "--dir=": "  false", "--dir=a --dir=b": "  false", "1 2": "  false", "-h": "  false",
	} {
		addr, dir, ok := parseArguments(strings.Fields(line))
		if got := fmt.Sprintf("%s %s %v", addr, dir, ok); got != want {
			t.Errorf("%q: got %q, want %q", line, got, want)
		}
	}
}

func FuzzArguments(f *testing.F) {
	f.Add("--dir w 6940")
	f.Fuzz(func(t *testing.T, line string) {
		if addr, _, ok := parseArguments(strings.Split(line, " ")); ok == (addr == "") {
			t.Errorf("%q gives the address %q", line, addr)
		}
	})
}

func TestADirectoryHasNoCopyOfTheVotes(t *testing.T) {
	tmpfs, err := os.MkdirTemp("/dev/shm", "witness") //nolint:usetesting // It must be a tmpfs.
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(tmpfs) })
	t.Setenv("HA_VARRUN", tmpfs)
	var memories []string
	for range 2 {
		dir := t.TempDir()
		s, err := newServer("/etc/ha.d", "/var/lib/heartbeat", dir)
		if err != nil || s.authkeys("shop") != dir+"/shop.authkeys" || s.State != dir+"/votes" || filepath.Dir(s.Memory) != tmpfs {
			t.Fatalf("got %+v and %v", s, err)
		}
		memories = append(memories, s.Memory)
	}
	if memories[0] == memories[1] {
		t.Error("two witnesses share their copies")
	}
	if _, err := newServer("", "", tmpfs+"/missing"); err == nil {
		t.Error("a missing directory was accepted")
	}
}
