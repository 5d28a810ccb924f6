package flusher

import (
	"os"
	"os/exec"
	"runtime"
	"strings"
	"sync"
	"testing"

	"golang.org/x/sys/unix"
)

// TestExposed: one thread that asks for itself protects itself only.
func TestExposed(t *testing.T) {
	all, err := Exposed(os.Getpid())
	if err != nil {
		t.Fatal(err)
	}
	dir, err := os.ReadDir("/proc/self/task")
	if err != nil {
		t.Fatal(err)
	}
	if len(all) == 0 {
		t.Skip("all threads are protected already")
	}
	if len(all) < len(dir)-2 {
		t.Errorf("%d of %d threads without protection", len(all), len(dir))
	}
	runtime.LockOSThread() // not unlocked: the thread ends with the test
	if err := unix.Prctl(unix.PR_SET_IO_FLUSHER, 1, 0, 0, 0); err != nil {
		t.Skip(err)
	}
	left, err := Exposed(os.Getpid())
	if err != nil || len(left) == 0 {
		t.Errorf("after one thread asked: %v, %v", left, err)
	}
}

// TestEveryThread: after Protect all threads are in the state, those of the runtime and those that it starts when it
// needs more, and programs that we run.
func TestEveryThread(t *testing.T) {
	if err := Protect(); err != nil {
		if !strings.Contains(err.Error(), "CAP_SYS_RESOURCE") && !strings.Contains(err.Error(), "cgo") {
			t.Error(err)
		}
		t.Skip(err)
	}
	var ready, over sync.WaitGroup
	end := make(chan struct{})
	for range 40 {
		ready.Add(1)
		over.Go(func() {
			runtime.LockOSThread()
			defer runtime.UnlockOSThread()
			ready.Done()
			<-end
		})
	}
	ready.Wait()
	left, err := Exposed(os.Getpid())
	close(end)
	over.Wait()
	if err != nil || len(left) != 0 {
		t.Errorf("without protection: threads %v, %v", left, err)
	}
	b, err := exec.Command("cat", "/proc/self/stat").Output()
	if err != nil {
		t.Fatal(err)
	}
	if f, err := taskFlags(string(b)); err != nil || f&memallocNoIO == 0 {
		t.Errorf("a program that we ran: flags %#x, %v", f, err)
	}
}

func TestTaskFlags(t *testing.T) {
	f, err := taskFlags("37 (a ) b) S 1 37 37 0 -1 4718912 100 0 0 0")
	if err != nil || f != 4718912 || f&memallocNoIO == 0 {
		t.Errorf("%d, %v", f, err)
	}
	for _, s := range []string{"", "1 (x", "1 (x) S 1 2 3 4 5 y 7"} {
		if _, err := taskFlags(s); err == nil {
			t.Errorf("%q has flags", s)
		}
	}
}
