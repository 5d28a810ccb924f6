package hlog

import (
	"net"
	"path/filepath"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

func TestABurstIsNotAStalledSyslog(t *testing.T) {
	path := filepath.Join(t.TempDir(), "log")
	server, err := net.ListenPacket("unixgram", path)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = server.Close() }()
	for sent := 0; !SyslogIsStalled(path); sent++ {
		fd, err := unix.Socket(unix.AF_UNIX, unix.SOCK_DGRAM|unix.SOCK_NONBLOCK, 0)
		if err == nil {
			err = unix.Sendto(fd, []byte("x"), 0, &unix.SockaddrUnix{Name: path})
			_ = unix.Close(fd)
		}
		if err != nil || sent > 100000 {
			t.Fatalf("the queue is not full after %d messages: %v", sent, err)
		}
	}
	if !SyslogStaysStalled(path, 0) {
		t.Error("a queue that nobody reads is not stalled")
	}
	time.AfterFunc(50*time.Millisecond, func() {
		for {
			if _, _, err := server.ReadFrom(make([]byte, 1)); err != nil {
				return
			}
		}
	})
	if SyslogStaysStalled(path, time.Minute) {
		t.Error("a queue that is read a moment later is stalled")
	}
}
