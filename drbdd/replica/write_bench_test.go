package replica

import (
	"testing"
	"time"

	"example.org/classicha.git/drbdd/metadata"
	"example.org/classicha.git/drbdd/replica/state"
	"example.org/classicha.git/drbdd/wire"
)

// connectedVolume returns a volume that is connected and in sync, with protocol C and without timeouts.
func connectedVolume(tb testing.TB, role, peer wire.Role) *volume {
	tb.Helper()
	return connectedVolumeOf(tb, role, peer, 32768)
}

// connectedVolumeOf is connectedVolume with a size.
func connectedVolumeOf(tb testing.TB, role, peer wire.Role, sectors uint64) *volume {
	tb.Helper()
	bm, err := metadata.NewBitmap(metadata.Bits(sectors))
	if err != nil {
		tb.Fatal(err)
	}
	r := New(Config{Name: "r0"}, 1)
	now := time.Unix(1e9, 0)
	run := func(ev Event) { completeMeta(r, r.Step(now, ev)) }
	run(Command{Do: NewMinor{}})
	run(Command{Do: Attach{
		Options: DefaultDiskOptions(), Bitmap: bm, Backing: sectors, Usable: sectors, Layout: metadata.Layout{AL: testLogAt, BM: testBitmapAt},
		Super: metadata.Superblock{
			UUIDs: metadata.UUIDs{Current: 0x1234}, Flags: metadata.Consistent | metadata.WasUpToDate,
			LaSizeSect: sectors, ALStripes: 1, ALStripeSize4k: 8,
		},
	}})
	options := DefaultNetOptions()
	options.KoCount = 0
	run(Command{Do: Connect{Options: options}})
	run(Up{Dialect: wire.Dialect{Version: 101, Ordered: true}})
	fromPeer := func(cmd wire.Command, body wire.Body) { run(Packet{Sock: wire.DataSocket, Cmd: cmd, Body: body}) }
	fromPeer(wire.CmdProtocol, r.ownProtocol(0))
	fromPeer(wire.CmdUUIDs, wire.UUIDs{Current: 0x1234})
	fromPeer(wire.CmdState, wire.StateInfo{State: state.State{Role: peer, Conn: wire.WFReportParams, Disk: wire.UpToDate}.Word()})
	if role == wire.Primary {
		run(Command{Do: PrimaryCmd{}})
		run(Packet{Sock: wire.MetaSocket, Cmd: wire.CmdPingAck})
		run(Packet{Sock: wire.MetaSocket, Cmd: wire.CmdStateChgReply, Body: wire.StateReply{Result: wire.Success}})
	}
	v := r.vols[0]
	if v.st.Role != role || !v.st.PeerServes() {
		tb.Fatalf("the state is %s, want %s with an UpToDate peer", v.st, role)
	}
	return v
}

// completeMeta completes the metadata writes and flushes among the actions, and those that follow from them.
// It returns all other actions.
func completeMeta(r *Resource, actions []Action) (others []Action) {
	for todo := append([]Action(nil), actions...); len(todo) > 0; todo = todo[1:] {
		if m, ok := todo[0].(Meta); ok {
			todo = append(todo, r.Step(r.sched.Now(), MetaDone{ID: m.ID, OK: true})...)
		} else if d, ok := todo[0].(Disk); ok && d.Op == Flush {
			todo = append(todo, r.Step(r.sched.Now(), DiskDone{ID: d.ID, OK: true})...)
		} else {
			others = append(others, todo[0])
		}
	}
	return others
}

// primaryWriter returns a function that takes a write of the application from its request to its completion.
func primaryWriter(tb testing.TB) func() {
	tb.Helper()
	r := connectedVolume(tb, wire.Primary, wire.Secondary).r
	r.checker = nil // as in drbdd
	write := Request{ID: 1, Op: Write, Size: 4096, Buf: bigBuf}
	actions := completeMeta(r, r.Step(r.sched.Now(), write))
	return func() {
		var disk DiskDone
		var ack wire.BlockAck
		var barrier *wire.Barrier
		for _, a := range actions {
			switch a := a.(type) {
			case Disk:
				disk = DiskDone{ID: a.ID, OK: true}
			case Send:
				if data, ok := a.Body.(wire.Data); ok {
					ack.BlockID = data.BlockID
				} else {
					barrier = new(a.Body.(wire.Barrier))
				}
			}
		}
		if barrier != nil {
			r.Step(r.sched.Now(), Packet{Sock: wire.MetaSocket, Cmd: wire.CmdBarrierAck, Body: wire.BarrierAck{Number: barrier.Number, SetSize: r.net.MaxEpochSize}})
		}
		r.Step(r.sched.Now(), disk)
		if len(r.Step(r.sched.Now(), Packet{Sock: wire.MetaSocket, Cmd: wire.CmdWriteAck, Body: ack})) == 0 {
			tb.Fatal("the write is not completed")
		}
		actions = r.Step(r.sched.Now(), write)
	}
}

// secondaryWriter returns a function that takes a write of the peer from its packet to its acknowledgement.
func secondaryWriter(tb testing.TB) func() {
	tb.Helper()
	r := connectedVolume(tb, wire.Secondary, wire.Primary).r
	r.checker = nil // as in drbdd
	write := Packet{Sock: wire.DataSocket, Cmd: wire.CmdData, Body: wire.Data{BlockID: 1, Flags: wire.DPSendWriteAck}, Buf: bigBuf, Size: 4096}
	return func() {
		disk := r.Step(r.sched.Now(), write)[0].(Disk)
		if actions := r.Step(r.sched.Now(), DiskDone{ID: disk.ID, OK: true}); len(actions) != 2 {
			tb.Fatalf("the end of the write caused %v, want Free and an acknowledgement", actions)
		}
	}
}

// bigBuf is a buffer number as in a daemon that has run for a while. Go puts numbers below 256 into an interface for free.
const bigBuf = 1000

func BenchmarkPrimaryWrite(b *testing.B)   { repeat(b, primaryWriter(b)) }
func BenchmarkSecondaryWrite(b *testing.B) { repeat(b, secondaryWriter(b)) }

func repeat(b *testing.B, write func()) {
	b.Helper()
	b.ReportAllocs()
	for b.Loop() {
		write()
	}
}

// A write allocates its own record, one value for each action, and one for the body of each packet. On the Primary
// that includes the acknowledgement, which this test makes in the place of the shell.
func TestAllocationsOfAWrite(t *testing.T) {
	if got := testing.AllocsPerRun(1000, primaryWriter(t)); got > 6 {
		t.Errorf("a write allocates %.0f times on the Primary, want at most 6", got)
	}
	if got := testing.AllocsPerRun(1000, secondaryWriter(t)); got > 5 {
		t.Errorf("a write allocates %.0f times on the Secondary, want at most 5", got)
	}
}
