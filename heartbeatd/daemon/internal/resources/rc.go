package resources

import (
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/wire/message"
)

const (
	// maxWaitingRC bounds the requests that a peer can queue while a job runs.
	maxWaitingRC = 256
	// firstAnswers is how long after a job nothing else is started: clients have waited for the
	// services, which get the CPUs for a moment.
	firstAnswers = 100 * time.Millisecond
)

// QueueRC carries out cluster.RunRC.
func (m *Manager) QueueRC(a cluster.RunRC) {
	if len(m.waitingRC) < maxWaitingRC && m.Runner.HasRC(a.Type) {
		m.waitingRC = append(m.waitingRC, a)
	}
}

// LimitWait shortens the loop's wait to the time at which ReleaseRC is due.
func (m *Manager) LimitWait(now time.Time, wait time.Duration) time.Duration {
	if len(m.waitingRC) > 0 && !m.ledger.Busy() {
		return min(wait, m.jobEndedAt.Add(firstAnswers).Sub(now))
	}
	return wait
}

// ReleaseRC passes the queued rc.d scripts to the runner. They wait while a job runs, so that they cannot delay a failover.
func (m *Manager) ReleaseRC() {
	if m.ledger.Busy() || len(m.waitingRC) == 0 || time.Since(m.jobEndedAt) < firstAnswers {
		return
	}
	env := ModeEnv(m.Conf, m.ownStatus())
	for _, a := range m.waitingRC {
		m.Runner.RunRC(a.Type, stringFields(a.Msg), env...)
	}
	clear(m.waitingRC)
	m.waitingRC = m.waitingRC[:0]
}

// stringFields are the fields that scripts get as HA_<name>.
func stringFields(m *message.Message) [][2]string {
	var out [][2]string
	for _, f := range m.Fields {
		if f.Kind == message.String {
			out = append(out, [2]string{f.Name, string(f.Value)})
		}
	}
	return out
}
