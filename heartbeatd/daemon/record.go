package daemon

import (
	"bytes"
	"encoding/json"
	"sync/atomic"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/node/state"
	"example.org/classicha.git/heartbeatd/status/timeline"
	"example.org/classicha.git/internal/infile"
	"example.org/classicha.git/internal/writer"
)

// This file keeps the few lines of the log that tell what a node decided, each cause with a number and with the cluster as
// it was before. hb_timeline and hb_sim --replay read them, wherever the log itself goes and however soon it is rotated.
//
// No decision depends on the record, so nobody waits for it.

const (
	maxSize    = 512 << 10 // then the file becomes FILE.1: some hundred take-overs of a usual pair
	maxWaiting = 1024      // lines; further ones are dropped while the disk stands still
	maxReasons = 12        // lines after a cause, so that a flood of warnings does not push the past out
	closeLimit = time.Second
	syncDelay  = 2 * time.Second // One sync covers the lines of a failover, and does not compete with its first steps.
)

// recordKeeper writes the record. A nil Keeper keeps nothing.
type recordKeeper struct {
	lines     chan recordLine
	end, done chan struct{}

	dropped atomic.Int64 // lines that found the queue full, and have not been reported yet

	scene *timeline.Scene // owned by who calls See and Said; replaced, never changed
	news  peerNews        // It has the same owner.

	// owned by run
	path, host string
	file       *writer.Log
	warn       func(format string, args ...any)
	number     int  // of the last cause
	reasons    int  // how many may still follow it
	torn       bool // the file may end in the middle of a line
	failing    bool
	syncDue    <-chan time.Time // It is nil while no line waits for a sync.
}

type recordLine struct {
	at           time.Time
	entity, text string
	before       *timeline.Scene // nil: a line of a script
}

// openRecord goes on with the record at path. warn hears once of each time in which it cannot be written.
func openRecord(path, host string, warn func(format string, args ...any)) *recordKeeper {
	k := &recordKeeper{lines: make(chan recordLine, maxWaiting), end: make(chan struct{}), done: make(chan struct{}), path: path, host: host, warn: warn}
	// Members of haclient may read it, as they may read the status. Its lines are redacted in the same way.
	k.file = &writer.Log{Path: path, Mode: 0o640, Owner: &writer.Owner{UID: -1, GID: state.ClusterIDs().GID}, RotateAt: maxSize}
	go k.run()
	return k
}

// See takes the cluster as it is now, for the lines that follow.
func (k *recordKeeper) See(v *cluster.View) {
	if k != nil {
		k.scene = sceneOf(v, k.scene)
		for _, line := range k.news.linesOf(v) {
			k.Note("heartbeat", line)
		}
	}
}

// Said offers a line of the rules, from the goroutine that calls See.
func (k *recordKeeper) Said(text string) {
	if k != nil {
		k.offer(recordLine{time.Now(), "heartbeat", text, k.scene})
	}
}

// Note offers any other line, from any goroutine.
func (k *recordKeeper) Note(entity, text string) {
	if k != nil {
		k.offer(recordLine{time.Now(), entity, text, nil})
	}
}

func (k *recordKeeper) offer(l recordLine) {
	select {
	case k.lines <- l:
	default:
		k.dropped.Add(1)
	}
}

// Close writes what waits, unless the disk stands still.
func (k *recordKeeper) Close() {
	if k == nil {
		return
	}
	close(k.end)
	select {
	case <-k.done:
	case <-time.After(closeLimit):
	}
}

func (k *recordKeeper) run() {
	defer close(k.done)
	k.resume()
	for {
		select {
		case l := <-k.lines:
			k.keep(l)
			if len(k.lines) == 0 {
				k.reportDropped()
			}
		case <-k.syncDue:
			k.syncDue = nil
			k.file.StartSync()
		case <-k.end:
			for len(k.lines) > 0 {
				k.keep(<-k.lines)
			}
			return
		}
	}
}

func (k *recordKeeper) reportDropped() {
	if n := k.dropped.Swap(0); n > 0 {
		k.warn("the event record for hb timeline and hb sim --replay is missing up to %d lines, because the disk was too slow", n)
	}
}

// resume finds the number that the run before has given last.
func (k *recordKeeper) resume() {
	for _, path := range []string{k.path + ".1", k.path} {
		data, _ := infile.Read(path, infile.State) // without a past the count begins
		k.torn = len(data) > 0 && data[len(data)-1] != '\n'
		for l := range bytes.Lines(data) {
			var e struct{ Number int }
			if bytes.Contains(l, []byte(`"number"`)) && json.Unmarshal(l, &e) == nil {
				k.number = max(k.number, e.Number)
			}
		}
	}
}

func (k *recordKeeper) keep(l recordLine) {
	e := timeline.Entry{Time: l.at, Host: k.host, Entity: l.entity, Text: l.text}
	switch part := timeline.PartOf(l.text); {
	case part == timeline.Cause:
		k.number++
		e.Number, e.Before, k.reasons = k.number, l.before, maxReasons
	case part == timeline.Script:
		k.reasons = 0
	case k.reasons > 0 && l.before != nil:
		k.reasons--
		e.Why = true
	case part == timeline.Idle:
		return
	}
	if k.syncDue == nil {
		k.syncDue = time.After(syncDelay)
	}
	err := k.write(e)
	if err != nil && !k.failing {
		k.warn("the event record for hb timeline and hb sim --replay cannot be saved: %v", err)
	}
	k.failing, k.torn = err != nil, err != nil
}

// write opens the file for each line, which is rare, so that it may be deleted at any time.
func (k *recordKeeper) write(e timeline.Entry) error {
	data, err := json.Marshal(e)
	if err != nil {
		return err
	}
	if k.torn {
		data = append([]byte{'\n'}, data...)
	}
	_, err = k.file.Write(append(data, '\n'))
	return err
}
