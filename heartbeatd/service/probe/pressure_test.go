package probe

import (
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/monitor"
)

func TestMemoryShortageExcusesOnlySlowFailures(t *testing.T) {
	b := newBench(t, t.TempDir())
	check := b.script("check", "echo 'some avg10=90.00 total=60000000' >"+b.pressureFile+"; sleep 1; exit 2")
	if r := b.ask(monitor.Check{Kind: monitor.Program, Target: check}, time.Minute); r.Answer != monitor.Stalled {
		t.Errorf("got %v (%s), want stalled", r.Answer, r.Reason)
	}
	if b.shortOfMemory(pressure{}, slowCheck/2) || b.shortOfMemory(b.memoryPressure(), slowCheck) {
		t.Error("a quick failure, or one after the shortage, is excused")
	}
}

func TestSlowEmptyScriptIsAStall(t *testing.T) {
	const limit = 20 * time.Second
	for took, want := range map[time.Duration]bool{slowPulse / 2: false, 2 * slowPulse: true} {
		begin, ended := time.Now(), make(chan struct{})
		a := newAttention(&pulse{now: ended}, begin, limit)
		for at := a.period; at < limit; at += a.period {
			if at == limit/2+took {
				close(ended)
			}
			a.look(begin.Add(at))
		}
		if why := a.stalled(begin.Add(limit)); (why != "") != want {
			t.Errorf("the script took %v: got %q, want a stall: %v", took, why, want)
		}
	}
}

func FuzzParsePressure(f *testing.F) {
	f.Add("some avg10=0.00 total=38\nfull avg10=0.00 total=99999999999999999999\n")
	f.Fuzz(func(t *testing.T, text string) {
		if p := parsePressure(text); p.some < 0 || p.full < 0 {
			t.Errorf("got %+v", p)
		}
	})
}
