package writes

import (
	"os"
	"slices"
	"sync/atomic"
	"testing"
	"time"
)

func TestFilesThatAreOpenOnlyForAMoment(t *testing.T) {
	disks(t)
	serviceOf := func(pid int) int { return slices.Index([]int{-1, os.Getpid()}, pid) }
	w, err := WatchCloses()
	if err != nil {
		t.Skip(err)
	}
	closes, ended := make(chan Close, 1024), make(chan error)
	go func() { ended <- w.Run(serviceOf, func(c Close) { closes <- c }) }()
	must(t, os.WriteFile("/srv/app.log", []byte("x"), 0o600))
	must(t, os.WriteFile("/srv/page.tmp", []byte("x"), 0o600))
	must(t, os.Rename("/srv/page.tmp", "/srv/page"))
	for seen := []Close(nil); !slices.Contains(seen, Close{1, "/srv/page"}); {
		select {
		case c := <-closes:
			if seen = append(seen, c); c.Path == "/srv/app.log" {
				t.Error("a log is reported")
			}
		case <-time.After(time.Minute):
			t.Fatalf("the file was not seen, only %v", seen)
		}
	}
	must(t, w.Close())
	must(t, <-ended)
}

func TestAWriterThatHasEndedBeforeItsCloseIsRead(t *testing.T) {
	disks(t)
	w, err := WatchCloses()
	if err != nil {
		t.Skip(err)
	}
	var gone atomic.Bool
	closes, ended := make(chan Close, 1024), make(chan error)
	go func() {
		ended <- w.Run(func(pid int) int {
			if pid != os.Getpid() || gone.Swap(true) {
				return -1
			}
			return 0
		}, func(c Close) { closes <- c })
	}()
	f, err := os.Create("/srv/mail")
	must(t, err)
	for deadline := time.Now().Add(time.Minute); w.creators.serviceOf(int32(os.Getpid()), func(int) int { return -1 }) < 0; time.Sleep(time.Millisecond) { //nolint:gosec // A PID fits.
		if time.Now().After(deadline) {
			t.Fatal("the creator of the file was not noted")
		}
	}
	must(t, f.Close())
	for c := (Close{}); c != (Close{0, "/srv/mail"}); {
		select {
		case c = <-closes:
		case <-time.After(time.Minute):
			t.Fatal("the file was not reported")
		}
	}
	must(t, w.Close())
	must(t, <-ended)
}

func TestClosedFilesThatAreData(t *testing.T) {
	disks(t)
	s := start(t, "app", "for f in mail at-start excluded mirror/db; do echo x >$f; done; : >empty; touch -d '1 minute' mail excluded empty mirror/db")
	s.Closed = []string{"/srv/mail", "/srv/at-start", "/srv/excluded", "/srv/mirror/db", "/srv/empty", "/srv/deleted"}
	got := Observe(t.Context(), Query{Services: []Service{s}, Mirrored: []string{"/srv/mirror"}, Exclude: []string{"/srv/excluded"}})[0].Closed
	if !slices.Equal(got, []File{{Path: "/srv/mail", Dir: "/srv"}}) {
		t.Errorf("got %v, want only /srv/mail", got)
	}
}
