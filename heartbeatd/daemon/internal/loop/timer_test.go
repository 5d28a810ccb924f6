package loop

import (
	"testing"
	"time"
)

func TestTimer(t *testing.T) {
	w, err := NewTimer()
	if err != nil {
		t.Fatal(err)
	}
	defer w.Close()
	wait := func(what string, least time.Duration, begin time.Time) {
		t.Helper()
		select {
		case <-w.C:
			w.Fired()
		case <-time.After(time.Minute):
			t.Fatalf("%s: it never rang", what)
		}
		if d := time.Since(begin); d < least {
			t.Errorf("%s: it rang after %v, want at least %v", what, d, least)
		}
	}
	begin := time.Now()
	w.Set(begin, 20*time.Millisecond)
	wait("once", 20*time.Millisecond, begin)
	begin = time.Now()
	w.Set(begin, 0)
	wait("at once", 0, begin)
	begin = time.Now()
	w.Set(begin, time.Hour)
	w.Set(begin, 30*time.Millisecond)
	wait("earlier than it was set", 30*time.Millisecond, begin)
	begin = time.Now()
	w.Set(begin, 30*time.Millisecond)
	w.Set(begin, time.Hour) // the earlier time stays
	wait("later than it was set", 30*time.Millisecond, begin)
	select {
	case <-w.C:
		t.Error("it rang twice")
	case <-time.After(50 * time.Millisecond):
	}
}
