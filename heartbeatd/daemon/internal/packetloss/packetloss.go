// Package packetloss counts the requests that third parties leave unanswered. Two nodes alone cannot tell at which end a
// link loses packets.
package packetloss

import (
	"fmt"
	"maps"
	"math/bits"
	"slices"
	"sync"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/problem"
)

const (
	// lossyGaps of the last 32 answers must have come after a gap. An outage is one gap, however long it lasts.
	lossyGaps = 5
	// answerTime is how long a request gets before the next one shows that it was lost.
	answerTime = 100 * time.Millisecond
	// staleAfter ends the verdict on a party that no longer answers at all.
	staleAfter = 30 * time.Second
)

// Meter is safe for concurrent use. The zero value is ready.
type Meter struct {
	mu      sync.Mutex
	parties map[string]party // by a name that fits into a sentence
}

type party struct {
	sent, answered time.Time
	gaps           uint64 // Bit 0 stands for the next answer, and the bits above it for the last ones.
}

// Sent notes a request.
func (m *Meter) Sent(to string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	p := m.parties[to]
	if p.sent.After(p.answered) && time.Since(p.sent) > answerTime {
		p.gaps |= 1
	}
	if p.sent = time.Now(); m.parties == nil {
		m.parties = map[string]party{}
	}
	m.parties[to] = p
}

// Answered notes an answer.
func (m *Meter) Answered(by string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if p := m.parties[by]; p.sent.After(p.answered) {
		p.answered, p.gaps = time.Now(), p.gaps<<1&(1<<33-1)
		m.parties[by] = p
	}
}

// Show warns if this node loses packets to a third party while a heartbeat link loses some too. Without the latter, the
// third party may just limit its answers.
func (m *Meter) Show(v *cluster.View) {
	isLossy := func(t problem.Trouble) bool { return t.Kind == "link_lossy" }
	if !slices.ContainsFunc(v.Causes, isLossy) && !slices.ContainsFunc(v.Troubles, isLossy) {
		return
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, name := range slices.Sorted(maps.Keys(m.parties)) {
		if p := m.parties[name]; bits.OnesCount64(p.gaps) >= lossyGaps && time.Since(p.answered) < staleAfter {
			v.Warn("node_lossy", v.Node, fmt.Sprintf("%s loses packets to its peer and also to %s", v.Node, name))
			return
		}
	}
}
