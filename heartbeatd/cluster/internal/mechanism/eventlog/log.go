// Package eventlog writes the log lines of the core, limits those that repeat, and keeps its counters.
package eventlog

import (
	"fmt"
	"maps"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/model"
)

// Log writes log lines and counts events.
type Log struct {
	Counters map[string]int64
	limits   map[string]*limit

	clock *model.Clock
	write func(model.Level, string)
}

// New returns a log that passes each line to write.
func New(clock *model.Clock, write func(model.Level, string)) *Log {
	return &Log{Counters: map[string]int64{}, limits: map[string]*limit{}, clock: clock, write: write}
}

func (lg *Log) Count(counter string)        { lg.Add(counter, 1) }
func (lg *Log) Add(counter string, n int64) { lg.Counters[counter] += n }

// Logf writes a line.
func (lg *Log) Logf(level model.Level, format string, args ...any) {
	lg.write(level, fmt.Sprintf(format, args...))
}

// Infof writes a line at that level.
func (lg *Log) Infof(format string, args ...any) { lg.Logf(model.Info, format, args...) }

// Warnf writes a line at that level.
func (lg *Log) Warnf(format string, args ...any) { lg.Logf(model.Warn, format, args...) }

// Errorf writes a line at that level.
func (lg *Log) Errorf(format string, args ...any) { lg.Logf(model.Error, format, args...) }

// Critf writes a line at that level.
func (lg *Log) Critf(format string, args ...any) { lg.Logf(model.Crit, format, args...) }

// limit bounds what a hostile or broken sender can write into the log.
type limit struct {
	since time.Time
	more  int
}

const (
	repeatAfter = 10 * time.Minute // Rarely logs each key at most this often.
	maxLimits   = 256
)

// Rarely increments counter and logs the text, but only once per repeatAfter for each key. The next line for that key gives the
// number of suppressed ones.
func (lg *Log) Rarely(counter, key string, l model.Level, format string, args ...any) {
	lg.Count(counter)
	c := lg.limits[key]
	if c == nil {
		if len(lg.limits) >= maxLimits {
			maps.DeleteFunc(lg.limits, func(_ string, old *limit) bool { return lg.clock.Now.Sub(old.since) >= repeatAfter })
		}
		if len(lg.limits) >= maxLimits {
			return
		}
		c = &limit{}
		lg.limits[key] = c
	} else if lg.clock.Now.Sub(c.since) < repeatAfter {
		c.more++
		return
	}
	text := fmt.Sprintf(format, args...)
	if c.more > 0 {
		text += fmt.Sprintf(" (and %d more like this)", c.more)
	}
	c.since, c.more = lg.clock.Now, 0
	lg.write(l, text)
}
