package cluster

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// This file puts service addresses back that the system has dropped: a restart of the network,
// ifdown and ifup, a DHCP client. Heartbeat never looks at an address again once its script has
// ended. The daemon tells what is missing (Addresses); the start of those resources is run again
// as a job (Restore), in the one queue of jobs: so never beside another job, and never after the
// group was given up.

// Place is what the daemon sees of the interface that had a missing address.
type Place uint8

const (
	PlaceReady Place = iota // up, with the machine's own address, if it had one
	PlaceBare               // up, but its own address is missing too: the network is being started
	PlaceDown               // down or gone: a start script might bring it up against somebody's will
)

func (p Place) String() string {
	return [...]string{"the interface is up", "the interface has lost its own address too", "the interface is down"}[p]
}

// Addresses tells which service addresses of a running group are on no interface any more. The
// daemon says it when that changes, and again when the network has changed.
type Addresses struct {
	Group   int
	Missing []string // none: all are there again
	Place   Place
	Routes  []string // words of IPsrcaddr and Route resources that have stopped
}

func (Addresses) event() {}

// lostAddresses is what is missing of one group.
type lostAddresses struct {
	missing []string // addresses, or if all of those are there, route resources
	noun    string   // "address" or "the route of"
	place   Place
	since   time.Time
	at      time.Time // put back then; zero: something must change first
	trying  bool
	tries   int       // that did not help, or not for long
	last    time.Time // when the last one ended
	failure string    // of the last one
}

const (
	ownAddressWait = 5 * time.Second // the machine's own address shall be the first on its interface
	restoreAgain   = 2 * time.Second // doubled with each try
	restoreMax     = time.Minute
	restoreBusy    = 500 * time.Millisecond // a job or a hand-over is under way
)

const routeNoun = "the route of"

// what names the missing things in messages.
func (l *lostAddresses) what() string { return l.noun + " " + strings.Join(l.missing, " and ") }

// pause is how long after the last try the next one comes. Who puts an address back that something
// takes away again and again must not fight it.
func (l *lostAddresses) pause() time.Duration {
	if l.tries == 0 {
		return 0
	}
	return min(restoreAgain<<min(l.tries-1, 10), restoreMax)
}

func (n *Node) addressesSeen(ev Addresses) {
	if ev.Group < 0 || ev.Group >= len(n.here) {
		return
	}
	l, key := &n.here[ev.Group].lost, n.cfg.Groups[ev.Group].Key
	if l.trying || !n.mayRestore(ev.Group) {
		return // the daemon looks again when the job has ended; what is being stopped needs none
	}
	was, place := len(l.missing) > 0, l.place
	noun := "address"
	if len(ev.Missing) == 0 && len(ev.Routes) > 0 {
		noun, ev.Missing = routeNoun, ev.Routes
	}
	if len(ev.Missing) == 0 {
		if was {
			n.log(Info, "%s of group %s is present again", l.what(), key)
			n.do(Announce{Groups: []int{ev.Group}})
		}
		l.missing, l.at = nil, time.Time{}
		return
	}
	l.missing, l.noun, l.place = append([]string(nil), ev.Missing...), noun, ev.Place
	if !was {
		l.since = n.now
		if n.now.Sub(l.last) > restoreMax {
			l.tries = 0
		}
		n.log(Warn, "%s of group %s is gone from this node: %s", l.what(), key, l.place)
	} else if ev.Place < place {
		l.tries = 0 // what it waited for has come
	}
	l.plan()
}

// plan sets the time of the next try.
func (l *lostAddresses) plan() {
	l.at = l.last.Add(l.pause())
	switch {
	case l.place == PlaceDown:
		l.at = time.Time{}
	case l.place == PlaceBare && l.at.Before(l.since.Add(ownAddressWait)):
		l.at = l.since.Add(ownAddressWait)
	case l.at.Before(l.since):
		l.at = l.since
	}
}

// mayRestore: the group runs here, and stays.
func (n *Node) mayRestore(g int) bool {
	if n.mutated(restoreWhatLeft) {
		return true
	}
	return n.here[g].state == GroupRunning && n.shutdown.phase == running && !n.handsOff()
}

// settled: nobody else has it, or will have it soon.
func (n *Node) settled(g int) bool {
	w, _ := n.policy.whose(g)
	return w == ours
}

func (n *Node) addressTimers() {
	for g := range n.here {
		l := &n.here[g].lost
		switch {
		case len(l.missing) == 0 || l.trying:
		case !n.mayRestore(g):
			*l = lostAddresses{}
		case !n.due(l.at):
		case !n.jobs.idle() || !n.settled(g) && !n.mutated(restoreWhatLeft):
			l.at = n.now.Add(restoreBusy)
		default:
			l.trying, l.at = true, time.Time{}
			j := n.queueJob(Restore, []int{g}, false, func([]int) { *l = lostAddresses{} })
			j.still = func() bool { return n.mayRestore(g) }
		}
	}
}

// restored: a try has ended.
func (n *Node) restored(ev JobDone, g int) {
	l := &n.here[g].lost
	l.trying, l.last = false, n.now
	l.tries++
	if len(ev.Failed) == 0 {
		n.log(Info, "%s of group %s has been restored", l.what(), n.cfg.Groups[g].Key)
		n.do(Announce{Groups: []int{g}})
		l.missing, l.failure, l.at = nil, "", time.Time{}
		return
	}
	l.plan()
	if l.failure != ev.Reason {
		l.failure = ev.Reason
		n.log(Error, "%s of group %s could not be restored: %s; retrying at increasing intervals", l.what(), n.cfg.Groups[g].Key, ev.Reason)
	}
}

func (n *Node) nextRestore() time.Time {
	var t earliest
	for g := range n.here {
		if l := &n.here[g].lost; len(l.missing) > 0 && !l.trying {
			t.add(l.at)
		}
	}
	return t.at
}

// ails is what is wrong with the groups that run here: the other nodes are told.
func (n *Node) ails() (list []Trouble) {
	list = n.carrierTroubles()
	for g := range n.here {
		l := &n.here[g].lost
		if len(l.missing) == 0 || l.place == PlaceDown && len(n.unreachable(g)) > 0 {
			continue
		}
		text := fmt.Sprintf("%s of group %s is gone from %s: %s", l.what(), n.cfg.Groups[g].Key, n.cfg.Node, l.place)
		if l.failure != "" {
			text += "; it could not be put back: " + l.failure
		}
		list = append(list, Trouble{Kind: "address_lost", Subject: n.cfg.Groups[g].Key, Text: text, Critical: true})
	}
	list = slices.Concat(list, n.cloneTroubles(), n.restoredTroubles(), n.strayTroubles(), n.interruptedTroubles(), n.failedStopTroubles())
	list = append(list, n.serviceTroubles()...)
	list = append(list, n.host.all()...)
	return slices.Concat(list, n.ownMirrorTroubles(), n.obstacleTroubles(), n.failedStartTroubles())
}
