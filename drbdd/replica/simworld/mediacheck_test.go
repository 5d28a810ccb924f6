package simworld

import (
	"errors"
	"testing"
	"time"

	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/drbdd/wire"
	"example.org/classicha.git/internal/sim"
)

// These tests script the situations at the limits of two exceptions, which few seeds reach.

// mediaStory returns a pair in sync whose cores have a mutation. Node 0 is Primary, and has written block 0.
func mediaStory(kernelPeer bool, mutation func(*mutant)) *revertStory {
	core := func(cfg replica.Config, seed uint64) Core { return replica.New(cfg, seed) }
	p := NewPair(sim.NewWorld(1), Setup{
		Factory: Mutation{make: mutation}.Wrap(core), Records: 4, QuickHandlers: true,
		Forked: func(Fork) {}, Paired: func() {}, Lost: func(int, int) {},
		Options: func(net *replica.NetOptions, disk *replica.DiskOptions) {
			*net, *disk = replica.DefaultNetOptions(), replica.DefaultDiskOptions()
			disk.RepairErrors = true
		},
	})
	s := &revertStory{p: p, w: p.w}
	s.w.media = &mediaParams{withoutFile: -1}
	s.w.mainline, s.w.olderPeer = kernelPeer, kernelPeer
	p.Calm()
	p.Start(0)
	p.Start(1)
	s.await("the first sync", p.SkipSync)
	s.promote(0)
	s.must("a write", func(done func(bool)) { p.Write(0, 0, done) })
	s.must("a flush", func(done func(bool)) { p.Flush(0, done) })
	return s
}

func wantViolation(t *testing.T, p *Pair, rule string) {
	t.Helper()
	if v := (*Violation)(nil); !errors.As(p.Err(), &v) || v.Rule != rule {
		t.Errorf("the mutation gives %v, want a violation of %s; exceptions: %v", p.Err(), rule, map[string]int(*p.Stats().Exceptions))
	}
}

// A repair that undoes an unacknowledged write must not undo the acknowledged one before it too.
func TestUnseenWriteKeepsAcknowledgedData(t *testing.T) {
	run := func(mutation func(*mutant)) *Pair {
		s := mediaStory(false, mutation)
		p, n := s.p, s.w.nodes[0]
		n.command(replica.ScrubCmd{}, nil)
		s.wait(time.Minute)
		p.Cut(1, true)
		p.io(0, &request{op: replica.Write, sectors: perBlock, fua: true}, func(bool) {})
		s.wait(100 * time.Millisecond)
		p.PowerOff(0)
		s.await("the loss of the peer", func() bool { return !p.State(1).Met })
		s.boot(0)
		s.promote(0)
		p.Cut(1, false)
		s.await("the repair", func() bool { return p.Stats().Repairs > 0 })
		s.await("the resync", p.InSync)
		return p
	}
	if p := run(func(*mutant) {}); p.Err() != nil || (*p.Stats().Exceptions)[string(unseenWrite)] == 0 {
		t.Fatalf("the real core must pass, and need the exception: %v", p.Err())
	}
	wantViolation(t, run(repairWithZeroes), "S1")
}

// repairWithZeroes erases the block that it should repair.
func repairWithZeroes(m *mutant) {
	m.action = func(a replica.Action, out func(replica.Action), _ func(replica.Event)) {
		if d, ok := a.(replica.Disk); ok && d.Repair {
			d.Op, d.Buf = replica.Zero, 0
			a = d
		}
		out(a)
	}
}

// Beside a kernel that is Secondary, a read must succeed if the disks have different bad blocks in its range.
func TestKernelSecondaryExcusesNoFailedRead(t *testing.T) {
	run := func(mutation func(*mutant)) *Pair {
		s := mediaStory(true, mutation)
		for i, n := range s.w.nodes {
			n.vols[0].disk.breakBlock(uint64(i), false)
		}
		s.try(func(done func(bool)) { s.p.io(0, &request{op: replica.Read, sectors: 2 * perBlock}, done) })
		return s.p
	}
	if p := run(func(*mutant) {}); p.Err() != nil || p.Stats().EIOs > 0 {
		t.Fatalf("the real core must serve the read: %v", p.Err())
	}
	wantViolation(t, run(failAfterNegDReply), "S4")
}

// failAfterNegDReply fails requests once the peer could not serve a read.
func failAfterNegDReply(m *mutant) {
	refused := false
	m.event = func(ev replica.Event) replica.Event {
		if p, ok := ev.(replica.Packet); ok && p.Cmd == wire.CmdNegDReply {
			refused = true
		}
		return ev
	}
	m.action = func(a replica.Action, out func(replica.Action), _ func(replica.Event)) {
		if c, ok := a.(replica.Complete); ok && refused {
			c.Err = replica.EIO
			a = c
		}
		out(a)
	}
}
