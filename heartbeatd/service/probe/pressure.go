package probe

import (
	"os"
	"strconv"
	"strings"
	"time"
)

// slowCheck is the time from which a failed check may have run into a timeout of its own, as pg_isready does after 3 s.
const slowCheck = time.Second

// pressure is how long some tasks, and all tasks, have waited for memory since the boot. It is zero if the kernel has no
// pressure stall information.
type pressure struct{ some, full time.Duration }

func (p *Prober) memoryPressure() pressure {
	text, _ := os.ReadFile(p.pressureFile)
	return parsePressure(string(text))
}

// parsePressure reads lines such as "some avg10=0.00 avg60=0.00 avg300=0.09 total=3829789".
func parsePressure(text string) (p pressure) {
	for line := range strings.Lines(text) {
		_, total, _ := strings.Cut(line, " total=")
		microseconds, _ := strconv.ParseUint(strings.TrimSpace(total), 10, 53)
		switch waited := time.Duration(microseconds) * time.Microsecond; {
		case strings.HasPrefix(line, "some "):
			p.some = waited
		case strings.HasPrefix(line, "full "):
			p.full = waited
		}
	}
	return p
}

// shortOfMemory reports whether a memory shortage explains why a check took so long. The value "full" is not enough,
// because it stays low while any task keeps the CPUs busy.
func (p *Prober) shortOfMemory(before pressure, took time.Duration) bool {
	if took < slowCheck {
		return false
	}
	now := p.memoryPressure()
	return now.full-before.full >= took/5 || now.some-before.some >= took/2
}
