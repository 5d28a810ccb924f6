package sim

import (
	"fmt"
	"testing"
)

func TestTimersAmongEvents(t *testing.T) {
	w, got := NewWorld(1), ""
	note := func(name string) func() {
		return func() { got += fmt.Sprintf("%s@%d ", name, w.Now()) }
	}
	moved, stopped, late := w.NewTimer(note("moved")), w.NewTimer(note("stopped")), w.NewTimer(note("late"))
	moved.Reset(1)
	w.After(5, note("before"))
	moved.Reset(5)
	w.After(5, note("behind"))
	stopped.Reset(2)
	stopped.Stop()
	late.Reset(11)
	w.RunUntil(10)
	note("end")()
	w.RunUntil(20)
	if want := "before@5 moved@5 behind@5 end@10 late@11 "; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
