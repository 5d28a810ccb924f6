package timeline

import (
	"regexp"
	"slices"
	"strings"
	"time"
)

// This file extends an outage to the end of a long start, and of the recovery that follows it. Other episodes can begin
// meanwhile: a fenced peer is often back before a database is.

var (
	recovering = regexp.MustCompile(`^(\S+)(?: of group \S+)? is recovering, and accepts no clients: `)
	recovered  = regexp.MustCompile(`^(\S+)(?: of group \S+)? accepts clients again$`)
)

// firstCheck is how soon after a start its recovery is logged. A later one is an outage of its own.
const firstCheck = 8 * time.Second

func (e *Episode) lastEnd() time.Time {
	if len(e.Steps) == 0 {
		return e.At
	}
	return e.Steps[len(e.Steps)-1].end()
}

// comeback is the way of a resource from its start, or from a crash that it handles itself, until it serves.
type comeback struct {
	episode        *Episode
	step           int // It is -1 without a start.
	node, resource string
	gone           time.Time // The outage began then. It is zero if there was none.
	started        time.Time // The start has ended then.
	recovers       bool
	recovered      time.Time
	superseded     bool // The resource has been stopped or started again.
}

// scriptOf returns Step.Resource for a word of haresources.
func scriptOf(word string) string {
	script, _, _ := strings.Cut(word, "::")
	return strings.TrimSuffix(script, ".service")
}

func (b *builder) openComeback(node, resource string) *comeback {
	for _, c := range slices.Backward(b.comebacks) {
		if c.node == node && c.resource == scriptOf(resource) && !c.superseded && c.recovered.IsZero() {
			return c
		}
	}
	return nil
}

func (b *builder) followStep(e *Episode, s Step) {
	b.comebacks = slices.DeleteFunc(b.comebacks, func(c *comeback) bool {
		c.superseded = c.superseded || c.resource == s.Resource
		return c.superseded && !c.recovers
	})
	if s.Op == "start" {
		b.comebacks = append(b.comebacks, &comeback{episode: e, step: len(e.Steps), node: s.Node, resource: s.Resource, gone: b.gone})
	}
}

// endStarts takes each line. Only one that reports an end extends an outage, because a start may also die with its node.
func (b *builder) endStarts(r Record) {
	reported := ended.MatchString(r.Text)
	if !reported && !running.MatchString(r.Text) && !starting.MatchString(r.Text) {
		return
	}
	for _, c := range b.comebacks {
		if c.node != r.Node || !c.started.IsZero() {
			continue
		}
		if c.started = r.At; reported && c.episode != b.now && c.episode.Ended && !c.gone.IsZero() {
			c.episode.Away = max(c.episode.Away, r.At.Sub(c.gone))
		}
	}
}

func (b *builder) beginRecovery(r Record, resource string) {
	c := b.openComeback(r.Node, resource)
	if c != nil && (c.recovers || c.started.IsZero() || r.At.Sub(c.started) <= firstCheck || r.At.Sub(c.episode.lastEnd()) <= firstCheck) { // A reloaded daemon logs it again.
		if c.recovers = true; c.gone.IsZero() {
			c.gone = r.At
		}
		return
	}
	b.close()
	e := b.open(r, together)
	e.Cause, e.Since = resource+" on "+r.Node+" has stopped accepting clients", true
	b.comebacks = append(b.comebacks, &comeback{episode: e, step: -1, node: r.Node, resource: scriptOf(resource), gone: r.At, started: r.At, recovers: true})
}

func (b *builder) endRecovery(r Record, resource string) {
	if c := b.openComeback(r.Node, resource); c != nil && c.recovers {
		c.recovered = r.At
	}
}

// applyRecoveries corrects the episodes when all lines have been read.
func (b *builder) applyRecoveries() {
	for _, c := range b.comebacks {
		e, away := c.episode, c.recovered.Sub(c.gone)
		if c.recovers && c.step >= 0 {
			e.Steps[c.step].recovering, e.Steps[c.step].recovered = c.recovered.IsZero(), c.recovered
		}
		switch note := c.node + ": " + c.resource + " was recovering"; {
		case !c.recovers:
		case c.recovered.IsZero():
			e.Ended, e.Notes = false, append(e.Notes, note+", and has not been seen to accept clients")
		case len(e.Steps) == 0:
			e.Lost, e.Ended, e.Away, e.Notes = true, true, away, append(e.Notes, note)
		default:
			e.Lost, e.Ended, e.Away = true, true, max(e.Away, away)
			e.Notes = append(e.Notes, note+" until "+c.recovered.Format(time.TimeOnly))
		}
	}
}
