// Package lostaddr restores the virtual IPs and routes of a running group that the system has dropped, as a restart of
// the network, ifdown or a DHCP client does. Heartbeat never looks at an address again once its script has ended.
//
// The package only requests a restore. That runs in the node's one queue of jobs, so it never runs beside another job
// or after the group was given up.
package lostaddr

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/problem"
)

const (
	ownAddressWait = 5 * time.Second // the machine's own address should be the first one on its interface
	restoreAgain   = 2 * time.Second // doubled with each attempt
	restoreMax     = time.Minute
	busyPoll       = 500 * time.Millisecond // while a job or a switchover is under way
)

// Cluster is what a Keeper can find out.
type Cluster interface {
	Now() time.Time
	// Keeps reports that the group runs here, and that this node is neither stopping nor in maintenance mode.
	Keeps(group int) bool
	// MayRestore reports that no job runs, and that no other node has the group or is about to get it.
	MayRestore(group int) bool
}

// Output is what a Keeper can request.
type Output interface {
	model.Logger
	// Restore starts the missing resources of a group. Either Restored reports the result, or cancelled is called.
	Restore(group int, cancelled func())
	// Announce repeats the announcements of the group's addresses.
	Announce(group int)
}

// Keeper holds what is missing of each group.
type Keeper struct {
	*model.Layout
	cluster Cluster
	out     Output
	losses  []loss // by group
}

type loss struct {
	missing []string // addresses, or route resources if all addresses are there
	noun    string   // what precedes them in a message
	place   model.Place
	since   time.Time
	at      time.Time // of the next attempt; zero: something must change first
	trying  bool
	tries   int       // attempts that did not help, or not for long
	last    time.Time // when the last attempt ended
	failure string    // of the last attempt
}

// New returns a Keeper that misses nothing.
func New(layout *model.Layout, cluster Cluster, out Output) *Keeper {
	return &Keeper{Layout: layout, cluster: cluster, out: out, losses: make([]loss, len(layout.Groups))}
}

func (l *loss) what() string { return l.noun + " " + strings.Join(l.missing, " and ") }

// plan sets the time of the next attempt. The pauses grow, so that the daemon does not fight a program that keeps
// removing the address.
func (l *loss) plan() {
	l.at = l.last
	if l.tries > 0 {
		l.at = l.at.Add(min(restoreAgain<<min(l.tries-1, 10), restoreMax))
	}
	switch l.place {
	case model.PlaceDown:
		l.at = time.Time{}
	case model.PlaceBare:
		l.at = model.Later(l.at, l.since.Add(ownAddressWait))
	default:
		l.at = model.Later(l.at, l.since)
	}
}

// Seen takes the daemon's report of the addresses and routes that group g lacks.
func (k *Keeper) Seen(g int, missing, routes []string, place model.Place) {
	if g < 0 || g >= len(k.losses) {
		return
	}
	l, label, now := &k.losses[g], k.Groups[g].Label(), k.cluster.Now()
	if l.trying || !k.cluster.Keeps(g) {
		return // The daemon looks again when the job has ended, and a group that is being stopped needs no address.
	}
	known, before, noun := len(l.missing) > 0, l.place, "address"
	if len(missing) == 0 {
		noun, missing = "the route of", routes
	}
	if len(missing) == 0 {
		if known {
			k.out.Logf(model.Info, "%s is present again", model.OfGroup(l.what(), label))
			k.out.Announce(g)
		}
		l.missing, l.at = nil, time.Time{}
		return
	}
	l.missing, l.noun, l.place = slices.Clone(missing), noun, place
	if !known {
		l.since = now
		if now.Sub(l.last) > restoreMax {
			l.tries = 0
		}
		k.out.Logf(model.Warn, "%s is gone from this node: %s", model.OfGroup(l.what(), label), l.place)
	} else if place < before {
		l.tries = 0 // The interface has improved, so earlier failures say nothing.
	}
	l.plan()
}

// Timers requests the restores that are due.
func (k *Keeper) Timers() {
	for g := range k.losses {
		switch l := &k.losses[g]; {
		case len(l.missing) == 0 || l.trying:
		case !k.cluster.Keeps(g):
			*l = loss{}
		case !model.Due(k.cluster.Now(), l.at):
		case !k.cluster.MayRestore(g):
			l.at = k.cluster.Now().Add(busyPoll)
		default:
			l.trying, l.at = true, time.Time{}
			k.out.Restore(g, func() { *l = loss{} })
		}
	}
}

// Next returns when Timers has to be called, or the zero time.
func (k *Keeper) Next() (at time.Time) {
	for g := range k.losses {
		if l := &k.losses[g]; len(l.missing) > 0 && !l.trying {
			at = model.Earlier(at, l.at)
		}
	}
	return at
}

// Restored takes the result of an attempt.
func (k *Keeper) Restored(g int, ok bool, reason string) {
	l, label := &k.losses[g], k.Groups[g].Label()
	l.trying, l.last = false, k.cluster.Now()
	l.tries++
	if ok {
		k.out.Logf(model.Info, "%s has been restored", model.OfGroup(l.what(), label))
		k.out.Announce(g)
		l.missing, l.failure, l.at = nil, "", time.Time{}
		return
	}
	l.plan()
	if l.failure != reason {
		l.failure = reason
		k.out.Logf(model.Error, "%s could not be restored: %s; retrying at increasing intervals", model.OfGroup(l.what(), label), reason)
	}
}

// Troubles lists what is missing. It leaves out an interface that is down if noCarrier says that this is reported already.
func (k *Keeper) Troubles(noCarrier func(group int) bool) (list []problem.Trouble) {
	for g := range k.losses {
		l, label := &k.losses[g], k.Groups[g].Label()
		if len(l.missing) == 0 || (l.place == model.PlaceDown && noCarrier(g)) {
			continue
		}
		text := fmt.Sprintf("%s is gone from %s: %s", model.OfGroup(l.what(), label), k.Node(), l.place)
		list = append(list, problem.Trouble{Kind: "address_lost", Subject: k.Groups[g].Key, Text: text, Critical: true}.Quote("; it could not be put back: ", l.failure))
	}
	return list
}
