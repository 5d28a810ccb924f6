package kernel

import "testing"

// With protocols A and B a block is written again before the kernel has it on its disk. The later write has to stay.
func TestOverwritten(t *testing.T) {
	for _, protocol := range []string{"A", "B"} {
		t.Run(protocol, func(t *testing.T) {
			p := newWorld(t).newPair(t, options{net: []string{"--protocol=" + protocol}})
			p.fullSync(p.o)
			l := p.startLoad(p.o)
			for range 20 {
				l.reached(t, 200)
			}
			l.end(t)
			must(t, p.o, "secondary", "0")
			p.finish()
		})
	}
}
