package announce

import (
	"slices"
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
)

var (
	epoch    = time.Unix(1700000000, 0)
	standby  = cluster.Serving{ActivePeer: "a"}
	starting = cluster.Serving{Role: cluster.RoleStarting}
	active   = cluster.Serving{Role: cluster.RoleActive}
	held     = cluster.Serving{Role: cluster.RoleActive, Hold: "the node has no quorum"}

	atA, atB = Result{Reading: Reading{Target: "a"}}, Result{Reading: Reading{Here: true}}
	done     = Result{}
	dead     = Result{Err: "the API is down"}
)

// story drives the reconciler of node b by hand.
type story struct {
	t       *testing.T
	r       *Reconciler
	now     time.Time
	serving cluster.Serving
	log     []string
}

func newStory(t *testing.T, perNode bool) *story {
	t.Helper()
	s := &story{t: t, now: epoch, r: New(Config{Node: "b", Group: "db", Subject: "ip", PerNode: perNode, Interval: 30 * time.Second})}
	s.becomes(standby, Call{Get})
	s.answer(atA)
	return s
}

func (s *story) step(result *Result, want []Action) {
	s.t.Helper()
	var got []Action
	for _, a := range s.r.Step(s.now, s.serving, result) {
		if l, ok := a.(Log); ok {
			s.log = append(s.log, l.Text)
		} else {
			got = append(got, a)
		}
	}
	if !slices.Equal(got, want) {
		s.t.Fatalf("at %v: got the actions %#v, want %#v", s.now.Sub(epoch), got, want)
	}
}

func (s *story) becomes(serving cluster.Serving, want ...Action) {
	s.t.Helper()
	s.serving = serving
	s.step(nil, want)
}

func (s *story) answer(result Result, want ...Action) {
	s.t.Helper()
	s.step(&result, want)
}

// readsAfter checks that the next read comes after this wait and no earlier.
func (s *story) readsAfter(wait time.Duration) {
	s.t.Helper()
	s.now = s.now.Add(wait - time.Millisecond)
	s.step(nil, nil)
	if s.now = s.now.Add(time.Millisecond); !s.r.Next().Equal(s.now) {
		s.t.Fatalf("Next is %v, want %v", s.r.Next().Sub(epoch), s.now.Sub(epoch))
	}
	s.step(nil, []Action{Call{Get}})
}

func (s *story) shows(kind, text string) {
	s.t.Helper()
	p := s.r.Problem()
	if p.Kind != kind || !strings.Contains(p.Text, text) || p.Critical != (kind == KindFailed || kind == KindStale) {
		s.t.Fatalf("at %v: the problem is %+v, want %q with %q", s.now.Sub(epoch), p, kind, text)
	}
}

func (s *story) takesOver() {
	s.t.Helper()
	s.becomes(starting)
	s.shows(KindPending, "")
	s.becomes(active, Call{Get})
	s.answer(atA, Call{Set})
	s.answer(done, Call{Get})
	s.shows(KindPending, "traffic is being directed to b")
	s.answer(atB)
	s.shows("", "")
}

func TestLateSetOfThePreviousOwnerIsCorrected(t *testing.T) {
	s := newStory(t, false)
	s.takesOver()
	s.readsAfter(time.Second)
	s.answer(atB)
	s.readsAfter(2 * time.Second)
	s.answer(atA, Call{Set})
	s.shows(KindFailed, "announce ip: group db runs on b, traffic goes to a: it is being corrected")
	s.answer(done, Call{Get})
	s.answer(atB)
	s.shows("", "")
	for _, seconds := range []time.Duration{4, 8, 16, 30, 30} { // A correction does not shorten the waits.
		s.readsAfter(seconds * time.Second)
		s.answer(atB)
	}
}

func TestDeadAPIIsCriticalAndRetriedWithBackoff(t *testing.T) {
	s := newStory(t, false)
	s.becomes(active, Call{Get})
	for _, seconds := range []time.Duration{1, 2, 4, 8, 16, 30, 30} {
		s.answer(dead)
		s.shows(KindFailed, "group db runs on b, traffic goes to a as far as is known: the API is down")
		s.readsAfter(seconds * time.Second)
	}
	if len(s.log) != 1 {
		t.Errorf("got the log %q, want one line", s.log)
	}
}

func TestSuccessWithoutEffectIsNotBelieved(t *testing.T) {
	s := newStory(t, false)
	s.becomes(active, Call{Get})
	s.answer(atA, Call{Set})
	s.answer(done, Call{Get})
	s.answer(atA)
	s.shows(KindPending, "") // The API may need a moment.
	s.now = s.now.Add(grace)
	s.becomes(active, Call{Get})
	s.answer(atA, Call{Set})
	s.shows(KindFailed, "traffic goes to a: the change was reported as successful, but has had no effect")
}

func TestHangingCallDoesNotStayBusy(t *testing.T) {
	s := newStory(t, false)
	s.becomes(active, Call{Get})
	s.now = s.r.Next()
	s.becomes(active)
	s.shows(KindFailed, "the read has not finished")
}

func TestOnlyANodeThatMayServeSets(t *testing.T) {
	s := newStory(t, false)
	s.becomes(held, Call{Get})
	s.answer(atA)
	s.now = s.now.Add(grace)
	s.becomes(held, Call{Get})
	s.shows(KindFailed, "traffic goes to a: it is not corrected, because the node has no quorum")
	s.becomes(active, Cancel{})
	s.answer(atB, Call{Get}) // This read is older than the change, and proves nothing.
	s.answer(atA, Call{Set})
	s.becomes(held, Cancel{})
	s.answer(dead, Call{Get})
	s.serving = active // The permission and the answer arrive together.
	s.answer(atA, Call{Get})
	s.serving = standby
	s.answer(atA, Call{Get})
	s.answer(atB) // A stop never takes it away.
	s.shows("", "")
}

func TestFailedReadIsAWarningUntilAPeerMayHaveInterfered(t *testing.T) {
	s := newStory(t, false)
	s.takesOver()
	s.readsAfter(time.Second)
	s.answer(dead)
	s.shows(KindUnreadable, "b cannot confirm that traffic still goes to it: the API is down")
	s.becomes(cluster.Serving{Role: cluster.RoleActive, Membership: 1}, Call{Get})
	s.answer(dead)
	s.shows(KindFailed, "it is unknown where traffic goes")
	s.readsAfter(time.Second)
}

func TestStandbyReadsEveryHour(t *testing.T) {
	s := newStory(t, false)
	s.readsAfter(time.Hour)
	for _, seconds := range []time.Duration{1, 2, 4, 8, 16, 32, 60, 60} {
		s.answer(dead)
		s.shows(KindUnreadable, "traffic would not follow a failover to b: the API is down")
		s.readsAfter(seconds * time.Second)
	}
	s.answer(atA)
	s.shows("", "")
	s.readsAfter(time.Hour)
	s.becomes(starting, Cancel{}) // A read that hangs must not delay the failover.
}

func TestStandbyWithdrawsItsOwnRoute(t *testing.T) {
	s := newStory(t, true)
	s.takesOver()
	s.becomes(held, Call{Get})
	s.answer(atB)
	if s.r.MustWithdraw() {
		t.Error("a node that runs the group would withdraw its route when the daemon ends")
	}
	s.becomes(standby, Call{Get})
	s.answer(atB, Call{Withdraw})
	s.answer(dead)
	s.shows(KindStale, "b still attracts the traffic of group db, which it does not run")
	s.readsAfter(time.Second)
	s.answer(atB, Call{Withdraw})
	s.answer(done, Call{Get})
	s.answer(Result{})
	s.shows("", "")
	if !s.r.MustWithdraw() {
		t.Error("a standby would keep its route when the daemon ends")
	}
}

func TestWarningOfAReadIsShownAndCausesNoSet(t *testing.T) {
	s := newStory(t, false)
	s.takesOver()
	s.readsAfter(time.Second)
	s.answer(Result{Reading: Reading{Here: true, Warning: "there is an AAAA record"}})
	s.shows(KindPartial, "announce ip: there is an AAAA record")
	s.readsAfter(2 * time.Second)
	s.answer(atB)
	s.shows("", "")
}
