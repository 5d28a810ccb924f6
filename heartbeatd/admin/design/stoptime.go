package design

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/admin/storage"
	"example.org/classicha.git/heartbeatd/catalog"
	"example.org/classicha.git/heartbeatd/config"
)

// This file chooses the stop time of no_quorum, for which a failover without fencing has to wait.

// pauseSeconds is the stop time of a node that only pauses its groups. The first 3 s are for the witness's answer.
const pauseSeconds = 5

// bucketSeconds takes its place with a bucket. The vote needs three requests after one that is on its way, and each may
// take 1.5 s. A node that cannot pause at that moment must have the vote before its watchdog resets it.
const bucketSeconds = 8

func (c Cluster) shortStopTime() int {
	if config.IsBucket(c.Witness) {
		return bucketSeconds
	}
	return pauseSeconds
}

// StopSeconds returns the stop time of a node that runs stop scripts. It leaves them 15 s, and one more pause that
// deadtime tolerates.
func StopSeconds(deadtime time.Duration) int { return 15 + min(seconds(deadtime), 60) }

var noQuorumKey = Directive("no_quorum")

// Pausable returns Cluster.Pausable. It takes the indexes of the groups that can be paused, and the nodes' watchdogs.
func Pausable(conf *config.Config, groups []int, watchdogs ...storage.Watchdog) bool {
	for _, w := range watchdogs {
		limit := duration(twoLinksTimings[2]) + pauseSeconds*time.Second
		if w.Least > limit || w.Running > limit && w.Running > conf.HA.Deadtime+2*time.Second { // The daemon has requested less.
			return false
		}
	}
	for i, g := range conf.Resources.Groups {
		// A node that runs only groups without a mirror stops them.
		if !slices.Contains(groups, i) || !slices.ContainsFunc(g.Resources, func(r config.Resource) bool { return r.Spec().Kind == catalog.Mirror }) {
			return false
		}
	}
	return true
}

// AssumePausable is for the files of another host. It takes a short stop time in them as evidence.
func (c Cluster) AssumePausable() Cluster {
	c.Pausable = seconds(Setting{Value: c.Present[noQuorumKey]}.Time()) == c.shortStopTime()
	return c
}

func (b *builder) noQuorum(stop int) Setting {
	s := Setting{Key: noQuorumKey, Value: fmt.Sprintf("stop %ds", stop),
		Reason: stopsWithoutVote,
		Cost:   "a node that has lost quorum has less time to stop its services before it reboots"}
	switch have := b.Present[s.Key]; {
	case have == "freeze":
		s.Cost = "a failover needs a fence device or the operator"
	case !strings.HasPrefix(have, "stop"):
		s.Cost = "the witness is not used"
	case have == "stop" || seconds(Setting{Value: have}.Time()) > stop:
		s.Cost = "a failover without fencing begins later than necessary"
	}
	return s
}

// shortenStopTime comes after the settings on which a timely pause depends.
func (b *builder) shortenStopTime() {
	has := func(k Key) bool { return k.same(b.effective[k], b.list.Get(k).Value) }
	suspendsLate := func(mirror string) bool {
		return b.effective[Option(mirror, "fencing")] != suspend || !has(Option(mirror, "timeout")) || !has(Option(mirror, "ping-int")) || !has(Option(mirror, "ping-timeout"))
	}
	switch {
	case !b.Pausable, !b.votes, b.effective[Directive("no_quorum_pause")] != "yes":
	case !twoLinksTimings.are(b.effective) && !oneLinkTimings.are(b.effective) && !b.isFast():
	case len(b.Mirrors) == 0, slices.ContainsFunc(b.Mirrors, suspendsLate):
	default:
		b.list[slices.IndexFunc(b.list, func(s Setting) bool { return s.Key == noQuorumKey })] = b.noQuorum(b.shortStopTime())
	}
}

// LongerStopTime returns the change that raises the stop time, if there is one. A new group needs it before it starts.
func (d Difference) LongerStopTime() []Change {
	return slices.DeleteFunc(slices.Clone(d.Changes), func(c Change) bool {
		have := Setting{Value: c.Have}.Time()
		return c.Key != noQuorumKey || have == 0 || have >= c.Time()
	})
}
