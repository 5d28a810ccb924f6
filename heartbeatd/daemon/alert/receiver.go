package alert

import (
	"fmt"
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/status/health"
	"example.org/classicha.git/internal/hlog"
)

// receiver delivers the alerts of one line. Only its goroutine removes alerts from Waiting.
type receiver struct {
	Backlog
	q      *Queue
	line   config.AlertLine
	more   chan struct{}
	killed int // This process group has outlived SIGKILL.
}

func (r *receiver) work() {
	for pause := r.q.o.retry; ; {
		var retry <-chan time.Time
		if r.round(false) {
			retry = time.After(pause)
		} else {
			pause = r.q.o.retry
		}
		select {
		case <-r.more:
		case <-retry:
			pause = min(2*pause, longestRetry)
		case <-r.q.closing:
			r.round(true)
			return
		}
	}
}

// round delivers the waiting alerts in their order, and reports whether any remain. After a failure it tries only those
// that have never been tried: an alert that the receiver rejects must not hold up the next one.
func (r *receiver) round(onlyNew bool) (remaining bool) {
	q := r.q
	q.mu.Lock()
	defer q.mu.Unlock()
	for i := 0; i < len(r.Waiting) && q.ctx.Err() == nil; {
		select {
		case <-r.more: // This round covers it.
		default:
		}
		a := r.Waiting[i]
		if a.Tried && onlyNew {
			i++
			continue
		}
		q.mu.Unlock()
		err := r.deliver(a)
		q.mu.Lock()
		switch {
		case err == nil:
			r.delivered(i)
		case q.ctx.Err() != nil:
		case r.failed(&r.Waiting[i], err):
			onlyNew = true
		default:
			r.Waiting = slices.Delete(r.Waiting, i, i+1)
		}
	}
	return len(r.Waiting) > 0
}

func (r *receiver) delivered(i int) {
	for earlier := range i {
		r.Waiting[earlier].overtaken = true
	}
	if i == 0 {
		r.Failure = ""
	}
	if r.Waiting = slices.Delete(r.Waiting, i, i+1); len(r.Waiting) == 0 && r.NoRoom > 0 {
		text := fmt.Sprintf("%d dropped: alerts were raised faster than they could be sent", r.NoRoom)
		r.q.o.Log.Log(hlog.Warn, "alerts: "+text)
		r.q.number++
		r.Waiting, r.NoRoom = []told{{Alert: cluster.Alert{Event: LeftOut, Node: r.q.o.Node, Reason: text}, At: time.Now(), number: r.q.number}}, 0
	}
}

// failed records a failed delivery, and reports whether it will be retried.
func (r *receiver) failed(a *told, err error) (retry bool) {
	warn := func(what string) { r.q.o.Log.Log(hlog.Warn, fmt.Sprintf("%s: %v (%s)", what, err, a.Reason)) }
	if !a.Tried {
		warn("alert")
	}
	if a.Kind == health.KindAlertsBroken { // Otherwise the alert about a failure would be the next failure, for ever.
		return false
	}
	if a.Tried, r.Failure = true, err.Error(); a.overtaken {
		a.rejections++
	}
	switch {
	case a.rejections >= maxRejections:
		r.Failure = ""
	case time.Since(a.At) < retryFor:
		return true
	}
	warn("alert dropped after repeated failures")
	return false
}
