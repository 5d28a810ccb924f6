package drill

import (
	"context"
	"errors"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"example.org/classicha.git/heartbeatd/service/drillstate"
)

const socketError = "dial unix ctl: i/o timeout"

// overdue is a context as a process finds it after a suspension: the deadline has passed, but the timer has not fired.
type overdue struct{ context.Context }

func (overdue) Deadline() (time.Time, bool) { return time.Now().Add(-time.Second), true }

func TestGuardAbortsOnlyBeforeTheDeadline(t *testing.T) {
	for _, suspended := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeoutCause(t.Context(), 2*guardEvery, errTimeout)
			defer cancel()
			ctx, abort := context.WithCancelCause(ctx)
			defer abort(nil)
			if suspended {
				ctx = overdue{ctx}
			}
			s := session{obstacle: func(context.Context) string { return socketError }}
			s.guard(ctx, abort)
			if cause := context.Cause(ctx); errors.Is(cause, errTimeout) != suspended {
				t.Errorf("suspended=%v: the drill ends with %q", suspended, cause)
			}
		})
	}
}

func TestTimeoutDuringThePreparation(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("root is needed")
	}
	job := Job{Lock: drillstate.LockIn(t.TempDir()), Timeout: time.Second}
	got := Run(t.Context(), job, func(ctx context.Context) string { <-ctx.Done(); return socketError }, func(string) {})
	if got.Outcome != drillstate.Failed || !strings.Contains(got.Reason, "the drill's timeout of 1s") {
		t.Errorf("got %+v, want a failure that names the timeout", got)
	}
}
