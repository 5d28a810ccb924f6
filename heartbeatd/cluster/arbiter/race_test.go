package arbiter_test

import (
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/arbiter"
)

// race is one timing of a standby that has lost the active node at time 0. The nodes never hear each other again.
type race struct {
	offAt, offFor time.Duration // The active node loses power, and powers itself on again. It then boots in no time.
	status        time.Duration // The standby's status call takes this long,
	sampled       time.Duration // and reads the power state after this time.
	staleAnswers  bool          // The flaw: the answer "off" counts from the end of the call.
}

const (
	raceStep     = 500 * time.Millisecond
	raceDeadtime = 3 * time.Second
	raceDelay    = 5 * time.Second
)

func at(d time.Duration) time.Time { return time.Unix(1000, 0).Add(d) }

// fenceTime returns when a node sends "off", and whether that is before its turn.
func fenceTime(f arbiter.Fence) (when time.Time, early bool) {
	f.Dead, f.Probes, f.Delay, f.Keepalive, f.Deadtime = true, true, raceDelay, raceStep, raceDeadtime
	for f.Now = f.Reached; f.Decide().Verdict != arbiter.FenceNow; {
		f.Now = f.Decide().Until
	}
	return f.Now, f.Now.Before(f.Turn())
}

// run reports whether the standby skips its delay, and whether the active node then has less than a delay left of its own.
func (r race) run() (early, raced bool) {
	asked, on := arbiter.ProbeTime(at(0), raceStep, raceDeadtime).Sub(at(0)), r.offAt+r.offFor
	f := arbiter.Fence{Rank: 1, Reached: at(max(asked+r.status, raceDeadtime))}
	if r.offAt <= asked+r.sampled && asked+r.sampled < on {
		f.Status = arbiter.PowerStatus{Began: at(asked), Off: true}
		if r.staleAnswers {
			f.Status.Began = f.Reached
		}
	}
	ours, early := fenceTime(f)
	theirs, _ := fenceTime(arbiter.Fence{Reached: at(raceDeadtime)})
	if !ours.Before(at(r.offAt)) {
		theirs, _ = fenceTime(arbiter.Fence{Rank: arbiter.Sides{}.Rank(), Reached: at(on + raceDeadtime)})
	}
	return early, early && theirs.Sub(ours) < raceDelay
}

func TestStatusOffStartsNoRace(t *testing.T) {
	const limit = 12 * time.Second
	for _, flawed := range []bool{false, true} {
		r, skips, races := race{staleAnswers: flawed}, 0, 0
		for r.offAt = 0; r.offAt < limit; r.offAt += raceStep {
			for r.offFor = 0; r.offFor < limit; r.offFor += raceStep {
				for r.status = 0; r.status < limit; r.status += raceStep {
					for r.sampled = 0; r.sampled <= r.status; r.sampled += raceStep {
						if early, raced := r.run(); raced {
							races++
						} else if early {
							skips++
						}
					}
				}
			}
		}
		if skips == 0 || (races > 0) != flawed {
			t.Errorf("with the flaw %t, the delay is skipped safely in %d timings and unsafely in %d", flawed, skips, races)
		}
	}
}
