package replica_test

import (
	"bytes"
	"testing"
	"time"

	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/drbdd/wire"
)

// discardDisk describes a backing disk and its options.
type discardDisk struct {
	discards, zeroes, ifAligned bool
	granularity, rsDiscard      uint32
}

var (
	unmappingDisk = discardDisk{discards: true, zeroes: true}
	thinDisk      = discardDisk{discards: true, ifAligned: true, granularity: 64 << 10}
	untrustedDisk = discardDisk{discards: true}
	plainDisk     = discardDisk{ifAligned: true}

	kernelPeer = wire.Dialect{Version: 101, Features: wire.AllFeatures}
	drbddPeer  = wire.Dialect{Version: 101, Features: wire.AllFeatures, Ordered: true}
)

// discardHost is a node with that disk, which has met a peer with those queue limits. actions collects what it does.
func discardHost(t *testing.T, d discardDisk, peer wire.Dialect, limits wire.QueueLimits, actions *[]replica.Action) *host {
	o := replica.DefaultDiskOptions()
	o.DiscardZeroesIfAligned, o.RSDiscard = d.ifAligned, d.rsDiscard
	o.PlanAhead, o.ResyncRate = 0, 1000 // 25 blocks per turn
	at := backing(t, o, inSync)
	at.CanDiscard, at.DiscardZeroes, at.DiscardGranularity = d.discards, d.zeroes, d.granularity
	h := &host{t: t, now: time.Unix(1e9, 0), held: map[replica.Buf]bool{}, r: replica.New(replica.Config{Name: "r0"}, 1)}
	h.command(replica.NewMinor{})
	h.command(at)
	h.command(replica.Connect{Options: replica.DefaultNetOptions()})
	h.step(replica.Up{Dialect: peer})
	h.hear(wire.CmdProtocol, wire.Protocol{Protocol: 3})
	h.hear(wire.CmdSizes, wire.Sizes{DSize: hostSectors, CSize: hostSectors, MaxBioSize: 1 << 20, HasLimits: true, Limits: limits})
	h.watch = func(a replica.Action) { *actions = append(*actions, a) }
	return h
}

func (h *host) connectInSync() {
	h.hear(wire.CmdUUIDs, wire.UUIDs{Current: 0x1234})
	h.hear(wire.CmdState, secondary(wire.WFReportParams))
	h.hear(wire.CmdState, secondary(wire.Connected))
}

// discardOutcome is what became of one discard.
type discardOutcome struct {
	op     replica.Op
	sparse replica.Sparse
	cmd    wire.Command
	exact  bool // DP_ZEROES
	err    replica.Errno
}

func outcomeOf(actions []replica.Action) (o discardOutcome) {
	for _, a := range actions {
		switch a := a.(type) {
		case replica.Disk:
			if a.Op == replica.Discard || a.Op == replica.Zero {
				o.op, o.sparse = a.Op, a.Sparse
			}
		case replica.Send:
			if b, ok := a.Body.(wire.Trim); ok {
				o.cmd, o.exact = a.Cmd, b.Flags&wire.DPZeroes != 0
			}
		case replica.Complete:
			o.err = a.Err
		}
	}
	return o
}

func TestDiscardOnThePrimary(t *testing.T) {
	var (
		discard   = replica.Request{ID: 1, Op: replica.Discard, Size: 1 << 20}
		hole      = replica.Request{ID: 1, Op: replica.Zero, Unmap: true, Hole: true, Size: 1 << 20}
		smallHole = replica.Request{ID: 1, Op: replica.Zero, Unmap: true, Hole: true, Size: 32 << 10}
		zeroes    = replica.Request{ID: 1, Op: replica.Zero, Unmap: true, Size: 1 << 20}
		good      = wire.QueueLimits{Discard: 1, DiscardZeroes: 1}
		bare      = wire.QueueLimits{Discard: 1}
		chunked   = wire.QueueLimits{Discard: 1, IOOpt: 64 << 10}
		refused   = discardOutcome{err: replica.ENOTSUP}
	)
	const zero, trim, zeroCmd = replica.Zero, wire.CmdTrim, wire.CmdZeroes
	for name, c := range map[string]struct {
		disk    discardDisk
		peer    wire.Dialect
		limits  wire.QueueLimits
		request replica.Request
		want    discardOutcome
	}{
		"unmapping disk":                {unmappingDisk, drbddPeer, good, discard, discardOutcome{op: replica.Discard, cmd: trim}},
		"thin disk":                     {thinDisk, drbddPeer, good, discard, discardOutcome{zero, replica.SparseTrusted, trim, false, 0}},
		"hole":                          {thinDisk, drbddPeer, good, hole, discardOutcome{zero, replica.SparseChecked, trim, true, 0}},
		"hole to a thin kernel":         {thinDisk, kernelPeer, chunked, hole, discardOutcome{zero, replica.SparseChecked, trim, false, 0}},
		"small hole to a thin kernel":   {thinDisk, kernelPeer, chunked, smallHole, discardOutcome{zero, replica.SparseChecked, zeroCmd, true, 0}},
		"hole to another kernel":        {unmappingDisk, kernelPeer, bare, hole, discardOutcome{zero, replica.NotSparse, zeroCmd, true, 0}},
		"zeroes are never discarded":    {thinDisk, kernelPeer, chunked, zeroes, discardOutcome{zero, replica.NotSparse, zeroCmd, true, 0}},
		"zeroes are never refused":      {plainDisk, drbddPeer, wire.QueueLimits{}, zeroes, discardOutcome{zero, replica.NotSparse, zeroCmd, true, 0}},
		"disk without discards":         {plainDisk, drbddPeer, good, discard, refused},
		"option off":                    {untrustedDisk, drbddPeer, good, hole, refused},
		"peer without discards":         {thinDisk, kernelPeer, wire.QueueLimits{}, discard, refused},
		"earlier drbdd with thin disks": {thinDisk, drbddPeer, bare, hole, refused},
	} {
		t.Run(name, func(t *testing.T) {
			var actions []replica.Action
			h := discardHost(t, c.disk, c.peer, c.limits, &actions)
			h.connectInSync()
			h.command(replica.PrimaryCmd{})
			h.step(replica.Packet{Sock: wire.MetaSocket, Cmd: wire.CmdPingAck})
			h.step(replica.Packet{Sock: wire.MetaSocket, Cmd: wire.CmdStateChgReply, Body: wire.StateReply{Result: wire.Success}})
			h.step(c.request)
			if got := outcomeOf(actions); got != c.want {
				t.Errorf("got %+v, want %+v", got, c.want)
			}
			if offered := h.r.View().Volumes[0].CanDiscard; c.request != zeroes && offered == (c.want == refused) {
				t.Errorf("the view says that discards are offered: %v", offered)
			}
		})
	}
}

func TestDiscardOnTheSecondary(t *testing.T) {
	for name, c := range map[string]struct {
		disk  discardDisk
		peer  wire.Dialect
		flags wire.DPFlags
		want  replica.Sparse
	}{
		"thin disk":             {thinDisk, kernelPeer, 0, replica.SparseTrusted},
		"hole":                  {thinDisk, drbddPeer, wire.DPZeroes, replica.SparseChecked},
		"peer without P_ZEROES": {thinDisk, dialect, 0, replica.SparseChecked},
		"option off":            {untrustedDisk, kernelPeer, 0, replica.SparseCompared},
		"disk without discards": {plainDisk, kernelPeer, 0, replica.SparseCompared},
	} {
		t.Run(name, func(t *testing.T) {
			var actions []replica.Action
			h := discardHost(t, c.disk, c.peer, wire.QueueLimits{}, &actions)
			h.connectInSync()
			h.state(wire.Connected, wire.UpToDate, wire.UpToDate)
			h.hear(wire.CmdTrim, wire.Trim{Data: wire.Data{BlockID: 1, Seq: 1, Flags: wire.DPDiscard | c.flags}, Size: 1 << 20})
			if got, want := outcomeOf(actions), (discardOutcome{op: replica.Zero, sparse: c.want}); got != want {
				t.Errorf("got %+v, want %+v", got, want)
			}
		})
	}
}

// The rate allows 25 blocks per turn, which is not a multiple of any of these pieces.
func TestThinResyncPieces(t *testing.T) {
	for name, c := range map[string]struct{ granularity, option, want uint32 }{
		"one chunk":              {64 << 10, 64 << 10, 64 << 10},
		"less than a chunk":      {256 << 10, 4096, 256 << 10},
		"rounded up":             {64 << 10, 100000, 128 << 10},
		"chunks above one piece": {4 << 20, 64 << 10, 1 << 20},
	} {
		t.Run(name, func(t *testing.T) {
			var actions []replica.Action
			d := discardDisk{discards: true, ifAligned: true, granularity: c.granularity, rsDiscard: c.option}
			h := discardHost(t, d, kernelPeer, wire.QueueLimits{}, &actions)
			h.hear(wire.CmdUUIDs, wire.UUIDs{Current: 0x1239, Bitmap: 0x1234})
			h.state(wire.WFConnection, wire.UpToDate, wire.DUnknown)
			h.step(replica.Packet{Sock: wire.DataSocket, Cmd: wire.CmdBitmap, Payload: bytes.Repeat([]byte{0xff}, hostSectors/8/8)})
			h.step(replica.Packet{Sock: wire.DataSocket, Cmd: wire.CmdBitmap})
			h.hear(wire.CmdSyncUUID, wire.SyncUUID{UUID: 0x1236})
			h.tick(500 * time.Millisecond)
			next := uint64(0)
			for _, a := range actions {
				s, _ := a.(replica.Send)
				q, ok := s.Body.(wire.BlockReq)
				if !ok {
					continue
				}
				if s.Cmd != wire.CmdRSThinReq || q.Sector != next || q.Size != c.want {
					t.Fatalf("got %s %s, want a thin request for %d bytes at sector %d", s.Cmd, q, c.want, next)
				}
				next += uint64(q.Size / 512)
			}
			h.hear(wire.CmdRSDeallocated, wire.BlockDesc{Size: c.want})
			if got := outcomeOf(actions); got.sparse != replica.SparseChecked {
				t.Errorf("P_RS_DEALLOCATED became %+v, want a checked discard", got)
			}
		})
	}
}
