// Package alert tells people of changes in the cluster: by programs and by mail, one after the other.
//
//	Tell --> queue (100) --> one goroutine --> for each line "alert": a program, 30 s at most
//
// Nothing waits for it. What finds no room is counted, and the count is told in place of it. At the end of the daemon
// what still waits has a moment; what is left then is said in the log.
package alert

import (
	"context"
	"fmt"
	"os/exec"
	"strings"
	"sync"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/internal/hlog"
	"example.org/classicha.git/internal/wording"
)

const (
	queueSize = 100
	runLimit  = 30 * time.Second
	endLimit  = 2 * time.Second
)

// LeftOut is the event that stands for alerts that found no room.
const LeftOut cluster.AlertEvent = "left_out"

// Options is what a Queue needs.
type Options struct {
	Lines []config.AlertLine
	Node  string   // ours
	Env   []string // of the programs, without what describes the change
	Mail  string   // program that sends mail; empty: there is none
	Log   interface {
		Log(hlog.Level, string)
	}
	Start func(*exec.Cmd) error

	limit, end time.Duration // of one program, and of the end; tests have shorter ones
}

// Queue is the alerts that wait. Its methods may be called from anywhere, also of a nil Queue, which tells nobody.
type Queue struct {
	killed map[string]int // the process groups that have outlived SIGKILL, by program; owned by the worker

	o    Options
	ctx  context.Context // ends what runs
	stop context.CancelFunc
	done chan struct{} // the goroutine has ended

	mu      sync.Mutex
	waiting []told
	left    int // found no room
	closed  bool
	some    chan struct{} // has an entry when there is something to do
}

// told is an alert with its time and its number on this node.
type told struct {
	cluster.Alert
	at     time.Time
	number int
}

// New starts a Queue; nil if nobody is to be told.
func New(o Options) *Queue {
	if len(o.Lines) == 0 {
		return nil
	}
	if o.limit == 0 {
		o.limit, o.end = runLimit, endLimit
	}
	for _, l := range o.Lines {
		if l.Address != "" && o.Mail == "" {
			o.Log.Log(hlog.Warn, fmt.Sprintf("alert %s: this machine has neither sendmail nor mail, so no alert mail can be sent", l.Address))
		}
	}
	q := &Queue{o: o, done: make(chan struct{}), some: make(chan struct{}, 1)}
	q.ctx, q.stop = context.WithCancel(context.Background())
	go q.work()
	return q
}

// Tell takes an alert. It never waits.
func (q *Queue) Tell(a cluster.Alert) {
	if q == nil {
		return
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.closed || len(q.waiting) >= queueSize {
		q.left++
		return
	}
	a.Reason = oneLine(a.Reason)
	q.waiting = append(q.waiting, told{Alert: a, at: time.Now()})
	q.wake()
}

func (q *Queue) wake() {
	select {
	case q.some <- struct{}{}:
	default:
	}
}

// next takes the oldest alert. Behind the last one comes how many were left out.
func (q *Queue) next() (a told, ok bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	switch {
	case len(q.waiting) > 0:
		a, q.waiting = q.waiting[0], q.waiting[1:]
	case q.left > 0 && !q.closed:
		text := fmt.Sprintf("%d dropped: alerts were raised faster than they could be sent", q.left)
		a, q.left = told{Alert: cluster.Alert{Event: LeftOut, Node: q.o.Node, Reason: text}, at: time.Now()}, 0
		q.o.Log.Log(hlog.Warn, "alerts: "+text)
	default:
		return a, false
	}
	return a, true
}

func (q *Queue) work() {
	defer close(q.done)
	for number := 1; ; {
		a, ok := q.next()
		if !ok {
			q.mu.Lock()
			closed := q.closed
			q.mu.Unlock()
			if closed {
				return
			}
			<-q.some
			continue
		}
		a.number = number
		number++
		for _, l := range q.o.Lines {
			if q.ctx.Err() != nil {
				q.mu.Lock()
				q.left++
				q.mu.Unlock()
				break
			}
			q.tell(l, a)
		}
	}
}

// Close gives what waits a moment, ends what runs then, and says how much was not told.
func (q *Queue) Close() {
	if q == nil {
		return
	}
	q.mu.Lock()
	q.closed = true
	q.wake()
	q.mu.Unlock()
	t := time.AfterFunc(q.o.end, q.stop)
	<-q.done
	t.Stop()
	q.stop()
	if q.left > 0 {
		q.o.Log.Log(hlog.Warn, fmt.Sprintf("alerts: %d dropped: heartbeat is stopping", q.left))
	}
}

// mostReason is far more than a sentence.
const mostReason = 1000

// oneLine makes a reason fit for a variable and for the head of a mail: a script's output may be in it.
func oneLine(s string) string {
	s = wording.OneLine(s)
	return strings.ToValidUTF8(s[:min(len(s), mostReason)], "")
}
