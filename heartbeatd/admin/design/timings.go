package design

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"example.org/classicha.git/internal/filetext/typed"
)

// This file chooses the timings of the heartbeats.

// Timings is the operator's choice of --timings.
type Timings uint8

// These are the choices. A cluster that loses what Fast needs gets the timings of Normal.
const (
	Normal Timings = iota
	Slow
	Fast
)

// ParseTimings reads the value of --timings.
func ParseTimings(word string) (Timings, error) {
	t, known := map[string]Timings{"fast": Fast, "normal": Normal, "slow": Slow}[typed.Keyword(word, "fast", "normal", "slow")]
	if !known {
		return t, fmt.Errorf("%q is not valid; use fast, normal or slow", word)
	}
	return t, nil
}

func timingsOf(v Values) Timings {
	switch {
	case slowTimings.are(v):
		return Slow
	case fastTimings.are(v):
		return Fast
	}
	return Normal
}

// WithTimings also lets a Difference replace the operator's own timings.
func (c Cluster) WithTimings(t Timings) Cluster {
	c = c.Reset("deadtime")
	c.Timings = t
	return c
}

// CheckTimings fails if the cluster is to have the fast timings, but cannot.
func (c Cluster) CheckTimings() error {
	switch needs := c.builder().fastNeeds(); {
	case c.Timings != Fast:
	case needs != "":
		return fmt.Errorf("the fast timings need %s", needs)
	case slices.ContainsFunc(Directive("deadtime").family(), c.Own.has):
		return errors.New("the fast timings cannot be combined with your own keepalive, warntime or deadtime")
	}
	return nil
}

// fastNeeds returns what the cluster lacks for Fast, or "".
func (b *builder) fastNeeds() string {
	switch {
	case b.waits:
		return "fence devices or a witness, because a failover would still wait for the operator"
	case !b.arbitrated:
		return "fence devices or a witness, because a short stall would cause a split brain"
	case b.Links < 2:
		return "two heartbeat links, because a short loss of packets on the only one would cause a failover"
	}
	return ""
}

// isFast reports whether the timings in effect are the fast ones. Other settings then match them.
func (b *builder) isFast() bool { return fastTimings.are(b.effective) }

// timings are the values of timingNames.
type timings [3]string

var (
	plainTimings    = timings{"1", "5", "10"}
	slowTimings     = timings{"1", "10", "20"}
	oneLinkTimings  = timings{"0.5", "3", "5"}
	twoLinksTimings = timings{"0.5", "1.5", "3"}
	fastTimings     = timings{"0.2", "0.5", "1"}
)

func (t timings) are(v Values) bool {
	for i, name := range timingNames {
		if k := Directive(name); !k.same(t[i], v[k]) {
			return false
		}
	}
	return true
}

// timings are short where a wrong verdict is both unlikely and harmless. If the operator has set one of them, the others
// get the values that fit most settings.
func (b *builder) timings() {
	general := plainTimings
	if b.Timings == Slow {
		general = slowTimings
	}
	best := general
	switch {
	case b.Timings == Slow || !b.arbitrated:
	case b.Timings == Fast && b.fastNeeds() == "":
		best = fastTimings
	case b.Links > 1:
		best = twoLinksTimings
	default:
		best = oneLinkTimings
	}
	cost := "the timings do not fit each other"
	if have, want := b.Present.time("deadtime"), duration(best[2]); have > want {
		cost = fmt.Sprintf("a failed node is noticed after %g s instead of %g s", have.Seconds(), want.Seconds())
	} else if have < want {
		cost = fmt.Sprintf("a node that pauses for %g s is taken for dead", have.Seconds())
	}
	reasons := timings{"seconds between heartbeats", "log a warning if a heartbeat is this late", "declare the peer dead after this many seconds without a heartbeat"}
	keys := Directive("deadtime").family()
	for i, k := range keys {
		value := best[i]
		if slices.ContainsFunc(keys, b.Own.has) && !b.Own.has(k) {
			value = general[i]
		}
		b.set(k, value, reasons[i], cost)
	}

	initdead, cost := "60", "a peer that boots slowly is taken for dead"
	if b.votes && best != general && best.are(b.effective) {
		initdead = "25"
	} else if deadtime := b.effective.time("deadtime"); deadtime > time.Minute {
		initdead = strconv.Itoa(2 * seconds(deadtime))
	}
	if have := b.Present.time("initdead"); have > duration(initdead) {
		cost = fmt.Sprintf("a node that boots alone waits %g s instead of %s s", have.Seconds(), initdead)
	}
	b.set(Directive("initdead"), initdead, "how long to wait for the peer at startup", cost)
}
