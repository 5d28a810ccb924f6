package daemon

import (
	"strconv"
	"strings"
	"testing"
)

// fdinfos are texts of /proc/PID/fdinfo/FD, and the process that has an exclusive flock in each.
var fdinfos = map[string]int{
	"pos:\t0\nflags:\t02100002\nmnt_id:\t31\nino:\t1043\nlock:\t1: FLOCK  ADVISORY  WRITE 412 00:19:1043 0 EOF\n": 412,

	"lock:\t1: POSIX  ADVISORY  WRITE 7 00:19:1043 0 EOF\nlock:\t2: FLOCK  ADVISORY  WRITE 8 00:19:1043 0 EOF\n": 8,

	"lock:\t1: FLOCK  ADVISORY  READ 412 00:19:1043 0 EOF\n": 0,
	"lock:\t1: OFDLCK ADVISORY  WRITE -1 00:19:1043 0 EOF\n": 0,
	"pos:\t0\nflags:\t02100002\n":                            0,
}

func TestLocker(t *testing.T) {
	for text, want := range fdinfos {
		if got := locker(text); got != want {
			t.Errorf("locker(%q) = %d, want %d", text, got, want)
		}
	}
}

func FuzzLocker(f *testing.F) {
	for text := range fdinfos {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if pid := locker(text); pid > 0 && (!strings.Contains(text, "FLOCK") || !strings.Contains(text, strconv.Itoa(pid))) {
			t.Errorf("locker(%q) = %d, but the text has no flock of that process", text, pid)
		}
	})
}
