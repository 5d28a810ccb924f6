package overview

import (
	"cmp"
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/catalog"
	"example.org/classicha.git/heartbeatd/catalog/services"
	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/status/health"
	"example.org/classicha.git/heartbeatd/status/proof"
	"example.org/classicha.git/internal/wording"
)

// Proof is one of the proofs of a running group.
type Proof cluster.ProofView

func proofsOf(g cluster.GroupView) (list []Proof) {
	for _, p := range g.Proofs {
		list = append(list, Proof(p))
	}
	return list
}

// Severity is empty for a proof that is off.
func (p Proof) Severity() string {
	switch p.State {
	case proof.Passed:
		return health.OK
	case proof.Off:
		return ""
	}
	return health.Warning
}

// Result returns a text such as "passed 3 s ago".
func (p Proof) Result() string {
	if p.AgeMS == nil {
		return p.State
	}
	age := wording.Age(time.Duration(*p.AgeMS) * time.Millisecond)
	if p.State == proof.Passed {
		return "passed " + age + " ago"
	}
	return p.State + ", " + age + " old"
}

// Risks names the faults that the working groups would not survive, unless a problem already does.
func (s Status) Risks() (list []string) {
	if s.Severity != health.Warning {
		return nil
	}
	list = s.diskRisks()
	if slices.ContainsFunc(s.Problems, func(p Problem) bool { return p.Kind == proof.KindNoFailover }) {
		return list
	}
	for _, g := range s.Groups {
		for _, p := range g.Proofs {
			if p.Name == proof.Failover && p.State == proof.Failed && g.State == stateUp {
				list = append(list, g.Name+": "+p.Text)
			}
		}
	}
	return list
}

// diskRisks names each standby on whose disk a group depends. The proof failover covers only the active node.
func (s Status) diskRisks() (list []string) {
	for _, m := range s.Mirrors {
		good := slices.DeleteFunc(slices.Clone(m.Disks), func(d Part) bool { return d.Severity != health.OK })
		known := !slices.ContainsFunc(m.Disks, func(d Part) bool { return d.Severity == "" })
		for _, g := range s.Groups {
			if g.Name == m.Group && g.State == stateUp && known && len(good) == 1 && good[0].Name != UnnamedPeer && !slices.Contains(g.Nodes, good[0].Name) {
				list = append(list, g.Name+": it would not survive a failure of "+good[0].Name+", which has the only good disk of "+m.Name)
			}
		}
	}
	return list
}

// mounts reports whether the proofs of a group test the file system at dir.
func mounts(g cluster.GroupView, dir string) bool {
	return slices.ContainsFunc(g.Proofs, func(p cluster.ProofView) bool { return slices.Contains(p.Mounts, dir) })
}

// listenSteps name the settings that let the stock services of a group listen on its virtual IP.
func listenSteps(g cluster.GroupView) (steps []Step) {
	for _, word := range g.Resources {
		s := catalog.DescribeWord(word)
		if row := services.Find(cmp.Or(s.StockUnit, s.Name)); row != nil && row.Listen != "" {
			steps = append(steps, Step{Text: row.Listen})
		}
	}
	return steps
}

// instanceSteps start the stopped instances of a group's umbrella units. That leaves the running ones alone.
func instanceSteps(g cluster.GroupView, node string) (steps []Step) {
	for _, name := range g.Resources {
		if row := services.Find(name); row != nil && row.Instances && slices.Contains(row.Units, name) {
			steps = append(steps, Step{"If an instance is stopped and should run, run on " + node, "systemctl start " + name, node})
		}
	}
	return steps
}
