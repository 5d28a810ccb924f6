package resources

import (
	"encoding/json"
	"errors"
	"os"
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/plan"
	"example.org/classicha.git/heartbeatd/daemon/internal/scripts"
	"example.org/classicha.git/heartbeatd/daemon/reload"
	"example.org/classicha.git/heartbeatd/node/resource"
	"example.org/classicha.git/heartbeatd/node/state"
	"example.org/classicha.git/internal/durable"
	"example.org/classicha.git/internal/writer"
)

// SizedLedger returns the ledger's file, with room for all groups and a failed stop of each.
func SizedLedger(path string, groups int) durable.File {
	const perGroup = 1 << 10
	f := state.JSONFile(path)
	f.Size = max(f.Size, perGroup*groups)
	return f
}

// ledgerWait is how long a job waits for the ledger to be written before it runs its scripts.
const ledgerWait = time.Second

// OpenLedger begins the ledger with the groups that run at the daemon's start.
func (m *Manager) OpenLedger(saved model.Saved) {
	m.ledger = *scripts.NewLedger(reload.Lines(m.Conf), saved, m.scripts.Leftovers)
	if len(saved.Groups) > 0 {
		m.SaveLedger() // The lines may have changed.
	}
}

// SaveLedger replaces the file in the background.
func (m *Manager) SaveLedger() {
	b, err := json.Marshal(m.ledger.Entries())
	if err == nil {
		m.ledgerSaved = m.Files.SaveWithin(ledgerWait, SizedLedger(m.LedgerFile, len(m.Groups)), "the list of running groups", append(b, '\n'))
	} else {
		m.Log.Warnf("the list of running groups cannot be saved: %v", err)
	}
}

// ReadLedger reads what SaveLedger has written.
func ReadLedger(path string) (scripts.Record, error) {
	var entries []string
	b, err := writer.ReadFile(path)
	if err == nil {
		err = json.Unmarshal(b, &entries)
	}
	return scripts.Parse(entries), err
}

// statusOf reports whether some resource of a group runs or has no answer, and whether all of them run. The first
// resource is not enough: drbddisk is stopped if drbdd was killed too, while the file system is still mounted.
func (m *Manager) statusOf(g state.HeldGroup) (some, all bool) {
	all = true
	for i, r := range g.Resources {
		if slices.ContainsFunc(g.Absent, func(a plan.Absent) bool { return a.Resource == i }) {
			continue
		}
		running, _, err := m.Runner.Status(m.Loop.Context(), resource.Resource{Word: r.Word, Script: r.Script, Args: r.Args})
		some, all = some || running || err != nil, all && running
		if some && !all {
			break
		}
	}
	return some, all
}

// Recover looks for the groups of a killed daemon.
func (m *Manager) Recover() (s model.Saved) {
	record, err := ReadLedger(m.LedgerFile)
	if errors.Is(err, os.ErrNotExist) {
		return s
	}
	if err != nil {
		m.Log.Warnf("%s is damaged: resources started by an earlier heartbeat process may still run here", m.LedgerFile)
		return s
	}
	s, m.scripts.Leftovers = record.Recover(reload.Lines(m.Conf), m.statusOf)
	for _, key := range s.Groups {
		m.Log.Warnf("group %s is still running here: an earlier heartbeat process was killed", m.Names.Label(key))
	}
	return s
}

// Inherit takes over what the previous incarnation has handed over.
func (m *Manager) Inherit(h state.Held) (s model.Saved) {
	lines := reload.Lines(m.Conf)
	if len(h.Lines) == 0 { // An earlier release has saved only the keys.
		for _, key := range h.Groups {
			if !slices.ContainsFunc(lines, func(l plan.Line) bool { return l.Key() == key }) {
				m.Log.Warnf("group %s is running here but is no longer in haresources: heartbeat will not stop it, so stop it by hand", key)
			}
		}
	}
	record, _ := ReadLedger(m.LedgerFile) // Without it, all groups count as whole.
	record.Mark(&h)
	s, m.scripts.Leftovers = reload.Resume(h, lines)
	return s
}

// Held returns what the next incarnation must know.
func (m *Manager) Held(s model.Saved) state.Held {
	return reload.Save(reload.Lines(m.Conf), s, m.scripts.Leftovers)
}

// WatchAddresses starts to watch the virtual IPs of the groups that run at the daemon's start.
func (m *Manager) WatchAddresses(s model.Saved) {
	groups := map[int]resource.Group{}
	for i, line := range s.Lines {
		var absent []model.ResourceAt
		for _, a := range line.Absent {
			absent = append(absent, model.ResourceAt{Group: i, Resource: a.Resource})
		}
		if line.Runs {
			groups[i], _ = m.scripts.Present(i, absent)
		}
	}
	m.Addresses.Start(groups)
}

// ForgetStopped corrects what a daemon left running in maintenance mode if /run has been emptied since. That happens at
// a boot, also of a container, where the boot ID stays the same.
func (m *Manager) ForgetStopped(left *state.Held) {
	if _, err := ReadLedger(m.LedgerFile); !errors.Is(err, os.ErrNotExist) {
		return
	}
	for i := range left.Lines {
		line := &left.Lines[i]
		if !line.Runs {
			continue
		}
		if some, _ := m.statusOf(*line); !some {
			line.Runs, left.Idle = false, append(left.Idle, line.Key())
			left.Groups = slices.DeleteFunc(left.Groups, func(key string) bool { return key == line.Key() })
		}
	}
}
