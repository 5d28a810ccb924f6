package screen

import (
	"runtime"
	"testing"
	"time"

	"github.com/creack/pty"
	"golang.org/x/sys/unix"
)

// Open must catch signals before it returns. A SIGTERM would otherwise leave the terminal in raw mode.
func TestSignalRightAfterOpen(t *testing.T) {
	master, tty, err := pty.Open()
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _, _ = tty.Close(), master.Close() }()
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1)) // The goroutines of Open do not run before the signal is sent.
	terminal, err := Open(tty, tty)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = terminal.Close() }()
	if err := unix.Tgkill(unix.Getpid(), unix.Gettid(), unix.SIGWINCH); err != nil {
		t.Fatal(err)
	}
	select {
	case e := <-terminal.Events():
		if !e.Resize {
			t.Errorf("got %+v, want a resize", e)
		}
	case <-time.After(10 * time.Second):
		t.Error("the signal was lost")
	}
}
