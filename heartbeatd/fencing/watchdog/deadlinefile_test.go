package watchdog

import (
	"os"
	"testing"
	"time"
)

func FuzzDeadlineFile(f *testing.F) {
	f.Add([]byte{})
	f.Add([]byte("\x00\x00\x00\x00\xff\xff\xff\xff\xff\xff\xff\xff12345678 and more"))
	f.Fuzz(func(t *testing.T, content []byte) {
		path := deviceFile(t)
		if err := os.WriteFile(path, content, 0o600); err != nil {
			t.Fatal(err)
		}
		first, next := openDeadlineFile(path), openDeadlineFile(path)
		defer first.close()
		defer next.close()
		if left, _ := first.read(""); left < 0 {
			t.Errorf("%s are left", left)
		}
		first.write("", time.Hour, Shortest)
		if left, fixed := next.read(""); left <= 0 || left > time.Hour || fixed != Shortest {
			t.Errorf("the next daemon reads %s and %s", left, fixed)
		}
	})
}
