package ocf

import (
	"errors"
	"slices"
	"strconv"
	"time"
)

// retry is the time between two attempts at a change that was refused.
const retry = time.Second

// adm calls drbdadm for the resource.
func (a *agent) adm(words ...string) error {
	argv := []string{"drbdadm", "--config-file=" + a.text(confFile)}
	if a.stacked {
		argv = append(argv, "--stacked")
	}
	forHandlers := []string{paramPrefix + unfenceArgs.name + "=" + a.text(unfenceArgs)}
	_, err := a.Run(forHandlers, slices.Concat(argv, words, []string{a.resource})...)
	return err
}

// insist calls drbdsetup until it succeeds: udev, or a process that is ending, has a device open for a moment.
func (a *agent) insist(command, object string, done func(state) bool) error {
	for {
		_, refused := a.Run(nil, "drbdsetup", command, object)
		// Its success does not count: it also succeeds when the daemon has just ended.
		if s, err := a.look(); err != nil || done(s) {
			return err
		}
		if !a.pause(retry) {
			return errors.Join(errors.New(a.action+" failed:"), refused)
		}
	}
}

func (a *agent) start() error {
	if err := a.validate(); err != nil {
		return err
	}
	s, err := a.look()
	if err != nil {
		return err
	}
	if s.some(up) {
		err = a.demote()
	} else {
		err = a.attach()
	}
	if err != nil {
		return err
	}
	if !a.is(connectLate) {
		a.adjust()
	}
	if s, err = a.awaitPeer(); err == nil {
		a.rate(s)
	}
	return err
}

func (a *agent) attach() error {
	a.warn(a.adm("check-resize")) // the disk may have grown while it was down
	err := a.adm("adjust", "--skip-net")
	if err != nil && a.pause(retry) {
		err = a.adm("adjust", "--skip-net")
	}
	return err
}

// adjust connects, and never fails an action: a node without its peer can serve. Where drbd.conf has more than two
// hosts, only Pacemaker knows which is the peer.
func (a *agent) adjust() {
	err := a.adm("adjust")
	if peers := a.others("start", "promote", "promoted", "unpromoted", "demote"); err != nil && len(peers) > 0 {
		err = a.adm("--peer="+peers[0], "adjust")
	}
	a.warn(err)
}

// awaitPeer gives the nodes time to compare their data before the first score is told.
func (a *agent) awaitPeer() (state, error) {
	seconds, noNumber := strconv.ParseUint(a.text(peerWait), 10, 31)
	end := time.Now().Add(time.Duration(seconds) * time.Second)
	for {
		s, err := a.running()
		over := noNumber != nil || seconds > 0 && time.Now().After(end)
		if err != nil || over || !s.some(seeking) || !a.pause(glance) {
			return s, err
		}
	}
}

func (a *agent) stop() error {
	defer a.setScore(0)
	s, err := a.look()
	if err == nil && len(s) > 0 {
		err = a.insist("down", a.resource, func(s state) bool { return len(s) == 0 })
	}
	if err == nil && a.checkName() == nil {
		a.outdate()
	}
	return err
}

// outdate is stop_outdates_secondary. A node that is only going to be promoted does not count: it may get this very
// disk, if that lies on shared storage or on another resource.
func (a *agent) outdate() {
	goesOn := func(node string) bool { return !slices.Contains(a.others("stop"), node) }
	if a.is(selfOutdate) && slices.ContainsFunc(a.others("promoted"), goesOn) && a.findResource() == nil {
		a.warn(a.adm("outdate"))
		a.setScore(0)
	}
}

// failSlowly is how long a promotion takes at least that fails: Pacemaker answers it with stop, start and the next.
const failSlowly = 15 * time.Second

func (a *agent) promote() error {
	if err := a.validate(); err != nil {
		return err
	}
	if err := a.becomePrimary(); err != nil {
		time.Sleep(min(failSlowly-time.Since(a.begin), a.left()))
		return err
	}
	if a.is(connectLate) {
		a.adjust()
	}
	return nil
}

// noGoodData is the exit code of a promotion that no waiting helps.
const noGoodData = 17

// becomePrimary goes on trying beside a Primary: Pacemaker may know of its death before the mirror does.
func (a *agent) becomePrimary() error {
	for {
		s, err := a.running()
		if err != nil {
			return err
		}
		err = a.adm("primary")
		var exit interface{ ExitCode() int }
		if err == nil || errors.As(err, &exit) && exit.ExitCode() == noGoodData {
			return err
		}
		if a.is(yieldPromote) && s.some(peerPrimary) {
			// The attempt has asked the peer for a sign of life.
			if s, _ = a.look(); s.some(peerPrimary) && !a.peerPromoted() {
				a.setScore(0)
				return err
			}
		}
		if !a.pause(retry) {
			return err
		}
	}
}

func (a *agent) demote() error {
	s, err := a.running()
	for _, v := range s {
		if err == nil && primary(v) {
			err = a.insist("secondary", strconv.Itoa(v.Minor), func(now state) bool {
				return !now.some(func(w volume) bool { return w.Minor == v.Minor && primary(w) })
			})
		}
	}
	return err
}

func (a *agent) monitor() error {
	s, err := a.look()
	if err != nil {
		return err
	}
	// A probe that takes a score away makes Pacemaker think everything over, and delays the start.
	if a.action == "monitor" && (s.some(up) || !a.probing()) {
		a.rate(s)
	}
	switch {
	case s.some(resuming) && s.some(peerPrimary) && a.meta("promoted_max") != "2":
		return refuse(failedPromoted, "the peer became Primary of %s while drbdd was not running on this node, and applications here are still waiting for the device", a.resource)
	case s.some(primary):
		return verdict{code: promoted}
	case s.some(up):
		return nil
	}
	if err := a.validate(); err != nil {
		return err
	}
	return verdict{code: notRunning}
}

// notify always succeeds: it tells of what happens anyway.
func (a *agent) notify() error {
	s, err := a.look()
	a.warn(err)
	switch {
	case !s.some(up):
	case a.meta("notify_operation") == "start":
		if !a.is(connectLate) && a.findResource() == nil {
			a.adjust() // this node may be StandAlone, or look for a former peer
		}
	case a.meta("notify_type") == "post":
		a.rate(s)
		if s.some(peerUnknown) && !s.some(primary) {
			a.outdate()
		}
	}
	return nil
}

func (a *agent) reload() error {
	if err := a.validate(); err != nil {
		return err
	}
	s, err := a.running()
	if err != nil {
		return err
	}
	if a.is(connectLate) && !s.some(primary) {
		a.warn(a.adm("adjust", "--skip-net"))
	} else {
		a.adjust()
	}
	a.rate(s)
	return nil
}
