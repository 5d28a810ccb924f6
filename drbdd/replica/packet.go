package replica

import (
	"fmt"

	"example.org/classicha.git/drbdd/wire"
)

// packet takes a packet of the peer. Those of the data socket are processed in
// their order, one after the other: some have to wait (for a flush, for metadata),
// and then all behind them wait too.
func (r *Resource) packet(p Packet) {
	if !r.peer.up {
		r.free(p.Buf)
		return
	}
	r.peer.received = r.sched.Now()
	if p.Sock == wire.MetaSocket {
		r.metaPacket(p)
		return
	}
	if r.peer.blocked > 0 || len(r.peer.queue) > 0 {
		p.Payload = append([]byte(nil), p.Payload...)
		r.peer.queue = append(r.peer.queue, p)
		if len(r.peer.queue) >= queueHigh && !r.peer.paused {
			r.peer.paused = true
			r.do(Pause{On: true})
		}
		return
	}
	r.dataPacket(p)
}

// drain processes the packets that waited.
func (r *Resource) drain() {
	for r.peer.up && r.peer.blocked == 0 && len(r.peer.queue) > 0 {
		p := r.peer.queue[0]
		r.peer.queue = r.peer.queue[1:]
		r.dataPacket(p)
	}
	if r.peer.up && r.peer.paused && len(r.peer.queue) <= queueLow {
		r.peer.paused = false
		r.do(Pause{})
	}
}

// dataPacket processes a packet of the data socket. What it has for a body follows from its command.
func (r *Resource) dataPacket(p Packet) {
	switch p.Cmd {
	case wire.CmdProtocol:
		r.gotProtocol(p.Body.(wire.Protocol))
		return
	case wire.CmdProtocolUpdate:
		r.adoptProtocol(p.Body.(wire.Protocol))
		return
	case wire.CmdBarrier:
		r.gotBarrier(p.Body.(wire.Barrier))
		return
	case wire.CmdDelayProbe:
		r.gotDiscardCost(p.Body.(wire.DelayProbe))
		return
	case wire.CmdUnplugRemote, wire.CmdEnableReplicationNext, wire.CmdEnableReplication:
		return
	case wire.CmdConnStChgReq:
		r.gotStateReq(nil, p.Body.(wire.StateReq))
		return
	case wire.CmdAuthChallenge, wire.CmdAuthResponse:
		r.unexpected(p)
		return
	}
	if !r.peer.protocol {
		r.free(p.Buf)
		r.protocolError("packet %s before P_PROTOCOL", p.Cmd)
		return
	}
	if v := r.volume(p.Vol); v != nil {
		v.dataPacket(p)
		return
	}
	r.free(p.Buf)
	switch p.Cmd {
	case wire.CmdSyncParam, wire.CmdSyncParam89, wire.CmdSizes, wire.CmdUUIDs, wire.CmdState:
		r.logf(Warn, "%s packet received for volume %d, which is not configured locally", p.Cmd.LogName(), p.Vol)
	default:
		r.protocolError("%s packet received for volume %d, which is not configured locally", p.Cmd.LogName(), p.Vol)
	}
}

// dataPacket processes one for the volume.
func (v *volume) dataPacket(p Packet) {
	switch p.Cmd {
	case wire.CmdSyncParam, wire.CmdSyncParam89:
		v.gotSyncParam(p.Body.(wire.SyncParam))
	case wire.CmdSizes:
		v.sizing.gotSizes(v.r.takeDiscardLimits(p.Body.(wire.Sizes)))
	case wire.CmdUUIDs:
		v.gotUUIDs(v.takeUUIDFlags(v.takeWriteThroughFlag(p.Body.(wire.UUIDs))))
	case wire.CmdState:
		v.gotState(p.Body.(wire.StateInfo).State)
	case wire.CmdStateChgReq:
		v.r.gotStateReq(v, p.Body.(wire.StateReq))
	case wire.CmdSyncUUID:
		v.gotSyncUUID(p.Body.(wire.SyncUUID).UUID)
	case wire.CmdBitmap, wire.CmdCompressedBitmap:
		v.gotBitmap(p)
	case wire.CmdData:
		v.gotWrite(p, p.Body.(wire.Data), Write, p.Size)
	case wire.CmdTrim:
		v.gotWrite(p, p.Body.(wire.Trim).Data, Discard, p.Body.(wire.Trim).Size)
	case wire.CmdZeroes:
		v.gotWrite(p, p.Body.(wire.Trim).Data, Zero, p.Body.(wire.Trim).Size)
	case wire.CmdOutOfSync:
		v.gotOutOfSync(p.Body.(wire.BlockDesc))
	case wire.CmdDataRequest:
		v.gotDataRequest(p.Body.(wire.BlockReq))
	case wire.CmdDataReply:
		v.dataReply(p, p.Body.(wire.Data))
	case wire.CmdRSDataRequest, wire.CmdRSThinReq, wire.CmdCsumRSRequest:
		v.gotResyncRequest(p.Cmd, p.Body.(wire.BlockReq), p.Digest)
	case wire.CmdRSDataReply:
		v.gotResyncData(p, p.Body.(wire.Data))
	case wire.CmdRSDeallocated:
		v.gotDeallocated(p.Body.(wire.BlockDesc))
	case wire.CmdMedia:
		v.gotMedia(p.Payload)
	case wire.CmdConfirm:
		v.gotConfirm(p.Payload)
	case wire.CmdOVRequest:
		v.gotVerifyRequest(p.Body.(wire.BlockReq))
	case wire.CmdOVReply:
		v.gotVerifyReply(p.Body.(wire.BlockReq), p.Digest)
	default:
		v.r.unexpected(p)
	}
}

func (r *Resource) unexpected(p Packet) {
	r.free(p.Buf)
	r.protocolError("Unexpected data packet %s (%#04x)", p.Cmd.LogName(), uint16(p.Cmd))
}

// metaPacket processes a packet of the meta socket, at once: acknowledgements
// never wait.
func (r *Resource) metaPacket(p Packet) {
	switch p.Cmd {
	case wire.CmdPing:
		r.answerPing()
		return
	case wire.CmdPingAck:
		r.pingAck()
		return
	case wire.CmdBarrierAck:
		if r.net.Protocol == 'A' { // Its writes have no acknowledgements of their own.
			r.evict.peer.Completed(uint32(min(r.tl.sectors, epochRoom) * 512))
		}
		r.barrierAck(p.Body.(wire.BarrierAck))
		return
	case wire.CmdConnStChgReply:
		r.gotStateReply(nil, p.Body.(wire.StateReply).Result)
		return
	}
	v := r.volume(p.Vol)
	if v == nil {
		r.lose(wire.NetworkFailure, fmt.Sprintf("%s for volume %d, which is not configured locally", p.Cmd.LogName(), p.Vol))
		return
	}
	switch b := p.Body.(type) {
	case wire.StateReply:
		if !r.endsRoundTrip() {
			r.gotStateReply(v, b.Result)
		}
	case wire.BlockAck:
		v.peer.numbers.ack = b.Seq
		r.evict.peer.Completed(b.Size)
		v.gotAck(p.Cmd, b)
		v.contendAgain()
	default:
		r.lose(wire.NetworkFailure, "Unexpected meta packet "+p.Cmd.LogName())
	}
}

// gotAck takes an acknowledgement of a block.
func (v *volume) gotAck(cmd wire.Command, a wire.BlockAck) {
	r := v.r
	syncer := a.BlockID == wire.IDSyncer
	switch cmd {
	case wire.CmdOVResult:
		v.ov.gotResult(a)
	case wire.CmdNegDReply:
		v.negDReply(a)
	case wire.CmdNegRSDReply, wire.CmdRSCancel, wire.CmdRSIsInSync:
		v.target.gotAnswer(cmd, a)
	case wire.CmdRSWriteAck, wire.CmdNegAck:
		if syncer {
			v.resyncAcked(a, cmd == wire.CmdRSWriteAck)
			return
		}
		r.acked(v, cmd, a)
	case wire.CmdRecvAck, wire.CmdWriteAck:
		r.acked(v, cmd, a)
	case wire.CmdSuperseded, wire.CmdRetryWrite:
		if !r.twoPrimaries() {
			r.protocolError("%s without two primaries", cmd.LogName())
			return
		}
		r.acked(v, cmd, a)
	default:
		r.lose(wire.NetworkFailure, "Unexpected meta packet "+cmd.LogName())
	}
}
