package proof

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/catalog/services"
	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/internal/wording"
)

// This file finds a standby that would treat a database's files differently. The active node reports the versions that
// they depend on, and the standby looks for them among its programs. The service would start there, so no proof fails.

const (
	databasesEvery = 10 * time.Minute
	// repairLook is the pause while a database has a problem or does not answer.
	repairLook = 15 * time.Second
	// answerTime is how long a server may leave the questions unanswered, as during a restart.
	answerTime  = time.Minute
	maxVersions = 8
)

// Databases is the Result for the running databases of a group.
type Databases struct {
	Needs    []services.Version
	Outdated []OutdatedCollation
	Newer    string   // A server runs beside this data directory of a later major version, which is not in use.
	Unread   []string // These databases have refused a login or a query, so Outdated may lack them.
	Error    string   // A server has not answered, so Needs may lack its versions too.
}

// EveryDatabase stands in Databases.Unread for all of them.
const EveryDatabase = ""

// databaseMemory is what the probe of the databases keeps between its runs.
type databaseMemory struct {
	outdated    []OutdatedCollation
	newer       string
	unreadSince time.Time // Each run since this time has left something unread.
}

// OutdatedCollation is a database whose indexes were sorted by another version of a library than the server uses.
type OutdatedCollation struct{ Database, Recorded, Actual string }

func (d Databases) judge(t *Tracker, p *Probe) finding {
	if d.Error == "" || p.needs == nil {
		p.needs = d.Needs[:min(len(d.Needs), maxVersions)]
	}
	m := &p.databases
	if m.unreadSince = cmp.Or(m.unreadSince, t.now); d.Error == "" && len(d.Unread) == 0 {
		m.unreadSince = time.Time{}
	}
	m.outdated = append(slices.DeleteFunc(m.outdated, d.settles), d.Outdated...)
	if d.Newer != "" || d.Error == "" {
		m.newer = d.Newer
	}
	if m.newer != "" {
		return finding{kind: KindOtherVersion, text: fmt.Sprintf("group %s runs an older PostgreSQL on %s than that of %s, which may have newer data",
			t.groups[p.Group].Label(), t.node, wording.OneLine(m.newer))}
	}
	if len(m.outdated) == 0 && d.Error != "" {
		return unreadVersions(t, p, d.Error, answerTime)
	} else if len(m.outdated) == 0 {
		return finding{}
	}
	var names []string
	for _, o := range m.outdated {
		names = append(names, o.Database)
	}
	slices.Sort(names)
	first := m.outdated[0]
	return finding{kind: KindOldCollation, names: wording.Abridge(wording.OneLine(strings.Join(slices.Compact(names), ", ")), 100),
		text: fmt.Sprintf("indexes on text in group %s may be wrong, because they were built with collation version %s and %s has %s; the databases are",
			t.groups[p.Group].Label(), first.Recorded, t.node, first.Actual)}
}

// settles reports whether this run replaces what an earlier one has found.
func (d Databases) settles(o OutdatedCollation) bool {
	return slices.Contains(d.Outdated, o) || d.Error == "" && !slices.Contains(d.Unread, o.Database) && !slices.Contains(d.Unread, EveryDatabase)
}

// pause grows while logins are refused, because the server may log each one.
func (d Databases) pause(now time.Time, p *Probe) time.Duration {
	switch {
	case p.finding.kind != "":
		return repairLook
	case len(d.Unread) > 0:
		return min(max(now.Sub(p.databases.unreadSince), repairLook), databasesEvery)
	}
	return databasesEvery
}

func unreadVersions(t *Tracker, p *Probe, why string, grace time.Duration) finding {
	return finding{kind: KindMissing, grace: grace, text: fmt.Sprintf("the database versions of group %s on %s cannot be read: %s", t.groups[p.Group].Label(), t.node, why)}
}

// Software is the Result for the database programs that a standby has installed.
type Software struct {
	Installed []services.Version
	Error     string
}

func (s Software) judge(t *Tracker, p *Probe) finding {
	label := t.groups[p.Group].Label()
	if s.Error != "" && p.finding.kind == KindOtherVersion {
		return p.finding
	} else if s.Error != "" {
		return unreadVersions(t, p, s.Error, startTime)
	}
	p.compared = p.began
	for _, need := range t.entryOf(t.now, p.owner, p.Group).needs {
		if slices.Contains(s.Installed, need) {
			continue
		}
		if need.Name == services.Cluster {
			return finding{kind: KindOtherVersion, text: fmt.Sprintf("group %s runs a cluster of PostgreSQL %s on %s, but %s has none in /etc/postgresql/%[2]s that it would start: it may serve old data",
				label, need.Number, p.owner, t.node)}
		}
		has := "does not have it"
		if i := slices.IndexFunc(s.Installed, func(v services.Version) bool { return v.Name == need.Name }); i >= 0 {
			has = "has " + s.Installed[i].Number
		}
		effect := "the data may not open there, or not move back"
		if need.Sorts() {
			effect = "another sort order can corrupt indexes on text"
		}
		return finding{kind: KindOtherVersion, text: fmt.Sprintf("group %s uses %s on %s, but %s %s: %s", label, need, p.owner, t.node, has, effect)}
	}
	return finding{}
}

// OtherVersion returns why a standby would treat the data of a group differently from the active node, or "".
func OtherVersion(v *cluster.View, g cluster.GroupView, standby string) string {
	for _, t := range v.Troubles {
		if t.Kind == KindOtherVersion && t.Subject == g.Key && t.Node == standby && standby != g.Owner {
			return t.Text
		}
	}
	return ""
}

// ComparedWithin reports whether the node of v has compared its versions with those of a group in that time, or need not.
func ComparedWithin(g cluster.GroupView, d time.Duration) bool {
	return !slices.ContainsFunc(g.Proofs, func(p cluster.ProofView) bool { return p.VersionsAgeMS != nil && *p.VersionsAgeMS > d.Milliseconds() })
}

// versionsAge returns the age of this standby's last comparison, or nil if it makes none.
func (t *Tracker) versionsAge(now time.Time, g int) *int64 {
	if p := t.probe(g, OfSoftware); p != nil {
		return new(now.Sub(cmp.Or(p.compared, time.Unix(0, 0))).Milliseconds())
	}
	return nil
}

// repeat makes a costly probe due, because something has changed that it may depend on.
func (t *Tracker) repeat(g int, aspects ...Aspect) {
	for _, aspect := range aspects {
		if p := t.probe(g, aspect); p != nil {
			p.next = time.Time{}
		}
	}
}

var versionField = regexp.MustCompile(`^s([\w./-]{1,20})=([0-9.]{1,10})$`)

func parseNeeds(fields []string) (needs []services.Version) {
	for _, field := range fields {
		if strings.HasPrefix(field, "s") && len(needs) < maxVersions {
			if m := versionField.FindStringSubmatch(field); m != nil {
				needs = append(needs, services.Version{Name: m[1], Number: m[2]})
			}
		}
	}
	return needs
}
