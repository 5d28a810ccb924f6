package proof

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/catalog/services"
	"example.org/classicha.git/heartbeatd/cluster"
)

// This file judges where the services of a group keep their data. A test of the mirror proves nothing if they do not use it.

const (
	observeEvery, observeAgain = 30 * time.Second, 8 * time.Second
	// suspectTime is how long the same file must stay open before it is taken for data.
	suspectTime = 15 * time.Second
	// costShare keeps the observation of a server with many processes below 0.5% of a CPU.
	costShare = 200
)

// These are the values of cluster.ProofView.Data. It is empty while the active node has not reported one.
const (
	AllMirrored = "mirrored" // No service has been seen to write data to a local disk.
	SomeLocal   = "local"    // One has, although that need not be a problem.
)

// Data is the Result for the files that the services of a group have open for writing.
type Data struct {
	Services []ServiceData
	Error    string
	Cost     time.Duration // This is the CPU time of the observation.
}

// ServiceData is that of one service.
type ServiceData struct {
	Name     string
	Running  bool
	OnMirror bool
	Local    []LocalFile // The certain ones come first.
	Closed   []LocalFile // It has written and closed these since its start was complete.
}

// LocalFile is a data file on a disk of this node.
type LocalFile struct {
	Path, Dir string
	Certain   bool // Otherwise it counts only if its service writes nothing to the mirror.
}

// dataMemory is what the earlier observations on this node have shown.
type dataMemory struct {
	place      string
	usesMirror []string             // These services have written to it.
	suspects   map[string]time.Time // Each of these files has been open since that time.
	blamed     string               // The finding is about this service.
}

func (d Data) judge(t *Tracker, p *Probe) (f finding) {
	m := &p.data
	isBlamed := func(s ServiceData) bool { return s.Name == m.blamed }
	switch {
	case m.blamed != "" && (d.Error != "" || !slices.ContainsFunc(d.Services, func(s ServiceData) bool { return isBlamed(s) && s.Running })):
		return p.finding // Its data has not moved just because it cannot be seen.
	case d.Error != "":
		return finding{kind: KindMissing, text: fmt.Sprintf("the files of group %s on %s cannot be listed: %s", t.groups[p.Group].Label(), t.node, d.Error), grace: startTime}
	}
	var dirs []string // The findings are about these.
	known := m.suspects
	m.place, m.suspects, m.blamed = cmp.Or(m.place, AllMirrored), map[string]time.Time{}, ""
	for _, s := range d.Services {
		if s.OnMirror && !slices.Contains(m.usesMirror, s.Name) {
			m.usesMirror = append(m.usesMirror, s.Name)
		}
		for _, file := range s.Local {
			m.place = SomeLocal
			if !file.Certain && slices.Contains(m.usesMirror, s.Name) {
				continue
			}
			m.suspects[file.Path] = cmp.Or(known[file.Path], t.now)
			if !file.Certain && t.now.Sub(m.suspects[file.Path]) < suspectTime {
				continue
			}
			if f.kind == "" || file.Certain && f.kind != KindUnmirrored {
				f, m.blamed, dirs = file.finding(s.Name, t.node), s.Name, slices.Insert(dirs, 0, file.Dir)
			}
			dirs = append(dirs, file.Dir)
		}
	}
	for _, s := range d.Services {
		for _, file := range s.Closed {
			if m.place, dirs = SomeLocal, append(dirs, file.Dir); f.kind == "" {
				f, m.blamed = finding{kind: KindMaybeUnmirrored, names: file.names(), text: s.Name + " has written a file outside its mirror, which a failover would leave on " + t.node}, s.Name
			}
		}
	}
	f.names += further(dirs)
	return f
}

// further names the directories that are not part of the first one.
func further(dirs []string) string {
	const most = 3
	var others []string
	for _, dir := range dirs {
		if !services.Within(dir, dirs[0]) && !slices.Contains(others, dir) {
			others = append(others, dir)
		}
	}
	if len(others) > most {
		others = append(others[:most], fmt.Sprintf("%d more", len(others)-most))
	}
	if len(others) == 0 {
		return ""
	}
	return ", and its group also in " + strings.Join(others, ", ")
}

func (l LocalFile) names() string { return fmt.Sprintf("%s (%s)", l.Dir, l.Path) }

func (l LocalFile) finding(service, node string) finding {
	names := l.names()
	if l.Certain {
		return finding{kind: KindUnmirrored, text: service + " keeps data outside its mirror, so a failover would leave it on " + node, names: names}
	}
	return finding{kind: KindMaybeUnmirrored, text: service + " writes nothing to its mirror, but to a file that a failover would leave on " + node, names: names}
}

func (d Data) pause(_ time.Time, p *Probe) time.Duration {
	pause := observeEvery
	if p.finding.kind != "" || len(p.data.suspects) > 0 {
		pause = observeAgain
	}
	return max(pause, d.Cost*costShare)
}

// Unmirrored says why a switchover of a group would certainly leave data behind, or returns "". No failover depends on it.
func Unmirrored(v *cluster.View, g cluster.GroupView) string {
	for _, t := range v.Troubles {
		if t.Kind == KindUnmirrored && t.Subject == g.Key && t.Node == g.Owner {
			return t.Text
		}
	}
	return ""
}
