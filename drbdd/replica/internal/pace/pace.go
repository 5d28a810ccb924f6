// Package pace decides how much the target of a resync or the source of a verify requests, and when (drbd-wire 13.1).
// It is pure.
//
// Three limits apply to every request:
//
//	budget  the blocks that the rate allows in one turn of 100 ms
//	window  the blocks that may be in flight; each answer makes room for the next request
//	share   the time in which the requests may compete with those of an application
//
// The rate is resync-rate with c-plan-ahead 0, and c-max-rate otherwise. If c-min-rate is set, it replaces the share: the
// rate drops to it while an application is busy. A write of an application waits behind all blocks in flight, on both
// disks and in the socket, so window.go keeps their number as small as the rate permits.
package pace

import "time"

// Turn is the interval at which Pacer.Turn must be called.
const Turn = 100 * time.Millisecond

// DefaultFillTarget is DRBD's default for c-fill-target, in sectors. It leaves the smallest window to this package.
const DefaultFillTarget = 100

// DefaultMinRate is DRBD's default for c-min-rate, in KiB/s. It selects the share.
const DefaultMinRate = 250

const (
	// kiBsPerBlock is the rate of one block of 4 KiB per turn, in KiB/s.
	kiBsPerBlock = 40
	// defaultFill is the smallest window unless c-fill-target sets another: 128 KiB, or 1 ms on a link of 1 Gbit/s.
	defaultFill = 32
	// graceTurns is how long a new resync ignores c-min-rate and the share, so that a short one restores redundancy at once.
	graceTurns = 10
	// sharedTurns is how long the window stays small after a request of an application.
	sharedTurns = 20
)

// Options are those of drbd.conf that steer a resync.
type Options struct {
	ResyncRate  uint32 // KiB/s
	PlanAhead   uint32 // c-plan-ahead; 0 selects a fixed rate
	DelayTarget uint32 // c-delay-target, 0.1 s
	FillTarget  uint32 // c-fill-target, sectors; 0 uses DelayTarget
	MaxRate     uint32 // c-max-rate, KiB/s
	MinRate     uint32 // c-min-rate, KiB/s; 0 never slows the resync down
	MaxBuffers  uint32 // max-buffers, pages of 4 KiB
}

// ZeroesAreFree reports whether ranges of zeroes, which do not cross the link, are exempt from the rate. With a fixed rate
// or with c-min-rate, the operator may have chosen the rate to protect the disks.
func (o Options) ZeroesAreFree() bool { return !o.fixed() && o.shares() }

func (o Options) shares() bool { return o.MinRate == DefaultMinRate }

// Pacer paces one resync. All amounts are in blocks of 4 KiB.
type Pacer struct {
	o     Options
	turns int
	brake Brake
	share share

	kiBs   uint32 // the rate of this turn
	budget int64  // negative if a request was larger than what was left

	appSectors uint64 // the applications' counter when it was last seen
	sharedTill int    // an application shares the disks and the link before this turn

	alone, shared window // without an application, and beside one
	meter         meter
}

// New returns the pacer of a resync that begins. appSectors counts the sectors that applications have read and written.
func New(o Options, appSectors uint64) *Pacer {
	p := &Pacer{appSectors: appSectors}
	p.brake.Reset(appSectors)
	p.Set(o)
	return p
}

// Set changes the options. Nothing more is requested before the next turn.
func (p *Pacer) Set(o Options) {
	p.o, p.budget = o, 0
	p.shared = p.bounded(0)
	p.alone = p.bounded(window(o.ResyncRate / kiBsPerBlock))
	if o.fixed() {
		p.alone = o.maxWindow()
	}
}

func (o Options) fixed() bool { return o.PlanAhead == 0 }

// maxWindow leaves half of max-buffers to the application. More would make the peer wait for memory.
func (o Options) maxWindow() window { return window(max(1, o.MaxBuffers/2)) }

// topRate is the rate while no application is busy, in KiB/s.
func (o Options) topRate() uint32 {
	if o.fixed() {
		return o.ResyncRate
	}
	return o.MaxRate
}

// guaranteedRate is the rate up to which a resync may delay the writes of an application, in KiB/s.
func (o Options) guaranteedRate() uint32 {
	if o.MinRate == 0 {
		return min(o.ResyncRate, o.topRate())
	}
	return min(o.MinRate, o.topRate())
}

// bounded raises a window to c-fill-target or c-delay-target, and lowers it to max-buffers.
func (p *Pacer) bounded(w window) window {
	least := window(defaultFill)
	switch o := p.o; {
	case o.fixed() || o.FillTarget == DefaultFillTarget:
	case o.FillTarget == 0:
		least = max(least, window(p.meter.average*float64(o.DelayTarget)))
	default:
		least = window(o.FillTarget+7) / 8
	}
	return min(max(w, least), p.o.maxWindow())
}

// Turn starts the next 100 ms. logWaits tells that writes wait for the activity log.
func (p *Pacer) Turn(appSectors uint64, logWaits bool) {
	p.adaptWindow()
	p.turns++
	p.noteApplication(appSectors)
	p.kiBs = p.o.topRate()
	blocks := max(1, int64(p.kiBs)/kiBsPerBlock)
	p.share.nextTurn()
	if p.brake.Pause(p.o.MinRate, appSectors, logWaits, uint64(p.kiBs)) && p.turns > graceTurns && !p.o.shares() {
		p.kiBs = p.o.MinRate
		blocks = (int64(p.kiBs) + kiBsPerBlock - 1) / kiBsPerBlock
	}
	// One turn's budget is carried over, because on a long link the answers come in bursts that miss some turns.
	p.budget = min(p.budget, blocks) + blocks
}

func (p *Pacer) noteApplication(appSectors uint64) {
	if appSectors != p.appSectors {
		p.appSectors, p.sharedTill = appSectors, p.turns+sharedTurns
		p.share.met = p.o.shares() && p.turns > graceTurns
	}
}

func (p *Pacer) isShared() bool { return p.turns < p.sharedTill }

// adaptWindow draws the conclusions from the turn that has ended.
func (p *Pacer) adaptWindow() {
	behind := p.budget > 0
	switch m := p.meter; {
	case m.arrived == 0:
	case p.isShared():
		starved := m.arrived < int64(p.o.guaranteedRate()/kiBsPerBlock)
		if p.share.usedUp() { // The first request after a pause finds no queue, so only the last one shows it.
			m.latency, starved = m.last, m.last < m.base+shareQueue
		}
		p.shared = p.bounded(p.shared.besideApplication(m, behind, starved))
	case !p.o.fixed():
		p.alone = p.bounded(p.alone.withoutApplication(m, behind))
	}
	p.meter.nextTurn()
}

// Next returns the size of the next request, or 0 if the resync has to wait for an answer or for the next turn.
func (p *Pacer) Next(inFlight, appSectors uint64) uint64 {
	p.noteApplication(appSectors)
	if n := min(p.window().piece(), p.budget); n > 0 && !p.share.usedUp() && p.Fits(inFlight+uint64(n)) {
		return uint64(n)
	}
	return 0
}

// Fits reports whether that many blocks may be in flight.
func (p *Pacer) Fits(inFlight uint64) bool { return window(inFlight) <= p.window() }

func (p *Pacer) window() window {
	if p.isShared() {
		return p.shared
	}
	return p.alone
}

// Requested counts a request against the budget.
func (p *Pacer) Requested(blocks uint64) { p.budget -= int64(blocks) }

// Arrived records a request that has ended.
func (p *Pacer) Arrived(blocks uint64, asked, now time.Time) {
	p.meter.add(int64(blocks), now.Sub(asked))
	p.share.answered(asked, now)
}

// WereZeroes takes the blocks of a request out of the budget again, if zeroes are free.
func (p *Pacer) WereZeroes(blocks uint64) {
	if p.o.ZeroesAreFree() {
		p.budget += int64(blocks)
	}
}

// Rate is the rate that the resync aims for in this turn, in KiB/s.
func (p *Pacer) Rate() uint64 { return uint64(p.kiBs) }
