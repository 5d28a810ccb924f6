package fdwait

import (
	"runtime"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// Signals neither end the wait nor restart its timeout.
func TestReadyDuringSignals(t *testing.T) {
	fd, err := unix.Eventfd(0, unix.EFD_CLOEXEC)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = unix.Close(fd) }()
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	thread := unix.Gettid()
	go func() {
		for t.Context().Err() == nil {
			_ = unix.Tgkill(unix.Getpid(), thread, unix.SIGURG)
			time.Sleep(time.Millisecond)
		}
	}()
	if ready, err := Ready(fd, unix.POLLIN, 200*time.Millisecond); ready || err != nil {
		t.Errorf("without an event: got %v, %v", ready, err)
	}
	time.AfterFunc(50*time.Millisecond, func() { _, _ = unix.Write(fd, []byte{1, 0, 0, 0, 0, 0, 0, 0}) })
	if ready, err := Ready(fd, unix.POLLIN, Forever); !ready || err != nil {
		t.Errorf("with an event: got %v, %v", ready, err)
	}
}
