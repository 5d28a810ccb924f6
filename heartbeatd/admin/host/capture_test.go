package host

import (
	"testing"

	"golang.org/x/sys/unix"
)

// Children inherit the descriptors, so it is not enough to replace os.Stdout.
func TestCaptureTakesTheDescriptors(t *testing.T) {
	stop, err := Capture()
	if err != nil {
		t.Fatal(err)
	}
	_, _ = unix.Write(unix.Stdout, []byte("one\n"))
	_, _ = unix.Write(unix.Stderr, []byte("two\n"))
	if stdout, stderr := stop(); stdout != "one\n" || stderr != "two\n" {
		t.Errorf("got %q and %q", stdout, stderr)
	}
}
