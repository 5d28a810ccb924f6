package kernel

import (
	"errors"
	"testing"

	"example.org/classicha.git/tests/kernel/talk"
)

// twoPrimaries is a pair in sync in which both are Primary.
func (w *world) twoPrimaries(t *testing.T) *pair {
	t.Helper()
	p := w.newPair(t, options{net: []string{"--allow-two-primaries=yes", "--ko-count=3"}})
	p.fullSync(p.o)
	must(t, p.k, "primary", "0")
	state(t, p.o, stateLimit, "Connected", "Primary/Primary", "")
	return p
}

// writeBoth has both sides write n bytes at a time, each from its offset on.
func (p *pair) writeBoth(ours, theirs, n int64) {
	p.t.Helper()
	p.seed += 2
	done := make(chan error)
	go func() { done <- p.k.write(theirs, n, 4096, 4, p.seed) }()
	if err := errors.Join(p.o.write(ours, n, 4096, 4, p.seed-1), <-done); err != nil {
		p.t.Fatal(err)
	}
	talk.Fill(p.want[ours:ours+n], ours, p.seed-1)
	talk.Fill(p.want[theirs:theirs+n], theirs, p.seed)
}

func TestTwoPrimaries(t *testing.T) {
	w := newWorld(t)
	t.Run("each has its blocks", func(t *testing.T) {
		p := w.twoPrimaries(t)
		p.writeBoth(0, 2<<20, 2<<20)
		p.writeBoth(2<<20, 0, 2<<20)
		for _, s := range p.sides() {
			p.writes(s)
			p.reads(p.other(s))
		}
		p.finish()
	})
	t.Run("either loses its disk", func(t *testing.T) {
		p := w.twoPrimaries(t)
		for _, s := range p.sides() {
			must(t, s, "detach", "0")
			p.writeBoth(0, 1<<20, 512<<10)
			p.attachAgain(s)
			p.writeBoth(1<<20, 0, 256<<10)
			p.synced()
		}
		p.finish()
	})
	t.Run("the same blocks", func(t *testing.T) {
		p := w.twoPrimaries(t)
		done := make(chan error, 1)
		go func() { done <- p.k.write(0, 64<<10, 8192, 2, 1) }()
		for seed := uint64(2); len(done) == 0; seed++ {
			if err := p.o.write(4096, 64<<10, 16384, 4, seed); err != nil {
				t.Fatal(err)
			}
		}
		if err := <-done; err != nil {
			t.Fatal(err)
		}
		t.Logf("conflicts that the kernel saw: %d", countLogged(p.k, "Concurrent writes"))
		for _, s := range p.sides() {
			p.flush(s)
		}
		p.want = nil // either may have come last
		// A kernel loses count of a write that was refused, and the connection ends (drbd-wire 9.8). That must not pass
		// for equal disks.
		must(t, p.k, "secondary", "0")
		p.disconnect(p.k)
		p.disconnect(p.o)
		p.connect(p.k, "--discard-my-data")
		p.connect(p.o)
		p.finish()
	})
}
