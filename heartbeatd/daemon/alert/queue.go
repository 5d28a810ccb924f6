// Package alert delivers alerts by programs, by sendmail and by SMTP.
//
// Each alert line has its own queue and goroutine, so a receiver that fails or hangs delays no other. A failed delivery
// is retried with back-off. Alerts that find no room are counted, and the count is sent in their place.
package alert

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/internal/hlog"
	"example.org/classicha.git/internal/wording"
)

const (
	queueSize = 100
	runLimit  = 30 * time.Second
	endLimit  = 2 * time.Second

	firstRetry   = 2 * time.Second // The pause doubles after each retry.
	longestRetry = 5 * time.Minute
	retryFor     = 24 * time.Hour
	// An alert is dropped when it has failed this often since a later one was delivered, because the receiver rejects it.
	maxRejections = 3
)

// LeftOut is the event that stands for alerts that found no room.
const LeftOut model.AlertEvent = "left_out"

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

	MailGroup *MailGroup // It is nil if sendmail works on every node.

	Saved []Backlog // This is the result of Unsent before a reload.

	limit, end, retry time.Duration // of one program, of the end, and before the first retry; tests have shorter ones
}

// Queue is the alerts that wait. Its methods may be called from anywhere, also of a nil Queue, which tells nobody.
type Queue struct {
	o         Options
	ctx       context.Context // It ends the running programs.
	stop      context.CancelFunc
	closing   chan struct{}
	workers   sync.WaitGroup
	receivers []*receiver

	mu     sync.Mutex // It also guards the backlogs of the receivers.
	number int        // This is the number of the last alert.
}

// Backlog is what one alert line has yet to deliver. It passes through a reload as JSON.
type Backlog struct {
	Line    string // This is a digest, because the arguments may contain a token.
	Waiting []told
	NoRoom  int    // This many alerts did not fit into Waiting.
	Failure string // It is empty while deliveries succeed.
}

// told is an alert with its time and its number on this node.
type told struct {
	cluster.Alert
	At    time.Time
	Tried bool

	number     int
	overtaken  bool // A later alert has been delivered.
	rejections int
}

// New starts a Queue; nil if nobody is to be told.
func New(o Options) *Queue {
	if len(o.Lines) == 0 {
		return nil
	}
	o.limit, o.end, o.retry = cmp.Or(o.limit, runLimit), cmp.Or(o.end, endLimit), cmp.Or(o.retry, firstRetry)
	q := &Queue{o: o, closing: make(chan struct{})}
	q.ctx, q.stop = context.WithCancel(context.Background())
	for _, l := range o.Lines {
		if l.UsesSendmail() && o.Mail == "" {
			o.Log.Log(hlog.Warn, fmt.Sprintf("alert %s: this machine has neither sendmail nor mail, so no alert mail can be sent", l.Address))
		}
		q.receivers = append(q.receivers, &receiver{q: q, line: l, Backlog: q.inherit(l), more: make(chan struct{}, 1)})
	}
	for _, r := range q.receivers {
		q.workers.Go(r.work)
	}
	return q
}

func digest(l config.AlertLine) string {
	return fmt.Sprintf("%x", sha256.Sum256(fmt.Appendf(nil, "%q %q %q", l.Address+l.SMTP, l.Program, l.Args)))
}

// inherit returns the saved backlog of a line. A new line gets that of a removed one, which it probably corrects.
func (q *Queue) inherit(l config.AlertLine) Backlog {
	b := Backlog{Line: digest(l)}
	i := slices.IndexFunc(q.o.Saved, func(s Backlog) bool { return s.Line == b.Line })
	if i < 0 {
		i = slices.IndexFunc(q.o.Saved, func(s Backlog) bool {
			return len(s.Waiting) > 0 && !slices.ContainsFunc(q.o.Lines, func(l config.AlertLine) bool { return digest(l) == s.Line })
		})
	}
	if i < 0 || len(q.o.Saved[i].Waiting) == 0 {
		return b
	}
	b.NoRoom, b.Failure = q.o.Saved[i].NoRoom, q.o.Saved[i].Failure
	for _, a := range q.o.Saved[i].Waiting {
		q.number++
		a.number = q.number
		b.Waiting = append(b.Waiting, a)
	}
	return b
}

// Tell takes an alert. It never waits.
func (q *Queue) Tell(a cluster.Alert) {
	if q == nil {
		return
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	a.Reason = oneLine(a.Reason)
	q.number++
	for _, r := range q.receivers {
		if len(r.Waiting) > queueSize { // One of them is being delivered.
			r.NoRoom++
			continue
		}
		r.Waiting = append(r.Waiting, told{Alert: a, At: time.Now(), number: q.number})
		select {
		case r.more <- struct{}{}:
		default:
		}
	}
}

// Unsent returns the backlog of each line, in the order of Options.Lines.
func (q *Queue) Unsent() (list []Backlog) {
	if q == nil {
		return nil
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	for _, r := range q.receivers {
		b := r.Backlog
		b.Waiting = slices.Clone(b.Waiting)
		list = append(list, b)
	}
	return list
}

// Suspend gives the new alerts a moment, and then ends all deliveries. The rest remains in Unsent.
func (q *Queue) Suspend() {
	if q == nil || q.ctx.Err() != nil {
		return
	}
	close(q.closing)
	t := time.AfterFunc(q.o.end, q.stop)
	q.workers.Wait()
	t.Stop()
	q.stop()
}

// Close is Suspend for a daemon without a successor. It logs how many alerts are lost.
func (q *Queue) Close() {
	q.Suspend()
	lost := 0
	for _, b := range q.Unsent() {
		lost = max(lost, len(b.Waiting)+b.NoRoom)
	}
	if lost > 0 {
		q.o.Log.Log(hlog.Warn, fmt.Sprintf("alerts: %d dropped: heartbeat is stopping", lost))
	}
}

// mostReason is far more than a sentence.
const mostReason = 1000

// oneLine makes a reason fit for a variable and for the head of a mail: a script's output may be in it.
func oneLine(s string) string {
	s = wording.OneLine(s)
	return strings.ToValidUTF8(s[:min(len(s), mostReason)], "")
}
