package resources

import (
	"cmp"
	"sync"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/daemon/internal/addresses"
	"example.org/classicha.git/heartbeatd/node/ctl"
	"example.org/classicha.git/heartbeatd/node/freezer"
	"example.org/classicha.git/heartbeatd/node/resource"
	"example.org/classicha.git/heartbeatd/node/resource/addrscript"
	"example.org/classicha.git/internal/wording"
)

// Pause carries out no_quorum_pause. The groups stay paused until Resume.
func (m *Manager) Pause(a cluster.PauseGroups) {
	groups, begin := a.Groups, time.Now()
	ordered := make(chan struct{})
	m.resume = ordered
	options := resource.GroupOptions{Held: true, Env: append(ModeEnv(m.Conf, m.ownStatus()), ctl.JobEnv+"="+m.jobMark(0))}
	m.Loop.Go(func() {
		resumes, problems := make([]func() error, len(groups)), make([]error, len(groups))
		sideBySide(len(groups), func(n int) {
			g, _ := m.scripts.Present(groups[n], a.Absent)
			m.Addresses.End(groups[n])
			m.Announcer.Remove(addresses.Of(g)...)
			resumes[n], problems[n] = m.Runner.PauseGroup(m.Loop.Context(), g, options)
		})
		if err := cmp.Or(problems...); err != nil {
			m.Loop.Post(cluster.GroupsPaused{Problem: wording.OneLine(err.Error())})
		} else {
			m.Loop.Post(cluster.GroupsPaused{})
			m.Log.Infof("the groups were paused in %d ms", time.Since(begin).Milliseconds())
		}
		select {
		case <-ordered:
		case <-m.Loop.Done():
			return
		}
		sideBySide(len(groups), func(n int) {
			g, _ := m.scripts.Present(groups[n], a.Absent)
			if err := resumes[n](); err != nil {
				m.Log.Errorf("group %s was not resumed completely: %v", g.Key(), err)
			}
			m.Announcer.Keep(addresses.Of(g)...)
			m.Addresses.Begin(groups[n], g)
		})
		m.Addresses.Again(groups) // The core may still take an address for lost.
		m.Loop.Post(cluster.GroupsResumed{})
	})
}

// Resume ends the pause.
func (m *Manager) Resume() { close(m.resume) }

// Paused is true between Pause and Resume.
func (m *Manager) Paused() bool {
	select {
	case <-m.resume:
		return false
	default:
		return m.resume != nil
	}
}

// sideBySide calls f for 0 to count-1 at once, and waits for all calls.
func sideBySide(count int, f func(int)) {
	var all sync.WaitGroup
	for i := range count {
		all.Go(func() { f(i) })
	}
	all.Wait()
}

// FindFrozen looks for what a killed daemon has left paused. The peer may have taken over since, so the groups stay
// frozen until this node has quorum. Without it, their stop hangs and the stop time of no_quorum resets the machine.
func (m *Manager) FindFrozen(saved model.Saved) {
	m.leftFrozen = len(freezer.Ledger(m.FrozenDir).Frozen()) > 0
	if len(saved.Groups) == 0 {
		m.thawLeftovers()
	}
}

// ThawWithQuorum is called in each turn of the loop.
func (m *Manager) ThawWithQuorum(core Core) {
	if m.leftFrozen && core.HasQuorum() {
		m.thawLeftovers()
	}
}

func (m *Manager) thawLeftovers() {
	if !m.leftFrozen {
		return
	}
	m.leftFrozen = false
	m.Log.Warnf("resuming the services that an earlier heartbeat process has paused")
	ledger := freezer.Ledger(m.FrozenDir)
	if err := ledger.Thaw(ledger.Frozen()); err != nil {
		m.Log.Errorf("some services are still frozen: %v", err)
	}
}

// removalLimit is how long the removal of the virtual IPs may delay a reset.
const removalLimit = 100 * time.Millisecond

// DropVirtualIPs precedes a reset, which can take seconds. A virtual machine that resumes after a failover would answer
// clients for that long.
func (m *Manager) DropVirtualIPs() {
	done := make(chan struct{})
	m.Loop.Go(func() {
		defer close(done)
		var agent addrscript.Agent // The runner's agent may be busy.
		for _, g := range m.Groups {
			for _, r := range g.Resources {
				if v := r.Spec().VIP; v.IP.IsValid() {
					_, _ = agent.Remove(v.IP, v.Interface) // The reset removes what is left.
				}
			}
		}
	})
	select {
	case <-done:
	case <-time.After(removalLimit):
	}
}
