package sdnotify

import (
	"net"
	"testing"
	"time"
)

func TestWatchNeverBlocks(t *testing.T) {
	s := Socket(t.TempDir() + "/s")
	systemd, err := net.ListenPacket("unixgram", string(s))
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = systemd.Close() }()
	for configured, want := range map[string]string{"": "WATCHDOG=1\nWATCHDOG_USEC=1000000", "5000000": "WATCHDOG=1"} {
		t.Setenv("WATCHDOG_USEC", configured)
		s.Watch(time.Second)
		b := make([]byte, 100)
		if n, _, err := systemd.ReadFrom(b); err != nil || string(b[:n]) != want {
			t.Errorf("got %q, %v; want %q", b[:n], err, want)
		}
	}
	for range 5000 { // This is more than the socket's queue holds.
		s.Watch(time.Second)
	}
}
