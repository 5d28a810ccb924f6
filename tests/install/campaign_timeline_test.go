package install

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"
)

// timeline records what happened during one schedule. Any goroutine may use it.
type timeline struct {
	mu       sync.Mutex
	start    time.Time
	lines    []string
	states   map[string]string // subject -> the last state that was recorded
	failures map[string]string // kind -> the first failure of that kind
}

func (l *timeline) reset() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.start, l.lines, l.states, l.failures = time.Now(), nil, map[string]string{}, map[string]string{}
}

func (l *timeline) add(format string, args ...any) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.append(time.Now(), fmt.Sprintf(format, args...))
}

func (l *timeline) append(at time.Time, text string) {
	l.lines = append(l.lines, fmt.Sprintf("%s %6.1f  %s", at.UTC().Format("15:04:05.000"), at.Sub(l.start).Seconds(), text))
}

// fail records the first failure of each kind.
func (l *timeline) fail(kind, text string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if _, known := l.failures[kind]; !known {
		l.failures[kind] = text
		l.append(time.Now(), "FAILED: "+kind+": "+text)
	}
}

// ages are the parts of a status that change every second.
var ages = regexp.MustCompile(`for (\d+ min )?\d+ s`)

// observed records what has changed since the previous observation.
func (l *timeline) observed(o observation) {
	var served []string
	for _, service := range slices.Sorted(maps.Keys(o.Served)) {
		served = append(served, service+":"+cmp.Or(o.Served[service], "FAILS"))
	}
	states := maps.Clone(o.status)
	states["client"] = fmt.Sprintf("at the virtual IP %v, separately %v", served, slices.Sorted(maps.Keys(o.direct)))

	l.mu.Lock()
	defer l.mu.Unlock()
	for _, subject := range slices.Sorted(maps.Keys(states)) {
		if ages.ReplaceAllString(states[subject], "") != ages.ReplaceAllString(l.states[subject], "") {
			l.append(o.Start, subject+": "+states[subject])
		}
	}
	l.states = states
}

// report returns the kinds of failures, and all lines in the order of time.
func (l *timeline) report() (failures []string, text string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Sorted(maps.Keys(l.failures)), strings.Join(slices.Sorted(slices.Values(l.lines)), "\n")
}
