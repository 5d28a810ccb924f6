package proof

import (
	"fmt"
	"regexp"
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
)

// This file compares the accounts that own a group's data. A file system stores only their IDs, so a service can start on a
// standby that lacks one, and still fail for the clients whose files it owns.

const (
	excludeOwners = "owners"
	ownersEvery   = 30 * time.Second
)

// Owners is the Result for the file systems of a group on the active node. Summary is that of package accounts, and is empty
// if root owns everything.
type Owners struct {
	Summary string
	Error   string
}

// judge keeps the last summary after an error, which the test of the storage reports.
func (o Owners) judge(_ *Tracker, p *Probe) finding {
	if o.Error == "" {
		p.owners = o.Summary
	}
	return finding{}
}

func (Owners) pause(time.Time, *Probe) time.Duration { return ownersEvery }

// Accounts is the Result of looking up Target.Owners on a standby.
type Accounts struct {
	Difference string // This continues a sentence about the standby.
	OnlyHere   string // The active node lacks this user.
	Error      string
}

func (a Accounts) judge(t *Tracker, p *Probe) finding {
	label := t.groups[p.Group].Label()
	switch {
	case a.Error != "":
		return finding{kind: KindMissing, grace: startTime, text: fmt.Sprintf("the owners of the data of group %s cannot be looked up on %s: %s", label, t.node, a.Error)}
	case a.Difference != "":
		return finding{kind: KindOwnerMissing, text: fmt.Sprintf("the data of group %s would lose its owner in a failover: %s %s", label, t.node, a.Difference)}
	case a.OnlyHere != "":
		return finding{kind: KindOwnerUnknown, grace: startTime, text: fmt.Sprintf("data of group %s has no owner on %s: the user %s exists only on %s", label, p.owner, a.OnlyHere, t.node)}
	}
	return finding{}
}

func (Accounts) pause(_ time.Time, p *Probe) time.Duration {
	if p.finding.kind != "" {
		return afterProblem
	}
	return ownersEvery
}

func (t *Tracker) ownerTargets(now time.Time, v *cluster.View, g int) []Target {
	owner := v.Groups[g].Owner
	switch summary := t.entryOf(now, owner, g).owners; {
	case !t.Current() || !t.Groups[g].Mirrored || !t.Groups[g].UsesAccounts || slices.Contains(t.Exclude, excludeOwners):
	case owner == v.Node:
		return []Target{{Group: g, Aspect: OfOwners}}
	case summary != "":
		return []Target{{Group: g, Aspect: OfAccounts, Owners: summary}}
	}
	return nil
}

var ownersField = regexp.MustCompile(`^u[0-9a-f./-]{1,600}$`)

func parseOwners(fields []string) string {
	if i := slices.IndexFunc(fields, ownersField.MatchString); i >= 0 {
		return fields[i][1:]
	}
	return ""
}
