package announce

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
)

// The model has two nodes and one target. Roles, permissions and the API's behaviour change at random, daemons restart, and
// a Set can take effect long after it was canceled. The checks look only at calls, problems and the target.

const (
	modelInterval = 30 * time.Second
	longestCall   = 30 * time.Second
	longestDelay  = 2 * time.Minute // of a Set that takes effect late
)

type modelNode struct {
	name     string
	r        *Reconciler
	serving  cluster.Serving
	op       Op // the running call
	canceled bool
	callID   int
	route    bool // with PerNode
	// confirmed says that a read which began while the node was active has found the traffic to go to it.
	confirmed, readWhileActive bool
	calls                      int
}

type modelEvent struct {
	at time.Time
	do func()
}

type modelPair struct {
	t       *testing.T
	rand    *rand.Rand
	now     time.Time
	perNode bool
	nodes   [2]*modelNode
	target  string
	faulty  bool
	events  []modelEvent
}

func (m *modelPair) after(longest time.Duration, do func()) {
	at := m.now.Add(time.Duration(m.rand.Int64N(int64(longest))))
	i := slices.IndexFunc(m.events, func(e modelEvent) bool { return e.at.After(at) })
	if i < 0 {
		i = len(m.events)
	}
	m.events = slices.Insert(m.events, i, modelEvent{at, do})
}

func (m *modelPair) restart(n *modelNode) {
	n.r = New(Config{Node: n.name, Group: "db", Subject: "ip", PerNode: m.perNode, Interval: modelInterval})
	n.op, n.callID, n.confirmed = 0, n.callID+1, false
	m.step(n, nil)
}

func (m *modelPair) step(n *modelNode, result *Result) {
	maySet := n.serving.Role == cluster.RoleActive && n.serving.Hold == ""
	for _, action := range n.r.Step(m.now, n.serving, result) {
		switch action := action.(type) {
		case Cancel:
			n.canceled = true
		case Call:
			if n.op != 0 || action.Op == Set && !maySet || action.Op == Withdraw && (!m.perNode || n.serving.Role != cluster.RoleStandby) {
				m.t.Fatalf("%s calls %v during %v as %+v", n.name, action.Op, n.op, n.serving)
			}
			m.call(n, action.Op)
		}
	}
	if n.op == Set && !maySet && !n.canceled {
		m.t.Fatalf("%s lets its Set continue as %+v", n.name, n.serving)
	}
	if n.serving.Role != cluster.RoleStandby && !n.confirmed && n.r.Problem().Kind == "" {
		m.t.Fatalf("%s reports no problem, but has never seen the traffic go to it", n.name)
	}
	if next := n.r.Next(); !next.IsZero() && !next.After(m.now) {
		m.t.Fatalf("%s wants a step in the past", n.name)
	}
}

func (m *modelPair) call(n *modelNode, op Op) {
	n.op, n.canceled, n.callID, n.calls = op, false, n.callID+1, n.calls+1
	n.readWhileActive = n.serving.Role == cluster.RoleActive
	id, fault, takes := n.callID, -1, 200*time.Millisecond
	if m.faulty {
		fault = m.rand.IntN(6)
	}
	apply := func() { m.target, n.route = n.name, op == Set }
	switch {
	case fault == 0:
		takes = longestCall
	case fault == 1 && op == Set && !m.perNode:
		m.after(longestDelay, apply)
	}
	m.after(takes, func() {
		if n.callID != id {
			return
		}
		var result Result
		switch {
		case fault == 1 || fault == 2:
			result.Err = "failed"
		case op == Get && m.perNode:
			result.Here = n.route
		case op == Get:
			result.Here, result.Target = m.target == n.name, m.target
		case fault != 3: // That one is a success without effect.
			apply()
		}
		n.op, n.confirmed = 0, n.confirmed || result.Here && n.readWhileActive
		m.step(n, &result)
	})
}

func (m *modelPair) become(n *modelNode, s cluster.Serving) {
	if s.Role != n.serving.Role {
		n.confirmed, n.readWhileActive = false, false
	}
	n.serving = s
	m.step(n, nil)
}

func (m *modelPair) run(span time.Duration) {
	for end := m.now.Add(span); m.now.Before(end); {
		next, do := end, func() {}
		for _, n := range m.nodes {
			if at := n.r.Next(); !at.IsZero() && at.Before(next) {
				next, do = at, func() { m.step(n, nil) }
			}
		}
		if len(m.events) > 0 && m.events[0].at.Before(next) {
			next, do, m.events = m.events[0].at, m.events[0].do, m.events[1:]
		}
		m.now = next
		do()
	}
}

func (m *modelPair) disturb() {
	n := m.nodes[m.rand.IntN(2)]
	s := n.serving
	switch m.rand.IntN(6) {
	case 0:
		m.restart(n)
	case 1:
		s.Membership++
	case 2:
		s.Hold = []string{"", "held"}[m.rand.IntN(2)]
	case 3:
		m.target, n.route = "stranger", !n.route
	default:
		s.Role = cluster.Role(m.rand.IntN(3))
	}
	m.become(n, s)
}

func TestModel(t *testing.T) {
	for seed := range uint64(400) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			m := &modelPair{t: t, rand: rand.New(rand.NewPCG(seed, 0)), now: epoch, perNode: seed%4 == 0, nodes: [2]*modelNode{{name: "a"}, {name: "b"}}}
			a, b := m.nodes[0], m.nodes[1]
			m.restart(a)
			m.restart(b)
			for range 60 {
				m.faulty = m.rand.IntN(3) > 0
				m.disturb()
				m.run(time.Duration(m.rand.ExpFloat64() * float64(10*time.Second)))
			}

			// Two nodes in a split brain keep correcting each other, but with only a few calls per interval.
			if m.faulty = false; seed%2 == 1 {
				m.become(a, active)
				m.become(b, active)
				m.run(5 * time.Minute)
				before := a.calls
				m.run(20 * modelInterval)
				if calls := a.calls - before; calls > 5*20 {
					t.Fatalf("%d calls in 20 intervals of a split brain", calls)
				}
			}

			m.become(a, cluster.Serving{})
			m.become(b, active)
			m.run(longestDelay + longestCall + 2*modelInterval)
			if m.perNode && (a.route || !b.route) || !m.perNode && m.target != "b" {
				t.Fatalf("b is active, but the target is %q and the routes are %t and %t", m.target, a.route, b.route)
			}
			if a.r.Problem().Kind != "" || b.r.Problem().Kind != "" {
				t.Fatalf("problems remain: %+v, %+v", a.r.Problem(), b.r.Problem())
			}
		})
	}
}
