package cluster

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/monitor"
)

// This file is what nodes of ours tell each other of monitored services, and what people see of them.

const (
	fieldHealth = "hbd_health" // a letter for each group, then a second one for each (secondchance.go)
	fieldFails  = "hbd_fails"  // services that failed there
)

// Letters of fieldHealth.
const (
	healthNone   = '-'
	healthMarked = 'm' // given up there since a service in it failed
	healthWell   = 'w' // runs there, and has been well for so long that nothing of the past counts
)

// health is the letter of a group.
func (n *Node) health(g int) byte {
	monitors, well := n.monitorsOf(g), 0
	for _, i := range monitors {
		if n.services.list[i].Recovered(n.now) {
			well++
		}
	}
	switch {
	case well > 0 && well == len(monitors):
		return healthWell
	case n.here[g].marked:
		return healthMarked
	}
	return healthNone
}

// monitorsOf returns the indices of a group's monitors. A search for each group would make a status message quadratic.
func (n *Node) monitorsOf(g int) []int {
	if n.services.byGroup == nil {
		n.services.byGroup = map[int][]int{}
		for i := range n.services.list {
			group := n.cfg.Monitors[i].Group
			n.services.byGroup[group] = append(n.services.byGroup[group], i)
		}
	}
	return n.services.byGroup[g]
}

// healths is the field; "" without monitors.
func (n *Node) healths() string {
	if len(n.services.list) == 0 {
		return ""
	}
	groups := len(n.cfg.Groups)
	b := make([]byte, 2*groups)
	for g := range groups {
		b[g], b[groups+g] = n.health(g), n.chanceLetter(g)
	}
	return string(b)
}

// CheckView is a monitored resource on a node: those that run here, and those with remembered failures there.
type CheckView struct {
	Resource     string    `json:"resource"` // its word in haresources
	Group        string    `json:"group"`
	Node         string    `json:"node"`
	State        string    `json:"state"` // starting, good, doubt, restarting, leaving, failed, mute; moved: it was given up there; off
	FailCount    int       `json:"fail_count"`
	RestartsLeft int       `json:"restarts_left"`
	Restarts     int       `json:"restarts"` // how many there may be within the time that counts
	IntervalMS   int64     `json:"interval_ms"`
	LastMS       int64     `json:"last_ms"` // how long the last answer took; 0: not known
	Failed       time.Time `json:"failed,omitzero"`
	Reason       string    `json:"reason"` // of the last failure
}

// Failing tells that the resource does not do its work, whatever is tried at the moment.
func (c CheckView) Failing() bool {
	return c.State == "failed" || c.State == "restarting" || c.State == "leaving"
}

// checks is the view of all services, ours first.
func (n *Node) checks() (list []CheckView) {
	for i := range n.services.list {
		if c := n.check(i); c.State != monitor.Off.String() || c.FailCount > 0 {
			list = append(list, c)
		}
	}
	for _, p := range n.others {
		if p.alive() {
			list = append(list, p.picture.fails...)
		}
	}
	return list
}

// restarts: the service is being started again.
func (n *Node) restarts(i int) bool {
	j := n.jobs.running
	return j != nil && j.kind == Restart && j.monitor == i
}

func (n *Node) check(i int) CheckView {
	m := &n.services.list[i]
	name, key := n.serviceName(i)
	c := CheckView{Resource: name, Group: key, Node: n.cfg.Node, State: m.State.String(), RestartsLeft: m.Left(n.now), Restarts: m.Restarts,
		IntervalMS: m.Interval.Milliseconds(), LastMS: m.took.Milliseconds(), Reason: m.Reason}
	c.FailCount, c.Failed = m.Failures(n.now)
	switch {
	case m.State != monitor.Off:
	case n.failsByCarrier(i):
		c.State, c.Reason = monitor.Failed.String(), "its interface is down or has no carrier"
	case n.restarts(i):
		c.State = monitor.Restarting.String()
	case n.here[n.cfg.Monitors[i].Group].marked && c.FailCount > 0:
		c.State = "moved"
	}
	return c
}

// writeFails is the field: GROUP.RESOURCE:STATE:COUNT:LEFT:RESTARTS:TIME:REASON, a | between them.
func (n *Node) writeFails() string {
	var list []string
	for i := range n.services.list {
		c, m := n.check(i), n.cfg.Monitors[i]
		if c.FailCount == 0 || len(list) == maxTroubles {
			continue
		}
		list = append(list, fmt.Sprintf("%d.%d:%s:%d:%d:%d:%s:%s", m.Group, m.Resource, c.State, c.FailCount, c.RestartsLeft, c.Restarts, hex(uint64(c.Failed.Unix())), oneField(c.Reason)))
	}
	return strings.Join(list, "|")
}

func (n *Node) readFails(p *peer, s string) (list []CheckView) {
	for w := range strings.SplitSeq(s, "|") {
		f := strings.SplitN(w, ":", 7)
		if len(f) < 7 || len(list) == maxTroubles {
			continue
		}
		g, r, _ := strings.Cut(f[0], ".")
		group, resource := number(g), number(r)
		at, err := strconv.ParseInt(f[5], 16, 64)
		if err != nil || max(number(f[2]), number(f[3]), number(f[4])) > maxCount || group >= len(n.cfg.Groups) || resource >= len(n.cfg.Groups[group].Resources) {
			continue
		}
		c := CheckView{Resource: n.cfg.Groups[group].Resources[resource], Group: n.cfg.Groups[group].Key, Node: p.name, State: oneField(f[1]),
			FailCount: number(f[2]), RestartsLeft: number(f[3]), Restarts: number(f[4]), Failed: time.Unix(at, 0), Reason: oneField(f[6])}
		for _, m := range n.cfg.Monitors { // the same lines as there, if all is well
			if m.Group == group && m.Resource == resource {
				c.IntervalMS = m.Interval.Milliseconds()
			}
		}
		list = append(list, c)
	}
	return list
}

// maxCount is more failures than anybody has.
const maxCount = 1 << 20

// number reads a small one; what is none is too large for everything.
func number(s string) int {
	v, err := strconv.ParseUint(s, 10, 20)
	if err != nil {
		return maxCount + 1
	}
	return int(v)
}

// The kinds of troubles about monitored services. The subject is the group.
const (
	kindServiceFailed   = "service_failed"
	kindServiceUnknown  = "service_unknown"
	kindServiceDegraded = "service_degraded"
	kindGroupBarred     = "group_barred"
)

// overdueSlack is added to the interval and the timeout of a monitor before its answer is overdue.
const overdueSlack = 5 * time.Second

// serviceTroubles are the problems of the monitored services on this node, the critical ones first. A group has at most
// one of each kind, so that a fault that affects all checks does not crowd out other troubles.
func (n *Node) serviceTroubles() []Trouble {
	var critical, others []Trouble
	seen := map[[2]string]bool{}
	for i := range n.services.list {
		t := n.serviceTrouble(i)
		_, t.Subject = n.serviceName(i)
		key := [2]string{t.Kind, t.Subject}
		if t.Kind == "" || seen[key] {
			continue
		}
		seen[key] = true
		if t.Critical = t.Kind == kindServiceFailed; t.Critical {
			critical = append(critical, t)
		} else {
			others = append(others, t)
		}
	}
	return append(critical, others...)
}

// serviceTrouble returns the kind and text of the problem of monitor i. The kind is empty if there is none.
func (n *Node) serviceTrouble(i int) Trouble {
	m, g, node := &n.services.list[i], n.cfg.Monitors[i].Group, n.cfg.Node
	failures, _ := m.Failures(n.now)
	overdue := n.now.Sub(m.heard) > m.Interval+m.Timeout+overdueSlack
	if quiet := m.State == monitor.Well || m.State == monitor.Off; quiet && !m.ill && failures == 0 && !overdue && m.Warning == "" {
		return Trouble{} // This is the usual case, so it makes no strings.
	}
	name, key := n.serviceName(i)
	name, key = withoutParameters(name), withoutParameters(key)
	trouble := func(kind, format string, args ...any) Trouble {
		return Trouble{Kind: kind, Text: fmt.Sprintf(format, args...)}
	}
	left, runs := n.here[g].marked && failures > 0, n.here[g].state == GroupRunning && !n.handsOff()
	const isUnknown = "the health of %s on %s is unknown: %s"
	service := name // a group's key is its first resource, and the reason needs the room
	if name != key {
		service += " of group " + key
	}
	switch {
	case m.State == monitor.Failed:
		return trouble(kindServiceFailed, "%s of group %s has failed on %s: %s", name, key, node, m.Reason)
	case m.State == monitor.Unable:
		return trouble(kindServiceUnknown, isUnknown+" (fix the check)", service, node, m.Reason)
	case m.ill && runs:
		return trouble(kindServiceFailed, "%s of group %s fails on %s: %s", name, key, node, m.Reason)
	case m.ill && left:
		return trouble(kindServiceFailed, "group %s is leaving %s, since %s failed there: %s", key, node, name, m.Reason)
	case m.State == monitor.Starting && n.failedElsewhere(i):
		return trouble(kindServiceFailed, "%s of group %s has failed on another node, and has not passed a check on %s yet", name, key, node)
	case left && n.here[g].state == GroupStopped:
		return trouble(kindGroupBarred, "group %s has left %s, since %s failed there: %s (hb_cleanup forgets that)", key, node, name, m.Reason)
	case runs && overdue:
		return trouble(kindServiceUnknown, isUnknown, service, node, cmp.Or(m.stall, "its check is overdue"))
	case m.Warning != "":
		return trouble(kindServiceDegraded, "%s works on %s, but its check warns: %s", service, node, m.Warning)
	}
	return Trouble{}
}

// withoutParameters cuts the NAME=VALUE arguments off an OCF resource. They would leave no room for the reason in a trouble.
func withoutParameters(word string) string {
	if parts := strings.SplitN(word, "::", 4); len(parts) == 4 && parts[0] == "OCF" {
		return strings.Join(parts[:3], "::")
	}
	return word
}

// failedElsewhere reports that another node has given up the group of monitor i because that resource failed there,
// and has not seen the group pass its checks since.
func (n *Node) failedElsewhere(i int) bool {
	name, key := n.serviceName(i)
	return slices.ContainsFunc(n.others, func(p *peer) bool {
		return p.alive() && !n.offers(p, n.cfg.Monitors[i].Group) && slices.ContainsFunc(p.picture.fails, func(c CheckView) bool {
			return c.Group == key && c.Resource == name && c.State == "moved"
		})
	})
}
