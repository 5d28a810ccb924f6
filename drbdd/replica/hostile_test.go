package replica_test

import (
	"encoding/binary"
	"testing"
	"time"

	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/drbdd/wire"
	"example.org/classicha.git/drbdd/wire/wiretest"
)

// verbs are what an administrator may do meanwhile.
var verbs = []replica.Verb{
	replica.PrimaryCmd{}, replica.PrimaryCmd{Force: true}, replica.SecondaryCmd{}, replica.Invalidate{}, replica.InvalidateRemote{},
	replica.Verify{}, replica.PauseSync{On: true}, replica.PauseSync{}, replica.Outdate{}, replica.DetachCmd{}, replica.Disconnect{},
	replica.SuspendIO{On: true}, replica.SuspendIO{},
}

// FuzzHostilePeer: whatever a peer sends that the wire format allows, nothing panics,
// nothing is read or written beyond the disk, and it comes to an end. The input is a
// list of events: kind, length (of the packet), bytes.
func FuzzHostilePeer(f *testing.F) {
	event := func(kind byte, body ...byte) []byte {
		return append(binary.LittleEndian.AppendUint16([]byte{kind}, uint16(len(body))), body...)
	}
	var all []byte
	for i, c := range wiretest.Commands {
		for _, n := range []int{0, 4, 8, 16, 24, 28, 32, 40, 48, 64, 528} {
			h := wire.Header{Kind: wire.Header100, Cmd: c, Length: uint32(n)}
			d := kernelDialect
			for _, sock := range []wire.Socket{wire.DataSocket, wire.MetaSocket} {
				if _, err := d.Plan(sock, h); err == nil {
					all = append(all, event(byte(i), make([]byte, n)...)...)
				}
			}
		}
	}
	f.Add(all, true)
	f.Add(all, false)
	// A handshake like the one that a good peer makes, then everything.
	hand := goodHandshake(f, event)
	f.Add(hand, true)
	f.Add(append(hand[:len(hand):len(hand)], all...), true)
	f.Add(append(append(event(200), hand...), all...), false)
	f.Add(append(append(append(event(201), event(240)...), hand...), all...), true)
	f.Fuzz(func(t *testing.T, in []byte, good bool) {
		h := start(t, "node data=%s", map[bool]string{true: "good", false: "new"}[good]).host
		const maxTicks = 100
		cmds := wiretest.Commands
		for events := 0; len(in) >= 3 && events < 300; events++ {
			kind, n := in[0], int(binary.LittleEndian.Uint16(in[1:]))
			in = in[3:]
			n = min(n, len(in), 4096)
			body := in[:n]
			in = in[n:]
			if h.dialing && kind < 200 {
				h.dialing = false
				h.step(replica.Up{Dialect: kernelDialect, Resolve: n&1 == 0})
			}
			switch {
			case int(kind) < len(cmds):
				h.decode(cmds[kind], body)
			case kind >= 240:
				h.wait(time.Duration(kind-239)*time.Second, maxTicks)
			case kind >= 230:
				h.step(replica.Down{Cause: wire.BrokenPipe, Line: "cut"})
				h.dialing = true
			case kind >= 220:
				q := replica.Request{Op: replica.Op(1 + kind%5), Sector: uint64(n) * 8 % (hostSectors - 8)}
				if q.Op != replica.Flush {
					q.Size = 4096
				}
				h.postRequest("request", q)
				h.settle()
			case kind >= 200:
				h.postCommand("command", verbs[int(kind-200)%len(verbs)])
				h.settle()
			}
		}
		h.wait(30*time.Second, maxTicks)
	})
}

// goodHandshake is what a Primary with the same data says.
func goodHandshake(f *testing.F, event func(byte, ...byte) []byte) (out []byte) {
	number := map[wire.Command]byte{}
	for i, c := range wiretest.Commands {
		number[c] = byte(i)
	}
	st := wire.State(0).WithRole(wire.Primary).WithPeer(wire.RoleUnknown).WithConn(wire.WFConnection).WithDisk(wire.UpToDate).WithPdsk(wire.DUnknown)
	for _, p := range []struct {
		c wire.Command
		b wire.Body
	}{
		{wire.CmdProtocol, &wire.Protocol{Protocol: 3}},
		{wire.CmdSizes, &wire.Sizes{DSize: hostSectors, CSize: hostSectors, MaxBioSize: 1 << 20}},
		{wire.CmdUUIDs, &wire.UUIDs{Current: 0x1235}},
		{wire.CmdState, &wire.StateInfo{State: st}},
	} {
		b := p.b.Append(nil)
		if _, err := kernelDialect.ParseBody(p.c, b); err != nil {
			f.Fatalf("%s: %v", p.c, err)
		}
		out = append(out, event(number[p.c], b...)...)
	}
	return out
}

// decode gives what the decoder would make of such a packet.
func (h *host) decode(c wire.Command, b []byte) {
	for _, sock := range []wire.Socket{wire.DataSocket, wire.MetaSocket} {
		p, err := kernelDialect.Plan(sock, wire.Header{Kind: wire.Header100, Cmd: c, Length: uint32(len(b))})
		if err != nil {
			continue
		}
		body, err := kernelDialect.ParseBody(c, b[:p.Body])
		if err != nil {
			return
		}
		e := replica.Packet{Sock: sock, Cmd: c, Body: body, Digest: b[p.Body : p.Body+p.Digest], Size: uint32(p.Payload)}
		if p.Bulk && p.Payload > 0 {
			e.Buf = h.lend()
		} else {
			e.Payload = b[p.Body+p.Digest:]
		}
		h.step(e)
		return
	}
}
