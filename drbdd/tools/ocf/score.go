package ocf

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// scores are the four numbers of adjust_master_score. Pacemaker promotes the node with the highest, and none with 0.
type scores struct{ consistent, remote, alone, best int }

func parseScores(text string) (scores, bool) {
	n := numbers(strings.Fields(text))
	if len(n) != 4 || !slices.IsSorted(n) {
		return scores{}, false
	}
	return scores{n[0], n[1], n[2], n[3]}, true
}

// of is the score of a node; not known in a state that passes by itself, which must not move the service.
func (c scores) of(s state) (score int, known bool) {
	switch {
	case s.some(resuming):
		return 0, s.some(peerPrimary)
	case s.all(good) && !s.some(primary) && s.some(peerUnknown):
		return c.alone, true
	case s.all(good):
		return c.best, true
	case s.all(peerGood):
		return c.remote, true
	case s.some(attaching):
		return 0, false
	case s.all(consistent):
		return c.consistent, true
	}
	return 0, true
}

// rate tells Pacemaker how good a Primary this node would be.
func (a *agent) rate(s state) {
	c, ok := parseScores(a.text(scoreList))
	if !ok {
		a.warn(fmt.Errorf("%s=%q is invalid, so %q is used; write four numbers, each at least as large as the one before", scoreList.name, a.text(scoreList), scoreList.deflt))
		c, _ = parseScores(scoreList.deflt)
	}
	if a.yields(s) {
		a.setScore(0)
	} else if score, known := c.of(s); known {
		a.setScore(score)
	}
	if a.is(unfence) && s.some(primary) && s.all(good) && s.all(peerGood) && a.findResource() == nil {
		a.warn(a.adm("unfence-peer"))
	}
}

// yields is remove_master_score_if_peer_primary.
func (a *agent) yields(s state) bool {
	if s.some(primary) || !s.some(peerPrimary) || !s.all(peerGood) {
		return false
	}
	return a.is(yieldScore) || a.text(yieldScore) == "unexpected" && !a.peerPromoted()
}

// setScore writes the attribute that crm_master stands for; that command is deprecated.
func (a *agent) setScore(score int) {
	change := "--delete"
	if score > 0 {
		change = "--update=" + strconv.Itoa(score)
	}
	_, err := a.Run(nil, "crm_attribute", "--lifetime=reboot", "--name=master-"+a.instance(), change)
	a.warn(err)
}

func (a *agent) instance() string { return a.Getenv("OCF_RESOURCE_INSTANCE") }

var promotedOn = regexp.MustCompile(`is running on: (\S+) (?:Master|Promoted)`)

// peerPromoted tells whether Pacemaker knows of a Primary elsewhere. If only the mirror does, the cluster is split.
func (a *agent) peerPromoted() bool {
	out, err := a.Run(nil, "crm_resource", "--locate", "--resource="+a.instance())
	a.warn(err)
	return slices.ContainsFunc(promotedOn.FindAllStringSubmatch(out, -1), func(m []string) bool { return !a.isMe(m[1]) })
}
