package maintenance

import (
	"time"

	"example.org/classicha.git/heartbeatd/cluster/model"
)

const remindEvery = time.Hour

// Reminder logs a warning every hour, because a forgotten maintenance mode prevents failover.
type Reminder struct {
	node string
	log  model.Logger
	at   time.Time
}

// NewReminder returns a stopped Reminder.
func NewReminder(node string, log model.Logger) *Reminder { return &Reminder{node: node, log: log} }

// Start schedules the next warning.
func (r *Reminder) Start(now time.Time) { r.at = now.Add(remindEvery) }

// Resume makes a warning due at once if the daemon has started in maintenance mode.
func (r *Reminder) Resume(m model.Maintenance) { r.at = m.Since }

// Stop ends the warnings.
func (r *Reminder) Stop() { r.at = time.Time{} }

// Next returns when a warning is due. It is zero while the Reminder is stopped.
func (r *Reminder) Next() time.Time { return r.at }

// Timers logs the warning if it is due.
func (r *Reminder) Timers(now time.Time, m model.Maintenance) {
	if model.Due(now, r.at) {
		r.Start(now)
		r.log.Logf(model.Warn, "%s, for %s: run \"hb maint off\" to end maintenance mode", m.Describe(r.node), now.Sub(m.Since).Round(time.Minute))
	}
}
