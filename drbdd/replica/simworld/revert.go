package simworld

import (
	"fmt"
	"io"
	"maps"
	"strings"
	"time"

	"example.org/classicha.git/drbdd/metadata"
	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/drbdd/wire"
	"example.org/classicha.git/internal/sim"
)

// voidAfterRevert are the rules that assume that a disk keeps what it has stored. R3 and R4 replace them once the simulator
// has reverted a disk.
var voidAfterRevert = []string{"D1", "D3", "D4", "D5", "D6", "D7", "D8"}

// RevertMutations are the faults that RunReverts must detect.
var RevertMutations = []Mutation{
	{"the nodes exchange no confirmations", "R3 R4 D2", func(m *mutant) {
		m.event = func(ev replica.Event) replica.Event { return withConfirms(ev, false) }
	}},
	{"a counter is sent before it is on disk", "R2", confirmEarly},
}

// confirmEarly sends a counter that the super block does not have.
func confirmEarly(m *mutant) {
	m.action = func(a replica.Action, out func(replica.Action), _ func(replica.Event)) {
		if s, ok := a.(replica.Send); ok && s.Cmd == wire.CmdConfirm && wire.ConfirmKind(s.Extra[0]) >= wire.ConfirmRequest {
			s.Extra[1+8+7] |= 0x7f // the last byte of the counter
		}
		out(a)
	}
}

func withConfirms(ev replica.Event, on bool) replica.Event {
	if up, ok := ev.(replica.Up); ok {
		up.Dialect.Confirms = on && up.Dialect.Ordered
		return up
	}
	return ev
}

// RunReverts has nodes that confirm the state of their disks. Three of four seeds revert a disk, a state directory or a
// whole machine. The fourth is one of the other simulations, in which no fault may look like a revert.
func RunReverts(seed uint64, f Factory, verbose io.Writer) (Stats, error) {
	confirming := func(cfg replica.Config, dice uint64) Core {
		cfg.RecordFailures = cfg.RecordFailures || seed%4 != 0
		return Confirming(f)(cfg, dice)
	}
	if seed%4 == 0 {
		others := [...]func(uint64, Factory, io.Writer) (Stats, error){RunCrowded, RunStats, RunCrowded, RunTwoPrimaries, RunCrowded, RunMedia, RunEviction}
		return others[seed/4%uint64(len(others))](seed, confirming, verbose)
	}
	in := sim.NewWorld(seed)
	p := NewPair(in, Setup{
		Factory: confirming, Seed: seed, Out: verbose, Protocol: 'C', Rate: 100000, Records: revertRecords, QuickHandlers: true,
		Forked: func(Fork) {}, Paired: func() {}, Lost: func(int, int) {},
	})
	s := &revertStory{p: p, w: p.w}
	s.w.p.net.AfterSB0P, s.w.p.net.AfterSB1P = wire.Policy(in.Intn(5)), wire.Policy(in.Intn(2)*8) // none may decide after a revert
	for _, n := range s.w.nodes {
		n.net = s.w.p.net
	}
	s.run()
	return p.Stats(), p.Err()
}

// checkRevertAlarm checks R2 for a log line of n.
func (n *node) checkRevertAlarm(line replica.Log) {
	whose, _, alarm := strings.Cut(line.Text, " disk was reverted to an earlier state:")
	accused := n
	if whose == "The peer's" {
		accused = n.peer()
	}
	if alarm && accused != n.w.reverted {
		n.w.fail("R2", "%s vol %d: %q, but the disk of %s was not reverted", n, line.Vol, line.Text, accused)
	}
}

const revertRecords = 12

// revertStory is the life of a pair in which one node is set back to a snapshot of either node.
type revertStory struct {
	p       *Pair
	w       *world
	primary int
	newest  [revertRecords]uint32 // the last acknowledged version of each record, 0: none
	setBack time.Duration         // the age of the snapshot when the node lost power
}

// machineSnapshot is what a hypervisor keeps of a node, without its memory.
type machineSnapshot struct {
	at       time.Duration
	blocks   []block
	pages    map[int64][]byte
	failure  failureFile
	degraded bool // it had a generation of its own, and had not been demoted since
}

func (n *node) snapshot() (s machineSnapshot) {
	v := n.vols[0]
	n.w.note("%s: snapshot", n)
	s.at = n.w.Now()
	for _, slot := range v.disk.s {
		s.blocks = append(s.blocks, slot.cur)
	}
	s.pages, s.failure = maps.Clone(v.meta.pages), v.failure
	super, _ := metadata.ParseSuperblock(s.pages[v.meta.layout.Super])
	super.LoadRecordBlock(s.pages[v.meta.layout.RecordBlockOffset()])
	s.degraded = super.UUIDs.Bitmap != 0 && super.Confirmations.Settled&^1 != super.UUIDs.Current&^1
	return s
}

// Snapshot returns a function that reverts the disk of a node, its state directory, or both, to their present content. The
// node must be powered off then. From a revert of the disk on, the caller must check the data itself.
func (p *Pair) Snapshot(i int) (revert func(disk, state bool)) {
	n := p.w.nodes[i]
	s := n.snapshot()
	return func(disk, state bool) {
		if disk {
			n.revertDisk(s)
		}
		if state {
			n.vols[0].failure = s.failure
		}
	}
}

// Confirming returns the cores of f with the confirmations that reveal a reverted disk.
func Confirming(f Factory) Factory {
	return func(cfg replica.Config, dice uint64) Core {
		return &mutant{Core: f(cfg, dice), vols: map[int]*mutantVol{}, event: func(ev replica.Event) replica.Event { return withConfirms(ev, true) }}
	}
}

func (n *node) revertDisk(s machineSnapshot) {
	v := n.vols[0]
	n.w.note("%s: the disk is reverted", n)
	n.w.reverted = n
	for slot := range v.disk.s {
		var b block
		if slot < len(s.blocks) {
			b = s.blocks[slot]
		}
		v.disk.put(slot, b, true)
	}
	v.meta.pages = maps.Clone(s.pages)
	v.meta.reload()
}

func (s *revertStory) run() {
	p, w := s.p, s.w
	p.Start(0)
	p.Start(1)
	s.await("the first sync", p.SkipSync)
	s.promote(w.Intn(2))
	victim := w.nodes[w.Intn(2)]
	original := victim
	if w.Chance(0.3) { // The node is rebuilt from an image of its peer.
		original = victim.peer()
	}
	var snapshot machineSnapshot
	taken := false
	w.After(w.Between(time.Second, 15*time.Second), func() { snapshot, taken = original.snapshot(), true })
	for more := w.Intn(4); len(w.bad) == 0 && (!taken || more > 0); s.episode() {
		if taken {
			more--
		}
	}
	s.write(s.primary, &s.newest)
	if victim.i == s.primary || original != victim || w.Chance(0.5) { // A Primary's last second is not protected.
		s.wait(2 * time.Second)
	}
	if w.Chance(0.3) {
		s.demote(s.primary)
	}
	p.PowerOff(victim.i)
	s.setBack = w.Now() - snapshot.at
	kind := w.Intn(3)
	if original != victim {
		kind = max(kind, 1)
	}
	if kind != 0 {
		victim.revertDisk(snapshot)
	}
	if kind != 1 {
		w.note("%s: the state directory is reverted", victim)
		victim.vols[0].failure = snapshot.failure
	}
	s.comeBack(victim, snapshot)
}

// episode is something that happens to a healthy pair. The pair is in sync afterwards.
func (s *revertStory) episode() {
	p, w := s.p, s.w
	s.write(s.primary, &s.newest)
	standby := w.nodes[1-s.primary]
	switch w.Intn(6) {
	case 0:
		s.demote(s.primary)
		s.promote(standby.i)
	case 1: // a failover
		p.PowerOff(s.primary)
		s.await("the loss of the peer", func() bool { return !p.State(standby.i).Met })
		s.promote(standby.i)
		s.write(s.primary, &s.newest)
		s.boot(1 - s.primary)
	case 2: // a maintenance window
		p.PowerOff(standby.i)
		s.write(s.primary, &s.newest)
		s.demote(s.primary)
		s.wait(w.Between(0, 5*time.Second))
		s.boot(standby.i)
		s.await("the resync", p.InSync)
		s.promote(s.primary)
	case 3: // a failed disk, which leaves a record in the state directory
		standby.vols[0].meta.fail = 1
		s.write(s.primary, &s.newest)
		s.wait(w.Between(time.Second, 3*time.Second))
		standby.vols[0].meta.fail = 0
	default:
		s.wait(w.Between(0, 3*time.Second))
	}
	s.await("the resync", func() bool {
		p.Nurse()
		return p.InSync()
	})
}

// comeBack boots the reverted node, and checks R3 and R4.
func (s *revertStory) comeBack(victim *node, snapshot machineSnapshot) {
	p, w := s.p, s.w
	good := victim.peer()
	s.await("the loss of the peer", func() bool { return !p.State(good.i).Met })
	if !p.State(good.i).Primary && w.Chance(0.5) {
		s.promote(good.i)
	}
	if p.State(good.i).Primary && w.Chance(0.5) {
		s.write(good.i, &s.newest)
	}
	var own [revertRecords]uint32 // what the reverted node writes before it connects
	if w.reverted != nil && w.Chance(0.3) {
		w.cut = true
		s.boot(victim.i)
		if s.try(func(done func(bool)) { p.Promote(victim.i, false, done) }) {
			s.write(victim.i, &own)
			if w.Chance(0.7) {
				s.demote(victim.i)
			}
		}
		w.healNet()
	} else {
		s.boot(victim.i)
	}
	for range w.Intn(4) {
		s.interrupt()
	}
	s.await("a decision", func() bool {
		s.holds(good, &s.newest)
		s.holds(victim, &own)
		if (victim.sawSplit || victim.connects > 20) && !p.State(victim.i).Network && p.State(victim.i).Configured {
			return true
		}
		s.reconnect()
		return p.InSync()
	})
	if !p.InSync() {
		s.resolve(victim)
		if own == ([revertRecords]uint32{}) && !snapshot.degraded {
			w.fail("live", "%s has no writes of its own, but needed the operator", victim)
		}
	}
	for _, n := range w.nodes {
		s.holds(n, &s.newest)
	}
	p.AtRest()
}

// interrupt breaks the exchange off at some step.
func (s *revertStory) interrupt() {
	p, w := s.p, s.w
	w.until(w.Now()+15*time.Second, func() bool { return w.nodes[0].end != nil || w.meeting != nil })
	for end := w.Now() + 15*time.Second; w.nodes[0].end == nil && w.Now() < end && len(w.bad) == 0; {
		w.run(w.Now() + time.Millisecond)
	}
	s.wait(w.Between(0, 30*w.p.diskMax))
	if i := w.Intn(2); w.Chance(0.3) || p.State(i).Primary {
		p.Reset()
	} else {
		p.PowerOff(i)
		s.boot(i)
	}
}

func (s *revertStory) reconnect() {
	for i, n := range s.w.nodes {
		if st := s.p.State(i); st.Configured && !st.Network {
			n.ready = false
			n.connectCmd()
		}
	}
}

// resolve does what the log recommends after a split brain, and checks R4 before that.
func (s *revertStory) resolve(victim *node) {
	p := s.p
	if len(s.w.bad) > 0 {
		return
	}
	s.demote(victim.i)
	if s.w.reverted != nil && !s.w.except(snapshotTooNew, s.setBack < time.Second) && s.try(func(done func(bool)) { p.Promote(victim.i, false, done) }) {
		s.w.fail("R4", "%s was promoted after its peer had found its disk to be reverted", victim)
	}
	victim.discard = true
	s.await("the resync after --discard-my-data", func() bool {
		s.holds(victim.peer(), &s.newest)
		s.reconnect()
		return p.InSync()
	})
}

// holds checks R3: the disk of n has these versions.
func (s *revertStory) holds(n *node, versions *[revertRecords]uint32) {
	for record, want := range versions {
		cells := n.vols[0].disk.read(s.p.block(record)*perBlock, perBlock).cells
		if want != 0 && (len(cells) == 0 || writeOf(cells[0].val) != want) {
			s.w.fail("R3", "%s has lost write %d to record %d", n, want, record)
		}
	}
}

// write writes and flushes some records.
func (s *revertStory) write(i int, versions *[revertRecords]uint32) {
	for range 1 + s.w.Intn(4) {
		record, version := s.w.Intn(revertRecords), s.p.NextWrite()
		s.must("a write", func(done func(bool)) { s.p.Write(i, record, done) })
		s.must("a flush", func(done func(bool)) { s.p.Flush(i, done) })
		versions[record] = version
	}
}

func (s *revertStory) promote(i int) {
	s.must("a promotion", func(done func(bool)) { s.p.Promote(i, false, done) })
	s.primary = i
}

func (s *revertStory) demote(i int) {
	s.must("a demotion", func(done func(bool)) { s.p.Demote(i, done) })
}

func (s *revertStory) boot(i int) {
	s.p.PowerOn(i)
	s.p.Start(i)
	s.await(fmt.Sprint("the start of ", s.w.nodes[i]), func() bool { return s.p.State(i).Configured })
}

func (s *revertStory) wait(d time.Duration) { s.w.run(s.w.Now() + d) }

// try starts an operation, waits for its end, and returns whether it has succeeded.
func (s *revertStory) try(start func(done func(bool))) bool {
	if len(s.w.bad) > 0 {
		return false
	}
	var ended, succeeded bool
	start(func(ok bool) { ended, succeeded = true, ok })
	s.await("an answer", func() bool { return ended })
	return succeeded
}

func (s *revertStory) must(what string, start func(done func(bool))) {
	if !s.try(start) && len(s.w.bad) == 0 {
		s.w.fail("live", "%s has failed: %s", what, s.p.Status())
	}
}

func (s *revertStory) await(what string, f func() bool) {
	if w := s.w; !w.until(w.Now()+5*time.Minute, f) && len(w.bad) == 0 {
		w.fail("live", "%s does not come: %s", what, s.p.Status())
	}
}
