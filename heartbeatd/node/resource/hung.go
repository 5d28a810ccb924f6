package resource

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"example.org/classicha.git/internal/pace"
	"example.org/classicha.git/internal/proc"
)

// HungWithoutTimeout is how long a call that has no timeout may run before it is reported as hung. It is not ended.
const HungWithoutTimeout = 15 * time.Minute

// abandonedPoll is how often the Runner looks whether an abandoned call has ended.
const abandonedPoll = 250 * time.Millisecond

// HungCall is a call that has outlived SIGKILL and was abandoned, or that has not succeeded within Limit and goes on.
type HungCall struct {
	Name  string        // for the operator, such as "stop of Filesystem"
	Limit time.Duration // of a call that goes on
	Group int           // the process group of an abandoned call; otherwise 0
	Key   string        // calls with this key are not started while the abandoned one exists
}

// hungCalls is the set of calls that hang now.
type hungCalls struct {
	mu    sync.Mutex
	calls []*HungCall
}

// key identifies the calls that would hang as p does. It is a hash, because arguments may be secret.
func (p program) key() string {
	return fmt.Sprintf("%x", sha256.Sum256([]byte(cmp.Or(p.exclusive, fmt.Sprintf("%q %q", p.path, p.args)))))
}

// shownName is sent to the peers, so it has no arguments.
func (p program) shownName() string { return cmp.Or(p.name, "a call of "+filepath.Base(p.path)) }

// changeHung edits the set and reports it, with each name once.
func (r *Runner) changeHung(edit func([]*HungCall) []*HungCall) {
	r.hung.mu.Lock()
	defer r.hung.mu.Unlock()
	r.hung.calls = edit(r.hung.calls)
	var list []HungCall
	for _, c := range r.hung.calls {
		if i := slices.IndexFunc(list, func(other HungCall) bool { return other.Name == c.Name }); i < 0 {
			list = append(list, *c)
		} else if c.Group != 0 {
			list[i] = *c
		}
	}
	if r.o.Hung != nil {
		r.o.Hung(list)
	}
}

func (r *Runner) addHung(c *HungCall) {
	r.changeHung(func(calls []*HungCall) []*HungCall { return append(calls, c) })
}

func (r *Runner) removeHung(c *HungCall) {
	r.changeHung(func(calls []*HungCall) []*HungCall {
		return slices.DeleteFunc(calls, func(other *HungCall) bool { return other == c })
	})
}

// reportAfter reports an operation as hung from limit after begin until the returned function is called.
func (r *Runner) reportAfter(name string, begin time.Time, limit time.Duration) (ended func()) {
	c, added := &HungCall{Name: name, Limit: limit}, make(chan struct{})
	t := time.AfterFunc(time.Until(begin.Add(limit)), func() {
		r.addHung(c)
		close(added)
	})
	return func() {
		if !t.Stop() {
			<-added
			r.removeHung(c)
		}
	}
}

// Adopt watches abandoned calls until their processes have ended, such as those of the daemon's previous incarnation.
func (r *Runner) Adopt(calls ...HungCall) {
	for _, c := range calls {
		if c.Group <= 1 {
			continue
		}
		r.addHung(&c)
		go func() {
			for proc.GroupRuns(c.Group) {
				if !pace.Sleep(r.open, abandonedPoll) {
					return
				}
			}
			r.log("heartbeat", "info", c.Name+" has finally ended")
			r.removeHung(&c)
		}()
	}
}

// Abandoned lists the calls whose processes have outlived SIGKILL and still exist.
func (r *Runner) Abandoned() (list []HungCall) {
	r.hung.mu.Lock()
	defer r.hung.mu.Unlock()
	for _, c := range r.hung.calls {
		if c.Group != 0 {
			list = append(list, *c)
		}
	}
	return list
}

// awaitAbandoned keeps p from piling up behind an abandoned call. An exclusive call fails at once. Any other call waits for
// the end of the abandoned one, within its own time limit.
//
// The system call in which an abandoned start hangs, a mount for example, still takes effect when it returns. Because no
// stop of that resource can succeed until then, the group is never released to another node.
func (r *Runner) awaitAbandoned(ctx context.Context, p program) error {
	for begin := time.Now(); ; {
		calls := r.Abandoned()
		i := slices.IndexFunc(calls, func(c HungCall) bool { return c.Key == p.key() })
		switch {
		case i < 0:
			return nil
		case p.exclusive != "" || p.limit > 0 && time.Since(begin) >= p.limit:
			return fmt.Errorf("%w: not run, because the earlier call %s still hangs", errTimeLimit, calls[i].Name)
		case !pace.Sleep(ctx, abandonedPoll):
			return context.Cause(ctx)
		}
	}
}
