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
			todo = append(todo, r.Step(r.now, MetaDone{ID: m.ID, OK: true})...)
		} else if d, ok := todo[0].(Disk); ok && d.Op == Flush {
			todo = append(todo, r.Step(r.now, DiskDone{ID: d.ID, OK: true})...)
		} else {
			others = append(others, todo[0])
		}
	}
	return others
}

// BenchmarkPrimaryWrite measures a write of the application from its request to its completion.
func BenchmarkPrimaryWrite(b *testing.B) {
	r := connectedVolume(b, wire.Primary, wire.Secondary).r
	r.checker = nil // as in drbdd
	write := Request{ID: 1, Op: Write, Size: 4096, Buf: 1}
	actions, completed := completeMeta(r, r.Step(r.now, write)), 0
	b.ReportAllocs()
	for b.Loop() {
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
			r.Step(r.now, Packet{Sock: wire.MetaSocket, Cmd: wire.CmdBarrierAck, Body: wire.BarrierAck{Number: barrier.Number, SetSize: r.net.MaxEpochSize}})
		}
		r.Step(r.now, disk)
		completed += len(r.Step(r.now, Packet{Sock: wire.MetaSocket, Cmd: wire.CmdWriteAck, Body: ack}))
		actions = r.Step(r.now, write)
	}
	if completed < b.N {
		b.Fatalf("%d of %d writes were completed", completed, b.N)
	}
}

// BenchmarkSecondaryWrite measures a write of the peer from its packet to its acknowledgement.
func BenchmarkSecondaryWrite(b *testing.B) {
	r := connectedVolume(b, wire.Secondary, wire.Primary).r
	r.checker = nil // as in drbdd
	write := Packet{Sock: wire.DataSocket, Cmd: wire.CmdData, Body: wire.Data{BlockID: 1, Flags: wire.DPSendWriteAck}, Buf: 1, Size: 4096}
	b.ReportAllocs()
	for b.Loop() {
		disk := r.Step(r.now, write)[0].(Disk)
		if actions := r.Step(r.now, DiskDone{ID: disk.ID, OK: true}); len(actions) != 2 {
			b.Fatalf("the end of the write caused %v, want Free and an acknowledgement", actions)
		}
	}
}
