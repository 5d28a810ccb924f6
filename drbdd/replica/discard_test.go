package replica_test

import (
	"testing"

	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/drbdd/wire"
)

// discardDisk describes a backing disk and its options.
type discardDisk struct {
	discards, zeroes, ifAligned bool
	granularity, rsDiscard      uint32
	unreliableZeroes            bool
}

var (
	unmappingDisk = discardDisk{discards: true, zeroes: true}
	thinDisk      = discardDisk{discards: true, ifAligned: true, granularity: 64 << 10}
	untrustedDisk = discardDisk{discards: true}
	plainDisk     = discardDisk{ifAligned: true}

	kernelPeer = wire.Dialect{Version: 101, Features: wire.AllFeatures}
	drbddPeer  = wire.Dialect{Version: 101, Features: wire.AllFeatures, Ordered: true}
)

// startWithDisk starts a node with that disk, and the handshake with a peer that has those queue limits.
func startWithDisk(t *testing.T, d discardDisk, peer wire.Dialect, limits wire.QueueLimits) *script {
	t.Helper()
	s := newScript(t)
	s.replaceHost(replica.Config{Name: "r0"})
	attach := s.attach(&args{script: s, words: []string{"resync-rate=1000"}}, nil) // This is 25 blocks per turn.
	attach.Options.DiscardZeroesIfAligned, attach.Options.RSDiscard = d.ifAligned, d.rsDiscard
	attach.CanDiscard, attach.DiscardZeroes, attach.DiscardGranularity = d.discards, d.zeroes, d.granularity
	attach.UnreliableZeroes = d.unreliableZeroes
	s.peer.dialect, s.peer.limits = peer, limits
	s.run("new-minor")
	s.postCommand("attach", attach)
	s.settle()
	s.run("connect csums-alg=none; handshake; forget")
	return s
}

// discardOutcome is what became of one discard.
type discardOutcome struct {
	op     replica.Op
	sparse replica.Sparse
	cmd    wire.Command
	exact  bool // DP_ZEROES
	err    replica.Errno
}

func outcomeOf(history []record) (o discardOutcome) {
	for _, r := range history {
		switch a := r.action.(type) {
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
		discard   = replica.Request{Op: replica.Discard, Size: 1 << 20}
		hole      = replica.Request{Op: replica.Zero, Unmap: true, Hole: true, Size: 1 << 20}
		smallHole = replica.Request{Op: replica.Zero, Unmap: true, Hole: true, Size: 32 << 10}
		zeroes    = replica.Request{Op: replica.Zero, Unmap: true, Size: 1 << 20}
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
			s := startWithDisk(t, c.disk, c.peer, c.limits)
			s.run(`recv P_UUIDS; recv P_STATE WFReportParams Secondary UpToDate
				recv P_STATE Connected Secondary/Secondary UpToDate/UpToDate; promote`)
			s.postRequest("request", c.request)
			s.settle()
			if got := outcomeOf(s.history); got != c.want {
				t.Errorf("got %+v, want %+v", got, c.want)
			}
			if offered := s.volume().CanDiscard; c.request != zeroes && offered == (c.want == refused) {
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
		"peer without P_ZEROES": {thinDisk, kernelDialect, 0, replica.SparseChecked},
		"option off":            {untrustedDisk, kernelPeer, 0, replica.SparseCompared},
		"disk without discards": {plainDisk, kernelPeer, 0, replica.SparseCompared},
	} {
		t.Run(name, func(t *testing.T) {
			s := startWithDisk(t, c.disk, c.peer, wire.QueueLimits{})
			s.run(`recv P_UUIDS; recv P_STATE WFReportParams Secondary UpToDate
				recv P_STATE Connected Primary/Secondary UpToDate/UpToDate`)
			s.step(packet(wire.CmdTrim, wire.Trim{Data: wire.Data{BlockID: 1, Seq: 1, Flags: wire.DPDiscard | c.flags}, Size: 1 << 20}))
			if got, want := outcomeOf(s.history), (discardOutcome{op: replica.Zero, sparse: c.want}); got != want {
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
			d := discardDisk{discards: true, ifAligned: true, granularity: c.granularity, rsDiscard: c.option}
			s := startWithDisk(t, d, kernelPeer, wire.QueueLimits{})
			s.run(`recv P_UUIDS current=0x1239 bitmap=0x1234; recv P_STATE WFConnection Primary UpToDate
				recv P_BITMAP marked=0-4095; recv P_SYNC_UUID 0x1236; wait 500ms; expect some send P_RS_THIN_REQ`)
			next := uint64(0)
			for _, r := range s.history {
				sent, _ := r.action.(replica.Send)
				q, ok := sent.Body.(wire.BlockReq)
				if !ok {
					continue
				}
				if sent.Cmd != wire.CmdRSThinReq || q.Sector != next || q.Size != c.want {
					t.Fatalf("got %s %s, want a thin request for %d bytes at sector %d", sent.Cmd, q, c.want, next)
				}
				next += uint64(q.Size / 512)
			}
			s.step(packet(wire.CmdRSDeallocated, wire.BlockDesc{Size: c.want}))
			if got := outcomeOf(s.history); got.sparse != replica.SparseChecked {
				t.Errorf("P_RS_DEALLOCATED became %+v, want a checked discard", got)
			}
		})
	}
}
