// Package report collects the state, the configuration and the logs of the nodes into one archive without secrets.
//
// A node needs only a shell, so it may run another release. Its texts arrive unchanged and stay in memory. They are
// redacted together, because the log of one node may have a secret that only the files of another reveal as one.
package report

import (
	"context"
	"path"
	"regexp"
	"slices"

	"example.org/classicha.git/heartbeatd/admin/host"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/status/timeline"
)

// Node is what has been collected from one node.
type Node struct {
	Name  string
	Parts []host.Part
	Err   error // This is why parts are missing.
}

// Source says what to collect.
type Source struct {
	State string // This is heartbeatd's state directory.
	Days  int    // of the journal
}

// Collect gathers the parts of a node. The files come first, so that no log is collected without the secrets that it
// may contain.
func (s Source) Collect(ctx context.Context, name string, h host.Reports) Node {
	n := Node{Name: name}
	for _, request := range []func() ([]host.Part, error){
		func() ([]host.Part, error) { return h.ReportFiles(ctx, s.State) },
		func() ([]host.Part, error) { return h.ReportLogs(ctx, s.namedIn(n.Parts), s.Days) },
		func() ([]host.Part, error) { return h.ReportState(ctx) },
	} {
		parts, err := request()
		if err != nil {
			n.Err = err
			break
		}
		for _, p := range parts {
			if !slices.ContainsFunc(n.Parts, func(o host.Part) bool { return o.Class == p.Class && o.Name == p.Name }) {
				n.Parts = append(n.Parts, p)
			}
		}
	}
	return n
}

// These expressions also work on a file that has errors, which is when a report is needed.
var (
	logFile    = regexp.MustCompile(`(?im)^\s*(?:log|debug)file\s+(/\S+)`)
	secretFile = regexp.MustCompile(`(?im)(?:^\s*stonith\s+\S+\s+|(?:key|token|passw(?:or)?d|secret|credentials)(?:[-_]?file)?[= ]["']?)(/[^\s"':,;]+)`)
	include    = regexp.MustCompile(`(?m)^\s*include\s+"([^"\n]+)"`)
)

func (s Source) namedIn(parts []host.Part) (f host.NamedFiles) {
	for _, p := range parts {
		if p.Class != "config" {
			continue
		}
		add := func(list *[]string, re *regexp.Regexp) {
			for _, m := range re.FindAllStringSubmatch(p.Text, -1) {
				name := m[1]
				if !path.IsAbs(name) {
					name = path.Join(path.Dir(p.Name), name)
				}
				if !slices.Contains(*list, name) {
					*list = append(*list, name)
				}
			}
		}
		add(&f.Private, secretFile)
		add(&f.Includes, include)
		if path.Base(p.Name) == config.HACfName {
			add(&f.Logs, logFile)
		}
	}
	f.Logs = append(f.Logs, path.Join(s.State, timeline.RecordName))
	return f
}
