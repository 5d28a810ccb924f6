package timeline

import (
	"regexp"
	"slices"
	"strings"
	"time"
)

// This file extends an outage to the end of a recovery, which can come long after the last script and after other episodes.

var (
	recovering = regexp.MustCompile(`^(\S+)(?: of group \S+)? is recovering, and accepts no clients: `)
	recovered  = regexp.MustCompile(`^(\S+)(?: of group \S+)? accepts clients again$`)
)

// recovery is a time in which a service that has been started refuses its clients.
type recovery struct {
	episode        *Episode
	node, resource string
	gone           time.Time // The outage began then.
	ended          time.Time
	superseded     bool // The service was stopped or started again before the end.
}

func (c *recovery) lasts() bool { return c.ended.IsZero() && !c.superseded }

func (b *builder) lastingRecovery(node, resource string) *recovery {
	i := slices.IndexFunc(b.recoveries, func(c *recovery) bool { return c.lasts() && c.node == node && c.resource == resource })
	if i < 0 {
		return nil
	}
	return b.recoveries[i]
}

func (b *builder) beginRecovery(r Record, resource string) {
	if b.lastingRecovery(r.Node, resource) != nil { // A reloaded daemon logs it again.
		return
	}
	e := b.open(r, together)
	if e.Cause == "" && len(e.Steps) == 0 {
		e.Cause = resource + " on " + r.Node + " has stopped accepting clients"
	}
	b.lost(r.At, true)
	b.recoveries = append(b.recoveries, &recovery{episode: e, node: r.Node, resource: resource, gone: b.gone})
}

func (b *builder) endRecovery(r Record, resource string) {
	if c := b.lastingRecovery(r.Node, resource); c != nil {
		c.ended = r.At
	}
}

func (b *builder) supersedeRecoveries(s Step) {
	for _, c := range b.recoveries {
		script, _, _ := strings.Cut(c.resource, "::")
		if c.lasts() && strings.TrimSuffix(script, ".service") == s.Resource {
			c.superseded = true
		}
	}
}

// applyRecoveries corrects the episodes when all lines have been read.
func (b *builder) applyRecoveries() {
	for _, c := range b.recoveries {
		e, away := c.episode, c.ended.Sub(c.gone)
		if c.ended.IsZero() {
			e.Ended = false
			e.Notes = append(e.Notes, c.node+": "+c.resource+" was recovering, and has not been seen to accept clients")
			continue
		}
		e.Lost, e.Away = true, max(e.Away, away)
		note := c.node + ": " + c.resource + " was recovering until " + c.ended.Format(time.TimeOnly)
		if len(e.Steps) == 0 { // Print shows the outage beside the last step.
			e.Ended, note = true, note+", for "+Seconds(away)
		}
		e.Notes = append(e.Notes, note)
	}
}
