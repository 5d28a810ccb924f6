package replica_test

import (
	"testing"

	"example.org/classicha.git/drbdd/metadata"
	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/drbdd/wire"
)

// grownTo is the command to take over a disk that has grown; its metadata is on another one.
func grownTo(t *testing.T, sectors uint64) replica.Resize {
	l, err := metadata.NewLayout(metadata.FlexExternal, 1<<20, metadata.DefaultRing)
	if err != nil {
		t.Fatal(err)
	}
	return replica.Resize{Backing: sectors, Usable: sectors, Layout: l}
}

// Both disks have grown. The peer answers a resize without the flags that it was sent, as
// some versions do: it is known here whether the new storage is equal.
func TestResizeAnswered(t *testing.T) {
	for _, clean := range []bool{false, true} {
		h := newHost(t, true)
		h.meet(0x1234)
		h.state(wire.WFConnection, wire.UpToDate, wire.DUnknown)
		h.state(wire.Connected, wire.UpToDate, wire.UpToDate)
		d := grownTo(t, 2*hostSectors)
		d.AssumeClean = clean
		if code := h.result(d); code != wire.Success {
			t.Fatalf("resize: %d", code)
		}
		h.hear(wire.CmdSizes, wire.Sizes{DSize: 2 * hostSectors, CSize: 2 * hostSectors, MaxBioSize: 1 << 20})
		v := h.r.View().Volumes[0]
		if v.Size != 2*hostSectors {
			t.Fatalf("%d sectors", v.Size)
		}
		want, marked := wire.WFSyncUUID, uint64(hostSectors/8)
		if clean {
			want, marked = wire.Connected, 0
		}
		if v.Conn != want || v.OOS != marked {
			t.Errorf("assume-clean %v: %s with %d blocks out of sync, want %s with %d", clean, v.Conn, v.OOS, want, marked)
		}
	}
}

// A node that follows its peer's resize answers with the flags that it was sent: a kernel's DRBD
// goes by them.
func TestResizeFollowed(t *testing.T) {
	h := newHost(t, true)
	h.meet(0x1234)
	h.state(wire.WFConnection, wire.UpToDate, wire.DUnknown)
	h.state(wire.Connected, wire.UpToDate, wire.UpToDate)
	var said []wire.Sizes
	h.watch = func(a replica.Action) {
		if s, ok := a.(replica.Send); ok && s.Cmd == wire.CmdSizes {
			said = append(said, s.Body.(wire.Sizes))
		}
	}
	l := grownTo(t, 0).Layout
	h.step(replica.Capacity{Backing: 2 * hostSectors, Usable: 2 * hostSectors, Layout: l})
	h.hear(wire.CmdSizes, wire.Sizes{DSize: 2 * hostSectors, MaxBioSize: 1 << 20, Flags: wire.DDSNoResync})
	if len(said) != 1 || said[0].CSize != 2*hostSectors || said[0].Flags != wire.DDSNoResync {
		t.Errorf("answered with %+v", said)
	}
	if v := h.r.View().Volumes[0]; v.Conn != wire.Connected || v.OOS != 0 {
		t.Errorf("%s with %d blocks out of sync", v.Conn, v.OOS)
	}
}

// Both disks have grown while the nodes were apart, and both are Secondary: what the device gains is
// equal nowhere yet, though the identifiers are.
func TestGrownApart(t *testing.T) {
	for _, resolve := range []bool{true, false} {
		h := newHostOn(t, replica.DefaultDiskOptions(), 0, func(s *metadata.Superblock, bm *metadata.Bitmap) {
			inSync(s, bm)
			s.LaSizeSect = hostSectors / 2
		})
		if v := h.r.View().Volumes[0]; v.Size != hostSectors/2 {
			t.Fatalf("alone it has %d sectors", v.Size)
		}
		h.step(replica.Up{Dialect: dialect, Resolve: resolve})
		h.hear(wire.CmdProtocol, wire.Protocol{Protocol: 3})
		h.hear(wire.CmdSizes, wire.Sizes{DSize: hostSectors, CSize: hostSectors / 2, MaxBioSize: 1 << 20})
		h.hear(wire.CmdUUIDs, wire.UUIDs{Current: 0x1234})
		peer := wire.State(0).WithRole(wire.Secondary).WithDisk(wire.UpToDate)
		h.hear(wire.CmdState, wire.StateInfo{State: peer.WithConn(wire.WFReportParams).WithPdsk(wire.DUnknown)})
		want := wire.Connected // the other one begins
		if resolve {
			want = wire.WFBitMapS
		}
		if v := h.r.View().Volumes[0]; v.Size != hostSectors || v.OOS != hostSectors/16 || v.Conn != want {
			t.Errorf("breaks ties %v: %d sectors, %d blocks out of sync, %s; want %s", resolve, v.Size, v.OOS, v.Conn, want)
		}
	}
}

// The Primary has lost its disk, whose size is still known here: it is told which size the device has,
// not what the disk could take, behind which its writes would be refused.
func TestResizeBesideDisklessPrimary(t *testing.T) {
	h := newHost(t, true)
	h.meet(0x1234)
	h.state(wire.WFConnection, wire.UpToDate, wire.DUnknown)
	h.state(wire.Connected, wire.UpToDate, wire.UpToDate)
	h.state(wire.Connected, wire.Failed, wire.UpToDate)
	h.state(wire.Connected, wire.Diskless, wire.UpToDate)
	var said []wire.Sizes
	h.watch = func(a replica.Action) {
		if s, ok := a.(replica.Send); ok && s.Cmd == wire.CmdSizes {
			said = append(said, s.Body.(wire.Sizes))
		}
	}
	h.command(grownTo(t, 2*hostSectors))
	if v := h.r.View().Volumes[0]; v.Size != hostSectors || v.Pdsk != wire.Diskless {
		t.Fatalf("%d sectors, the peer is %s", v.Size, v.Pdsk)
	}
	if len(said) != 1 || said[0].CSize != hostSectors {
		t.Errorf("the peer is told %+v", said)
	}
}

// The peer loses its disk while the handler runs that comes before the resync of new storage: there is
// nothing to sync to.
func TestGrownWhileThePeerLosesItsDisk(t *testing.T) {
	for _, lost := range []bool{false, true} {
		h := newHost(t, true)
		h.primaryBy('C', dialect)
		h.step(replica.Capacity{Backing: 2 * hostSectors, Usable: 2 * hostSectors, Layout: grownTo(t, 0).Layout})
		var handler uint64
		grown := wire.Sizes{DSize: 2 * hostSectors, CSize: 2 * hostSectors, MaxBioSize: 1 << 20}
		h.run(func(a replica.Action) bool {
			x, ok := a.(replica.RunHandler)
			if ok && x.Name == "before-resync-source" {
				handler = x.ID
				return true
			}
			return false
		}, replica.Packet{Sock: wire.DataSocket, Cmd: wire.CmdSizes, Body: grown})
		if v := h.r.View().Volumes[0]; handler == 0 || v.Size != 2*hostSectors {
			t.Fatalf("handler %d, %d sectors", handler, v.Size)
		}
		want, pdsk := wire.SyncSource, wire.Inconsistent
		if lost {
			s := wire.State(0).WithRole(wire.Secondary).WithPeer(wire.Primary).WithPdsk(wire.UpToDate).WithConn(wire.Connected)
			h.hear(wire.CmdState, wire.StateInfo{State: s.WithDisk(wire.Failed)})
			h.hear(wire.CmdState, wire.StateInfo{State: s.WithDisk(wire.Diskless)})
			want, pdsk = wire.Connected, wire.Diskless
		}
		h.step(replica.HandlerDone{ID: handler})
		if v := h.r.View().Volumes[0]; v.Conn != want || v.Pdsk != pdsk {
			t.Errorf("the peer's disk is lost: %v; %s, the peer %s, want %s, %s", lost, v.Conn, v.Pdsk, want, pdsk)
		}
	}
}

// Whatever writes the super block while the device grows, it does not know of new storage before the
// marks of that are on disk: after a power cut nobody would sync it. And applications do not write to it
// before it is on record, or it would be out of their reach then.
func TestNewStorageIsMarkedFirst(t *testing.T) {
	h := newHost(t, true)
	l := grownTo(t, 0).Layout
	bits := make([]byte, l.BMSize)
	var writes []metadata.Superblock
	var waits []replica.Event
	hold := true
	mine := func(a replica.Action) bool {
		m, ok := a.(replica.Meta)
		if !ok {
			return false
		}
		for _, w := range m.Writes {
			if w.Off != l.Super {
				copy(bits[w.Off-l.BM:], w.Data)
				continue
			}
			sb, err := metadata.ParseSuperblock(w.Data)
			if err != nil {
				t.Fatal(err)
			}
			writes = append(writes, sb)
			for b := uint64(hostSectors) / 8; b < sb.LaSizeSect/8; b++ {
				if bits[b/8]>>(b%8)&1 == 0 {
					t.Fatalf("write %d: a device of %d sectors, but block %d is not marked", len(writes), sb.LaSizeSect, b)
				}
			}
		}
		if hold {
			waits = append(waits, replica.MetaDone{ID: m.ID, OK: true})
		}
		return hold
	}
	d := grownTo(t, 2*hostSectors)
	d.AssumePeer = true
	for i, do := range []replica.Verb{replica.Outdate{}, replica.PrimaryCmd{Force: true}, d, d} { // it is asked for twice
		h.run(mine, replica.Command{ID: 100 + uint64(i), Do: do})
	}
	if v := h.r.View().Volumes[0]; v.Size != hostSectors || len(waits) != 1 {
		t.Fatalf("applications see %d sectors, %d writes are under way", v.Size, len(waits))
	}
	hold = false
	h.run(mine, waits...)
	if n := len(writes); n < 3 || writes[n-1].LaSizeSect != 2*hostSectors {
		t.Errorf("%d writes of the super block, the last: %+v", n, writes[n-1])
	}
	if v := h.r.View().Volumes[0]; v.Size != 2*hostSectors {
		t.Errorf("applications see %d sectors", v.Size)
	}
}

// The Primary's disk had an error, and the peer has the only good data: as the source of new storage the
// Primary would overwrite it. Nothing grows before the disks are in sync, whoever wants it.
func TestNoGrowthBesideABadDisk(t *testing.T) {
	h := newHost(t, true)
	h.meet(0x1234)
	h.state(wire.WFConnection, wire.UpToDate, wire.DUnknown)
	h.state(wire.Connected, wire.UpToDate, wire.UpToDate)
	h.state(wire.Connected, wire.Inconsistent, wire.UpToDate)
	var said []wire.Sizes
	h.watch = func(a replica.Action) {
		if s, ok := a.(replica.Send); ok && s.Cmd == wire.CmdSizes {
			said = append(said, s.Body.(wire.Sizes))
		}
	}
	h.step(replica.Capacity{Backing: 2 * hostSectors, Usable: 2 * hostSectors, Layout: grownTo(t, 0).Layout})
	h.hear(wire.CmdSizes, wire.Sizes{DSize: 2 * hostSectors, MaxBioSize: 1 << 20})
	v := h.r.View().Volumes[0]
	if v.Size != hostSectors || v.Conn != wire.Connected || v.Disk != wire.UpToDate {
		t.Errorf("asked by the peer: %d sectors, %s, %s", v.Size, v.Conn, v.Disk)
	}
	if len(said) != 1 || said[0].DSize != hostSectors || said[0].CSize != hostSectors {
		t.Errorf("the peer is told %+v", said)
	}

	f := newHeld(t, 'C', replica.PassOn)
	f.fails(1, 8)
	code := 0
	f.watch = func(a replica.Action) {
		if r, ok := a.(replica.Reply); ok {
			code = r.Error
		}
	}
	f.command(grownTo(t, 2*hostSectors))
	if v := f.r.View().Volumes[0]; v.Disk != wire.Inconsistent || v.Size != hostSectors || code == 0 {
		t.Errorf("on the Primary: %s, %d sectors, answered %d", v.Disk, v.Size, code)
	}
}

// The Primary loses its disk before the resync of new storage begins, and goes on with the one here: that has all
// that was written, and is as good as before. One that has begun the resync does not go on with it.
func TestSourceOfNewStorageLosesItsDisk(t *testing.T) {
	for pdsk, want := range map[wire.DiskState]wire.DiskState{wire.UpToDate: wire.UpToDate, wire.Inconsistent: wire.Outdated} {
		h := newHost(t, true)
		h.meet(0x1234)
		h.state(wire.WFConnection, wire.UpToDate, wire.DUnknown)
		h.state(wire.Connected, wire.UpToDate, wire.UpToDate)
		h.step(replica.Capacity{Backing: 2 * hostSectors, Usable: 2 * hostSectors, Layout: grownTo(t, 0).Layout})
		h.hear(wire.CmdSizes, wire.Sizes{DSize: 2 * hostSectors, MaxBioSize: 1 << 20})
		if v := h.r.View().Volumes[0]; v.Conn != wire.WFSyncUUID {
			t.Fatalf("it is %s with %d sectors", v.Conn, v.Size)
		}
		h.state(wire.Connected, wire.Failed, pdsk)
		v := h.r.View().Volumes[0]
		if v.Conn != wire.Connected || v.Disk != want {
			t.Errorf("the Primary says %s: %s, %s", pdsk, v.Conn, v.Disk)
		}
		if began := v.UUIDs.Bitmap&^1 == 0x1234; began != (want == wire.UpToDate) {
			t.Errorf("the Primary says %s: identifiers %+v", pdsk, v.UUIDs)
		}
	}
}

// A disk is attached to a device that has room for more than it had with this disk: what it gains is out of sync.
func TestGrownWhileDetached(t *testing.T) {
	h := newHost(t, true)
	h.meet(0x1234)
	h.state(wire.WFConnection, wire.UpToDate, wire.DUnknown)
	h.state(wire.Connected, wire.UpToDate, wire.UpToDate)
	h.command(replica.DetachCmd{Force: true})
	h.command(backing(t, replica.DefaultDiskOptions(), func(s *metadata.Superblock, bm *metadata.Bitmap) {
		inSync(s, bm)
		s.LaSizeSect = hostSectors / 2
	}))
	if v := h.r.View().Volumes[0]; v.Size != hostSectors || v.OOS != hostSectors/16 {
		t.Errorf("%d sectors, %d blocks out of sync", v.Size, v.OOS)
	}
}

// A resync begins to a peer that was in sync and has not heard of it when the link breaks: of new storage, or
// one that the peer asked for and has no consent to. It calls its disk good, and has to be fenced.
func TestUnawareTargetIsFenced(t *testing.T) {
	for what, begin := range map[string]func(*host){
		"new storage": func(h *host) {
			h.step(replica.Capacity{Backing: 2 * hostSectors, Usable: 2 * hostSectors, Layout: grownTo(t, 0).Layout})
			h.hear(wire.CmdSizes, wire.Sizes{DSize: 2 * hostSectors, CSize: 2 * hostSectors, MaxBioSize: 1 << 20})
		},
		"invalidated": func(h *host) {
			h.hear(wire.CmdStateChgReq, wire.StateReq{Mask: wire.ConnMask, Val: wire.State(0).WithConn(wire.StartingSyncT)})
		},
	} {
		for _, heard := range []bool{false, true} {
			o := replica.DefaultDiskOptions()
			o.Fencing = replica.ResourceAndStonith
			h := newHostWith(t, true, o)
			h.primaryBy('C', dialect)
			begin(h)
			if v := h.r.View().Volumes[0]; v.Conn != wire.SyncSource {
				t.Fatalf("%s: it is %s", what, v.Conn)
			}
			want := wire.DUnknown
			if heard {
				want = wire.Inconsistent
				h.hear(wire.CmdRSDataRequest, wire.BlockReq{BlockID: wire.IDSyncer, Size: 4096})
			}
			fenced := false
			h.fencing = 1
			h.run(func(a replica.Action) bool {
				x, ok := a.(replica.RunHandler)
				fenced = fenced || ok && x.Name == "fence-peer"
				return false
			}, replica.Down{Cause: wire.NetworkFailure})
			if v := h.r.View().Volumes[0]; v.Pdsk != want || fenced == heard {
				t.Errorf("%s: the peer had heard of it: %v; it is %s, fenced %v", what, heard, v.Pdsk, fenced)
			}
		}
	}
}

// The node is demoted and promoted while the handler runs that comes before the resync of new storage: it is
// one resync still, or each node would wait for another.
func TestPromotedBeforeNewStorageIsSynced(t *testing.T) {
	h := newHost(t, true)
	h.primaryBy('C', dialect)
	h.step(replica.Capacity{Backing: 2 * hostSectors, Usable: 2 * hostSectors, Layout: grownTo(t, 0).Layout})
	var handler uint64
	h.run(func(a replica.Action) bool {
		x, ok := a.(replica.RunHandler)
		if ok && x.Name == "before-resync-source" {
			handler = x.ID
		}
		return ok
	}, replica.Packet{Sock: wire.DataSocket, Cmd: wire.CmdSizes, Body: wire.Sizes{DSize: 2 * hostSectors, CSize: 2 * hostSectors, MaxBioSize: 1 << 20}})
	h.command(replica.SecondaryCmd{})
	h.command(replica.PrimaryCmd{})
	h.step(replica.Packet{Sock: wire.MetaSocket, Cmd: wire.CmdPingAck})
	h.step(replica.Packet{Sock: wire.MetaSocket, Cmd: wire.CmdStateChgReply, Body: wire.StateReply{Result: wire.Success}})
	if v := h.r.View().Volumes[0]; v.Role != wire.Primary || v.Conn != wire.Connected {
		t.Errorf("before the resync it is %s, %s", v.Role, v.Conn)
	}
	h.step(replica.HandlerDone{ID: handler})
	if v := h.r.View().Volumes[0]; v.Conn != wire.SyncSource {
		t.Errorf("it is %s", v.Conn)
	}
}

// The peer wants a verify, or has one, when it hears that a device could grow: new storage would not be synced.
func TestNoGrowthDuringVerify(t *testing.T) {
	for _, answered := range []bool{false, true} {
		h := newHost(t, true)
		h.meet(0x1234)
		h.state(wire.WFConnection, wire.UpToDate, wire.DUnknown)
		h.state(wire.Connected, wire.UpToDate, wire.UpToDate)
		h.command(replica.Verify{})
		if answered {
			h.step(replica.Packet{Sock: wire.MetaSocket, Cmd: wire.CmdPingAck})
			h.step(replica.Packet{Sock: wire.MetaSocket, Cmd: wire.CmdStateChgReply, Body: wire.StateReply{Result: wire.Success}})
		}
		h.step(replica.Capacity{Backing: 2 * hostSectors, Usable: 2 * hostSectors, Layout: grownTo(t, 0).Layout})
		h.hear(wire.CmdSizes, wire.Sizes{DSize: 2 * hostSectors, MaxBioSize: 1 << 20})
		v := h.r.View().Volumes[0]
		if v.Size != hostSectors || v.OOS != 0 || answered != (v.Conn == wire.VerifyS) {
			t.Errorf("verify agreed %v: %s with %d sectors, %d blocks out of sync", answered, v.Conn, v.Size, v.OOS)
		}
	}
}

// The handler that comes before a resync takes long, and another resync was made meanwhile: none is left to begin.
func TestHandlerOutlivesTheResync(t *testing.T) {
	h := newHost(t, true)
	h.primaryBy('C', dialect)
	h.step(replica.Capacity{Backing: 2 * hostSectors, Usable: 2 * hostSectors, Layout: grownTo(t, 0).Layout})
	var handlers []uint64
	hold := func(a replica.Action) bool {
		x, ok := a.(replica.RunHandler)
		if ok && x.Name == "before-resync-source" {
			handlers = append(handlers, x.ID)
		}
		return ok
	}
	h.run(hold, replica.Packet{Sock: wire.DataSocket, Cmd: wire.CmdSizes, Body: wire.Sizes{DSize: 2 * hostSectors, CSize: 2 * hostSectors, MaxBioSize: 1 << 20}})
	h.run(hold, replica.Command{ID: 500, Do: replica.InvalidateRemote{}})
	h.run(hold, replica.Packet{Sock: wire.MetaSocket, Cmd: wire.CmdStateChgReply, Body: wire.StateReply{Result: wire.Success}})
	if len(handlers) != 2 {
		t.Fatalf("%d handlers", len(handlers))
	}
	h.step(replica.HandlerDone{ID: handlers[1]})
	if v := h.r.View().Volumes[0]; v.Conn != wire.SyncSource {
		t.Fatalf("it is %s", v.Conn)
	}
	h.hear(wire.CmdState, secondary(wire.Connected)) // it has everything
	before := h.r.View().Volumes[0]
	h.step(replica.HandlerDone{ID: handlers[0]})
	if v := h.r.View().Volumes[0]; v.Conn != before.Conn || v.UUIDs != before.UUIDs {
		t.Errorf("it was %s, and is %s", before.Conn, v.Conn)
	}
}

// The target of new storage calls its disk outdated before the resync begins here. There is no exchange of bitmaps:
// what it is not sent now it would never get.
func TestWritesBeforeNewStorageIsSynced(t *testing.T) {
	h := newHost(t, true)
	h.primaryBy('C', dialect)
	h.step(replica.Capacity{Backing: 2 * hostSectors, Usable: 2 * hostSectors, Layout: grownTo(t, 0).Layout})
	sent := 0
	hold := func(a replica.Action) bool {
		if s, ok := a.(replica.Send); ok && s.Cmd == wire.CmdData {
			sent++
		}
		_, ok := a.(replica.RunHandler)
		return ok
	}
	h.run(hold, replica.Packet{Sock: wire.DataSocket, Cmd: wire.CmdSizes, Body: wire.Sizes{DSize: 2 * hostSectors, CSize: 2 * hostSectors, MaxBioSize: 1 << 20}})
	peer := wire.State(0).WithRole(wire.Secondary).WithPeer(wire.Primary).WithConn(wire.WFSyncUUID)
	h.run(hold, replica.Packet{Sock: wire.DataSocket, Cmd: wire.CmdState, Body: wire.StateInfo{State: peer.WithDisk(wire.Outdated).WithPdsk(wire.UpToDate)}})
	if v := h.r.View().Volumes[0]; v.Conn != wire.Connected || v.Pdsk != wire.Outdated {
		t.Fatalf("it is %s, the peer's disk %s", v.Conn, v.Pdsk)
	}
	h.run(hold, replica.Request{ID: 1, Op: replica.Write, Sector: 8, Size: 4096, Buf: h.buf()})
	if sent != 1 {
		t.Errorf("the write was sent %d times", sent)
	}
}

// A disk is found to have grown while the peer compares what it was told of it when it was attached: the peer
// takes the smaller size, and would wait for a bitmap of that.
func TestGrownWhileAttaching(t *testing.T) {
	h := newHost(t, true)
	h.meet(0x1234)
	h.state(wire.WFConnection, wire.UpToDate, wire.DUnknown)
	h.state(wire.Connected, wire.UpToDate, wire.UpToDate)
	h.command(replica.DetachCmd{Force: true})
	h.command(backing(t, replica.DefaultDiskOptions(), inSync))
	if v := h.r.View().Volumes[0]; v.Disk != wire.Negotiating {
		t.Fatalf("the disk is %s", v.Disk)
	}
	h.step(replica.Capacity{Backing: 2 * hostSectors, Usable: 2 * hostSectors, Layout: grownTo(t, 0).Layout})
	h.hear(wire.CmdSizes, wire.Sizes{DSize: 2 * hostSectors, CSize: hostSectors, MaxBioSize: 1 << 20})
	if v := h.r.View().Volumes[0]; v.Size != hostSectors || v.OOS != 0 {
		t.Errorf("%d sectors, %d blocks out of sync", v.Size, v.OOS)
	}
}

// The peer comes while a resize moves the metadata, and both agree on what their disks have now: the
// device keeps that size when the metadata is at its new place.
func TestPeerComesWhileTheMetadataMoves(t *testing.T) {
	d := &disk{memory: make(memory, small)}
	h, _ := d.attached(t)
	h.command(replica.Connect{Options: replica.DefaultNetOptions()})
	d.resize(2 * small)
	l, err := metadata.NewLayout(metadata.Internal, 2*small, metadata.DefaultRing)
	if err != nil {
		t.Fatal(err)
	}
	usable := l.UsableSectors(2 * small / 512)
	var moved []replica.Event // the super block is at its new place
	h.run(func(a replica.Action) bool {
		if a, ok := a.(replica.Remember); ok && a.Sectors == 2*small/512 {
			moved = append(moved, replica.MetaDone{ID: a.ID, OK: true})
			return true
		}
		return false
	}, replica.Command{ID: 1000, Do: replica.Resize{Backing: 2 * small / 512, Usable: usable, Layout: l}})
	if len(moved) != 1 {
		t.Fatalf("%d records", len(moved))
	}
	h.step(replica.Up{Dialect: dialect})
	h.hear(wire.CmdProtocol, wire.Protocol{Protocol: 3})
	h.hear(wire.CmdSizes, wire.Sizes{DSize: usable, CSize: usable, MaxBioSize: 1 << 20})
	h.run(nil, moved...)
	if v := h.r.View().Volumes[0]; v.Size != usable {
		t.Errorf("after the move the device has %d sectors, want %d", v.Size, usable)
	}
}

// The peer told of a larger disk and takes it back: a change that it asks for came first. There is no new storage and
// no resync of it, whether it is about to begin, has begun, or is waited for.
func TestGrowthIsTakenBack(t *testing.T) {
	none := func(replica.Action) replica.Event { return nil }
	handler := func(a replica.Action) replica.Event {
		if x, ok := a.(replica.RunHandler); ok {
			return replica.HandlerDone{ID: x.ID}
		}
		return nil
	}
	record := func(a replica.Action) replica.Event {
		if m, ok := a.(replica.Meta); ok {
			return replica.MetaDone{ID: m.ID, OK: true}
		}
		return nil
	}
	for _, c := range []struct {
		what    string
		resolve bool
		slow    func(replica.Action) replica.Event // ends after the peer took it back
		before  wire.ConnState
	}{
		{"the handler runs", true, handler, wire.Connected}, {"it is being recorded", true, record, wire.Connected},
		{"it has begun", true, none, wire.SyncSource}, {"it is waited for", false, none, wire.WFSyncUUID},
	} {
		h := newHost(t, true)
		h.step(replica.Up{Dialect: dialect, Resolve: c.resolve})
		h.hear(wire.CmdProtocol, wire.Protocol{Protocol: 3})
		h.hear(wire.CmdSizes, wire.Sizes{DSize: hostSectors, CSize: hostSectors, MaxBioSize: 1 << 20})
		h.hear(wire.CmdUUIDs, wire.UUIDs{Current: 0x1234})
		h.hear(wire.CmdState, secondary(wire.WFReportParams))
		h.hear(wire.CmdState, secondary(wire.Connected))
		h.step(replica.Capacity{Backing: 2 * hostSectors, Usable: 2 * hostSectors, Layout: grownTo(t, 0).Layout})
		var late []replica.Event
		hold := func(a replica.Action) bool {
			ev := c.slow(a)
			if ev != nil {
				late = append(late, ev)
			}
			return ev != nil
		}
		h.run(hold, replica.Packet{Sock: wire.DataSocket, Cmd: wire.CmdSizes, Body: wire.Sizes{DSize: 2 * hostSectors, MaxBioSize: 1 << 20}})
		if v := h.r.View().Volumes[0]; v.Conn != c.before {
			t.Fatalf("%s: it is %s", c.what, v.Conn)
		}
		h.run(hold, replica.Packet{Sock: wire.DataSocket, Cmd: wire.CmdSizes, Body: wire.Sizes{DSize: hostSectors, CSize: hostSectors, MaxBioSize: 1 << 20}})
		h.run(nil, late...)
		v := h.r.View().Volumes[0]
		if v.Conn != wire.Connected || v.Disk != wire.UpToDate || v.Pdsk != wire.UpToDate || v.Size != hostSectors || v.OOS != 0 || v.UUIDs.Bitmap != 0 {
			t.Errorf("%s: it is %s %s/%s with %d sectors, %d blocks out of sync, %+v", c.what, v.Conn, v.Disk, v.Pdsk, v.Size, v.OOS, v.UUIDs)
		}
	}
}

// Both disks grow once more while the peer takes the first growth over: it waits for the resync of that, and takes no
// more until then.
func TestGrowthIsFollowedPartly(t *testing.T) {
	for _, begun := range []bool{false, true} {
		h := newHost(t, true)
		h.step(replica.Up{Dialect: dialect, Resolve: true})
		h.hear(wire.CmdProtocol, wire.Protocol{Protocol: 3})
		h.hear(wire.CmdSizes, wire.Sizes{DSize: hostSectors, CSize: hostSectors, MaxBioSize: 1 << 20})
		h.hear(wire.CmdUUIDs, wire.UUIDs{Current: 0x1234})
		h.hear(wire.CmdState, secondary(wire.WFReportParams))
		h.hear(wire.CmdState, secondary(wire.Connected))
		h.step(replica.Capacity{Backing: 3 * hostSectors, Usable: 3 * hostSectors, Layout: grownTo(t, 0).Layout})
		var late []replica.Event
		hold := func(a replica.Action) bool {
			x, ok := a.(replica.RunHandler)
			if ok && !begun {
				late = append(late, replica.HandlerDone{ID: x.ID})
			}
			return ok && !begun
		}
		h.run(hold, replica.Packet{Sock: wire.DataSocket, Cmd: wire.CmdSizes, Body: wire.Sizes{DSize: 3 * hostSectors, CSize: 2 * hostSectors, MaxBioSize: 1 << 20}})
		if v := h.r.View().Volumes[0]; v.Size != 3*hostSectors {
			t.Fatalf("%d sectors", v.Size)
		}
		h.run(hold, replica.Packet{Sock: wire.DataSocket, Cmd: wire.CmdSizes, Body: wire.Sizes{DSize: 2 * hostSectors, CSize: 2 * hostSectors, MaxBioSize: 1 << 20}})
		h.run(nil, late...)
		if v := h.r.View().Volumes[0]; v.Conn != wire.SyncSource || v.Size != 2*hostSectors || v.OOS != hostSectors/8 {
			t.Errorf("begun before: %v; it is %s with %d sectors, %d blocks out of sync", begun, v.Conn, v.Size, v.OOS)
		}
	}
}

// A disk that waits for new storage called itself outdated, and the peer, which takes no part in that, may have kept
// writes from it since: the two compare their data again.
func TestGrowthIsTakenBackFromAnOutdatedDisk(t *testing.T) {
	h := newHost(t, true)
	h.meet(0x1234)
	h.state(wire.WFConnection, wire.UpToDate, wire.DUnknown)
	h.state(wire.Connected, wire.UpToDate, wire.UpToDate)
	h.step(replica.Capacity{Backing: 2 * hostSectors, Usable: 2 * hostSectors, Layout: grownTo(t, 0).Layout})
	h.hear(wire.CmdSizes, wire.Sizes{DSize: 2 * hostSectors, MaxBioSize: 1 << 20})
	h.command(replica.PauseSync{On: true})
	h.hear(wire.CmdSizes, wire.Sizes{DSize: hostSectors, CSize: hostSectors, MaxBioSize: 1 << 20})
	if v := h.r.View().Volumes[0]; v.Conn != wire.WFConnection || v.Disk == wire.UpToDate {
		t.Errorf("it is %s, %s", v.Conn, v.Disk)
	}
}

// The device grew here at once, by what the peer had told of its disk before it had something else to do.
func TestResizeIsTakenBack(t *testing.T) {
	h := newHost(t, true)
	h.primaryBy('C', dialect)
	h.hear(wire.CmdSizes, wire.Sizes{DSize: 2 * hostSectors, CSize: hostSectors, MaxBioSize: 1 << 20})
	h.command(grownTo(t, 2*hostSectors))
	if v := h.r.View().Volumes[0]; v.Size != 2*hostSectors {
		t.Fatalf("%d sectors", v.Size)
	}
	h.hear(wire.CmdSizes, wire.Sizes{DSize: hostSectors, CSize: hostSectors, MaxBioSize: 1 << 20})
	if v := h.r.View().Volumes[0]; v.Conn != wire.Connected || v.Pdsk != wire.UpToDate || v.Size != hostSectors || v.OOS != 0 {
		t.Errorf("it is %s, the peer %s, with %d sectors, %d blocks out of sync", v.Conn, v.Pdsk, v.Size, v.OOS)
	}
}

// This node takes no part in a resync of new storage, since it has something else to do, and says that it is in sync:
// the source would go on for ever. That resync is not the one that it asks for later.
func TestRefusedResync(t *testing.T) {
	for _, asks := range []bool{false, true} {
		h := newHost(t, true)
		h.meet(0x1234)
		h.hear(wire.CmdState, secondary(wire.WFReportParams))
		h.hear(wire.CmdState, secondary(wire.Connected))
		agrees := replica.Packet{Sock: wire.MetaSocket, Cmd: wire.CmdStateChgReply, Body: wire.StateReply{Result: wire.Success}}
		said := wire.State(0)
		h.watch = func(a replica.Action) {
			if s, ok := a.(replica.Send); ok && s.Cmd == wire.CmdState {
				said = s.Body.(wire.StateInfo).State
			}
		}
		if asks {
			h.command(replica.Verify{})
			h.step(replica.Packet{Sock: wire.MetaSocket, Cmd: wire.CmdPingAck})
		}
		h.hear(wire.CmdSyncUUID, wire.SyncUUID{UUID: 0x5678})
		if asks {
			h.step(replica.Packet{Sock: wire.MetaSocket, Cmd: wire.CmdStateChgReply, Body: wire.StateReply{Result: wire.UnknownError}})
		}
		if said.Conn() != wire.Connected || said.Disk() != wire.UpToDate {
			t.Errorf("asks for something else: %v; the source is told %s, %s", asks, said.Conn(), said.Disk())
		}
		h.command(replica.Invalidate{})
		h.step(agrees)
		if v := h.r.View().Volumes[0]; v.Conn != wire.WFSyncUUID {
			t.Errorf("asks for something else: %v; then it is %s, %+v", asks, v.Conn, v.UUIDs)
		}
	}
}

// The peer was told the old size at the beginning of the handshake, and its own disk has grown. A resize that came between would
// give the two nodes different sizes.
func TestResizeWaitsForTheHandshake(t *testing.T) {
	h := newHost(t, true)
	h.step(replica.Up{Dialect: dialect})
	if code := h.result(grownTo(t, 2*hostSectors)); code != 0 {
		t.Fatalf("resize is answered %d within the handshake", code)
	}
	h.hear(wire.CmdProtocol, wire.Protocol{Protocol: 3})
	h.hear(wire.CmdSizes, wire.Sizes{DSize: 2 * hostSectors, CSize: hostSectors, MaxBioSize: 1 << 20})
	h.hear(wire.CmdUUIDs, wire.UUIDs{Current: 0x1234})
	if size := h.r.View().Volumes[0].Size; size != hostSectors {
		t.Fatalf("%d sectors before the peer knows of them", size)
	}
	h.state(wire.WFConnection, wire.UpToDate, wire.DUnknown)
	if size := h.r.View().Volumes[0].Size; size != 2*hostSectors {
		t.Errorf("%d sectors after the handshake, want %d", size, 2*hostSectors)
	}
}
