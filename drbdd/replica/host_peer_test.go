package replica_test

import (
	"slices"
	"strings"

	"example.org/classicha.git/drbdd/metadata"
	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/drbdd/wire"
	"example.org/classicha.git/drbdd/wire/wiretest"
)

// kernelDialect is that of a DRBD 8.4 kernel that acknowledges a barrier before it has flushed.
var kernelDialect = wire.Dialect{Version: 101, Features: wire.FeatTrim | wire.FeatThinResync}

var (
	packetNames = byName(append([]wire.Command{wire.CmdConfirm}, wiretest.Commands...)...)
	roleNames   = byName(wire.RoleUnknown, wire.Primary, wire.Secondary)
	connNames   = byName(upTo(wire.Behind)...)
	diskNames   = byName(upTo(wire.UpToDate)...)
	stateFlags  = map[string]wire.State{"suspended": wire.SuspUser, "frozen": wire.SuspFen, "paused": wire.UserISP}

	metaSocketPackets = []wire.Command{
		wire.CmdPing, wire.CmdPingAck, wire.CmdRecvAck, wire.CmdWriteAck, wire.CmdRSWriteAck, wire.CmdNegAck, wire.CmdBarrierAck,
		wire.CmdStateChgReply, wire.CmdConnStChgReply, wire.CmdOVResult,
	}
)

func upTo[T ~uint8](last T) (all []T) {
	for v := range last + 1 {
		all = append(all, v)
	}
	return all
}

// peerModel is what the scripted peer has to know to fill in the packets of a script. It makes no decisions.
type peerModel struct {
	dialect   wire.Dialect
	breakTies bool // The node under test, not the peer, breaks ties.
	limits    wire.QueueLimits

	seq       uint32          // This is the number of the peer's last write.
	lastWrite wire.BlockAck   // This acknowledges the last write that the peer has received.
	barriers  []uint32        // These barriers are not acknowledged yet.
	requests  []wire.BlockReq // These resync requests are not answered yet.
	syncUUID  uint64
}

func (p *peerModel) connect() replica.Up {
	p.seq, p.barriers, p.requests = 0, nil, nil
	return replica.Up{Dialect: p.dialect, Resolve: p.breakTies}
}

func (p *peerModel) receive(s replica.Send) {
	switch b := s.Body.(type) {
	case wire.Data:
		if s.Cmd == wire.CmdData {
			p.lastWrite = wire.BlockAck{Sector: b.Sector, BlockID: b.BlockID, Size: s.Size}
		}
	case wire.Trim:
		p.lastWrite = wire.BlockAck{Sector: b.Sector, BlockID: b.BlockID, Size: b.Size}
	case wire.Barrier:
		p.barriers = append(p.barriers, b.Number)
	case wire.BlockReq:
		if s.Cmd == wire.CmdRSDataRequest || s.Cmd == wire.CmdRSThinReq {
			p.requests = append(p.requests, b)
		}
	case wire.SyncUUID:
		p.syncUUID = b.UUID
	}
}

func (p *peerModel) requestedBlocks() (n uint32) {
	for _, q := range p.requests {
		n += q.Size / 4096
	}
	return n
}

func packet(cmd wire.Command, body wire.Body) replica.Packet {
	p := replica.Packet{Sock: wire.DataSocket, Cmd: cmd, Body: body}
	if slices.Contains(metaSocketPackets, cmd) {
		p.Sock = wire.MetaSocket
	}
	return p
}

func (h *host) dataPacket(cmd wire.Command, body wire.Data, size uint32) replica.Packet {
	p := packet(cmd, body)
	p.Buf, p.Size = h.lend(), size
	return p
}

// acknowledgeBarrier acknowledges the oldest open barrier, which ends an epoch of that many writes.
func (h *host) acknowledgeBarrier(writes uint32) {
	if len(h.peer.barriers) == 0 {
		h.fatalf("no barrier waits for an acknowledgement")
	}
	h.post(packet(wire.CmdBarrierAck, wire.BarrierAck{Number: h.peer.barriers[0], SetSize: writes}))
	h.peer.barriers = h.peer.barriers[1:]
}

// answerPacket queues what a healthy peer answers to a packet.
func (h *host) answerPacket(a replica.Action) {
	s, _ := a.(replica.Send)
	switch s.Cmd {
	case wire.CmdPing:
		h.post(packet(wire.CmdPingAck, nil))
	case wire.CmdData:
		h.post(packet(wire.CmdWriteAck, h.peer.lastWrite))
	case wire.CmdBarrier:
		h.acknowledgeBarrier(1)
	case wire.CmdDataRequest:
		q := s.Body.(wire.BlockReq)
		h.post(h.dataPacket(wire.CmdDataReply, wire.Data{Sector: q.Sector, BlockID: q.BlockID}, q.Size))
	case wire.CmdState: // A peer that learns of a failed disk starts a new generation.
		h.post(packet(wire.CmdUUIDs, wire.UUIDs{Current: 0x9876, Bitmap: 0x1234}))
	default:
		h.fatalf("the peer has no usual answer to %s", s.Cmd)
	}
}

// recv is the statement that delivers a packet of the peer.
func (s *script) recv(a *args) {
	switch cmd := lookup(a, packetNames, a.next()); cmd {
	case wire.CmdData:
		s.post(s.peerWrite(a))
	case wire.CmdBarrierAck:
		s.acknowledgeBarrier(uint32(a.number("writes", 1)))
	case wire.CmdRSDataReply:
		for _, q := range s.peer.requests {
			s.post(s.dataPacket(cmd, wire.Data{Sector: q.Sector, BlockID: q.BlockID}, q.Size))
		}
		s.peer.requests = nil
	case wire.CmdConfirm:
		p, kind := packet(cmd, nil), lookup(a, confirmKinds, a.next())
		record := parseConfirmations(a, a.number("disk", peerDisk), ownDisk)
		if a.flag("clone") {
			record.Own.Disk, record.Peer.Disk = ownDisk, peerDisk
		}
		p.Payload = record.Append([]byte{byte(kind)})
		s.post(p)
	case wire.CmdBitmap:
		p := packet(cmd, nil)
		p.Payload = make([]byte, hostSectors/64)
		for _, block := range a.blocks("marked") {
			p.Payload[block/8] |= 1 << (block % 8)
		}
		s.post(p)
		s.post(packet(cmd, nil)) // An empty packet ends the bitmap.
	default:
		p := packet(cmd, s.packetBody(cmd, a))
		p.More = a.flag("more")
		switch cmd {
		case wire.CmdOVReply:
			p.Digest = []byte{1, 2, 3, 4} // The host's disk has another digest, so the blocks differ.
			if a.flag("unreadable") {
				p.Digest = make([]byte, 4)
			}
		case wire.CmdEnableReplication, wire.CmdEnableReplicationNext:
			p.Payload = []byte{1, 0, 0, 0}
		}
		s.post(p)
	}
}

// These identify the two disks in their confirmations.
const ownDisk, peerDisk = 1, 2

var confirmKinds = map[string]wire.ConfirmKind{
	"attached": wire.ConfirmAttached, "continued": wire.ConfirmContinued, "request": wire.ConfirmRequest, "answer": wire.ConfirmReply,
	"last-request": wire.ConfirmLastRequest, "last-answer": wire.ConfirmLastReply,
}

func parseConfirmations(a *args, disk, other uint64) metadata.Confirmations {
	return metadata.Confirmations{
		Own:       metadata.Confirmation{Disk: disk, Counter: a.number("counter", 0)},
		Peer:      metadata.Confirmation{Disk: other, Counter: a.number("seen", 0)},
		Demotions: [32]uint64{a.number("demotion", 0)}, Settled: a.number("settled", 0),
	}
}

func (s *script) peerWrite(a *args) replica.Packet {
	s.peer.seq = uint32(a.number("seq", uint64(s.peer.seq)+1))
	data := wire.Data{Sector: a.number("sector", 0), BlockID: uint64(s.peer.seq), Seq: s.peer.seq}
	if !a.flag("no-ack") {
		data.Flags |= wire.DPSendWriteAck
	}
	if a.flag("sync") {
		data.Flags |= wire.DPRWSync
	}
	p := s.dataPacket(wire.CmdData, data, uint32(a.number("size", 4096)))
	p.More = a.flag("more")
	return p
}

func (s *script) packetBody(cmd wire.Command, a *args) wire.Body {
	switch cmd {
	case wire.CmdProtocol:
		p := wire.Protocol{Protocol: uint32(s.net.Protocol-'A') + 1, AfterSB1P: s.net.AfterSB1P}
		if s.net.TwoPrimaries {
			p.TwoPrimaries = 1
		}
		return p
	case wire.CmdSyncParam89:
		return wire.SyncParam{Rate: uint32(a.number("resync-rate", 250))}
	case wire.CmdSizes:
		return wire.Sizes{
			DSize: a.number("capacity", hostSectors), CSize: a.number("size", hostSectors), Flags: uint16(a.number("flags", 0)),
			MaxBioSize: uint32(a.number("max-bio", 1<<20)), HasLimits: s.peer.dialect.Features&wire.FeatWSame != 0, Limits: s.peer.limits,
		}
	case wire.CmdUUIDs:
		u := parseUUIDs(a)
		return wire.UUIDs{Current: u.Current, Bitmap: u.Bitmap, History0: u.History0, History1: u.History1, DirtyBits: a.number("oos", 0), Flags: flagsOf(a, uuidFlags)}
	case wire.CmdSyncUUID:
		return wire.SyncUUID{UUID: a.parseNumber(a.next())}
	case wire.CmdState:
		return wire.StateInfo{State: parseState(a)}
	case wire.CmdStateChgReq, wire.CmdConnStChgReq:
		return parseStateRequest(a)
	case wire.CmdStateChgReply, wire.CmdConnStChgReply:
		return wire.StateReply{Result: lookup(a, resultCodes(), a.next())}
	case wire.CmdBarrier:
		return wire.Barrier{Number: uint32(a.number("number", 1))}
	case wire.CmdOutOfSync:
		return wire.BlockDesc{Sector: a.number("sector", 0), Size: uint32(a.number("size", 4096))}
	case wire.CmdDataRequest, wire.CmdRSDataRequest, wire.CmdOVRequest, wire.CmdOVReply:
		return wire.BlockReq{Sector: a.number("sector", 0), BlockID: a.number("id", wire.IDSyncer), Size: 4096}
	case wire.CmdWriteAck, wire.CmdRecvAck, wire.CmdNegAck, wire.CmdRSWriteAck, wire.CmdOVResult:
		if id, ok := a.value("id"); ok {
			return wire.BlockAck{Sector: a.number("sector", 0), BlockID: lookup(a, blockIDs, id), Size: 4096}
		}
		if s.peer.lastWrite.Size == 0 {
			s.fatalf("the peer has received no write")
		}
		ack := s.peer.lastWrite
		ack.Seq = uint32(a.number("seq", 0))
		return ack
	}
	return nil
}

func resultCodes() map[string]wire.Result {
	codes := map[string]wire.Result{}
	for code, name := range resultNames {
		codes[name] = code
	}
	return codes
}

// parseState reads "CONN ROLE[/PEER] DISK[/PDSK] [FLAG...]", from the peer's point of view.
func parseState(a *args) wire.State {
	state := wire.State(0).WithConn(lookup(a, connNames, a.next())).WithPdsk(wire.DUnknown)
	role, peer, hasPeer := strings.Cut(a.next(), "/")
	disk, pdsk, hasPdsk := strings.Cut(a.next(), "/")
	state = state.WithRole(lookup(a, roleNames, role)).WithDisk(lookup(a, diskNames, disk))
	if hasPeer {
		state = state.WithPeer(lookup(a, roleNames, peer))
	}
	if hasPdsk {
		state = state.WithPdsk(lookup(a, diskNames, pdsk))
	}
	return state | flagsOf(a, stateFlags)
}

func parseStateRequest(a *args) (q wire.StateReq) {
	if v, ok := a.value("role"); ok {
		q.Mask, q.Val = q.Mask|wire.RoleMask, q.Val.WithRole(lookup(a, roleNames, v))
	}
	if v, ok := a.value("conn"); ok {
		q.Mask, q.Val = q.Mask|wire.ConnMask, q.Val.WithConn(lookup(a, connNames, v))
	}
	if v, ok := a.value("disk"); ok {
		q.Mask, q.Val = q.Mask|wire.DiskMask, q.Val.WithDisk(lookup(a, diskNames, v))
	}
	if v, ok := a.value("pdsk"); ok {
		state, named := diskNames[v]
		if !named { // DRBD 9 has other names for the numbers.
			state = wire.DiskState(a.parseNumber(v))
		}
		q.Mask, q.Val = q.Mask|wire.PdskMask, q.Val.WithPdsk(state)
	}
	return q
}
