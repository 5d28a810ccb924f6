package replica_test

import (
	"slices"
	"testing"
	"time"

	"example.org/classicha.git/drbdd/metadata"
	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/drbdd/wire"
)

// hanging is a node whose disk answers nothing. Its peer answers everything.
type hanging struct {
	*host
	got     map[uint64]replica.Errno
	replies int
	sent    []wire.Command
	hung    []replica.Event // what the disk answers when it returns
}

func hang(h *host) *hanging { return &hanging{host: h, got: map[uint64]replica.Errno{}} }

func (f *hanging) ev(evs ...replica.Event) {
	f.run(func(a replica.Action) bool {
		switch a := a.(type) {
		case replica.Disk:
			f.hung = append(f.hung, replica.DiskDone{ID: a.ID, OK: true})
			return true
		case replica.Meta:
			f.hung = append(f.hung, replica.MetaDone{ID: a.ID, OK: true})
			return true
		case replica.Complete:
			f.got[a.ID] = a.Err
		case replica.Reply:
			f.replies++
		case replica.Send:
			f.sent = append(f.sent, a.Cmd)
			f.peerAnswers(a)
		}
		return false
	}, evs...)
}

func (f *hanging) peerAnswers(s replica.Send) {
	hear := func(sock wire.Socket, cmd wire.Command, body wire.Body) {
		f.todo = append(f.todo, replica.Packet{Sock: sock, Cmd: cmd, Body: body})
	}
	switch b := s.Body.(type) {
	case wire.Data:
		hear(wire.MetaSocket, wire.CmdWriteAck, wire.BlockAck{Sector: b.Sector, BlockID: b.BlockID, Size: s.Size})
	case wire.Barrier:
		hear(wire.MetaSocket, wire.CmdBarrierAck, wire.BarrierAck{Number: b.Number, SetSize: 1})
	case wire.BlockReq:
		f.todo = append(f.todo, replica.Packet{Sock: wire.DataSocket, Cmd: wire.CmdDataReply, Buf: f.buf(), Size: b.Size,
			Body: wire.Data{Sector: b.Sector, BlockID: b.BlockID}})
	case wire.StateInfo:
		if b.State.Disk() == wire.Failed {
			hear(wire.DataSocket, wire.CmdUUIDs, wire.UUIDs{Current: 0x9876, Bitmap: 0x1234})
		}
	}
}

func (f *hanging) wait(d time.Duration) {
	for end := f.now.Add(d); f.now.Before(end); {
		f.now = f.now.Add(100 * time.Millisecond)
		f.ev(replica.Tick{})
	}
}

func appWrite(id, sector uint64) replica.Request {
	return replica.Request{ID: id, Op: replica.Write, Sector: sector, Size: 4096, Buf: 1<<40 + replica.Buf(id)}
}

func TestNothingWaitsForADiskThatWasGivenUp(t *testing.T) {
	const otherExtent = metadata.ExtentBits * 8
	waiters := map[string][]replica.Event{
		"a write to a hot extent": {appWrite(2, 8)},
		"a write to a new extent": {appWrite(2, otherExtent)},
		"overlapping writes":      {appWrite(2, 8), appWrite(3, 8)},
		"a read":                  {replica.Request{ID: 2, Op: replica.Read, Size: 4096, Buf: 1<<40 + 2}},
		"a flush":                 {replica.Request{ID: 2, Op: replica.Flush}},
	}
	for name, requests := range waiters {
		for _, timeout := range []time.Duration{0, time.Second} {
			o := replica.DefaultDiskOptions()
			o.DiskTimeout = timeout
			f := hang(newHostWith(t, true, o))
			f.primaryBy('C', dialect)
			f.watch = func(a replica.Action) {
				if s, ok := a.(replica.Send); ok {
					f.peerAnswers(s)
				}
			}
			f.step(appWrite(1, 0))
			f.watch = nil
			f.ev(requests...)
			if len(f.got) > 0 {
				t.Fatalf("%s was answered while the disk hangs: %v", name, f.got)
			}
			if timeout == 0 {
				f.ev(replica.Command{ID: 900, Do: replica.DetachCmd{Force: true}})
			}
			f.wait(timeout + 1500*time.Millisecond)
			for _, q := range requests {
				if err, ok := f.got[q.(replica.Request).ID]; !ok || err != replica.OK {
					t.Errorf("%s, disk-timeout %s: answers %v, want success", name, timeout, f.got)
				}
			}
			f.ev(f.hung...)
			if v := f.r.View().Volumes[0]; v.Disk != wire.Diskless || v.Conn != wire.Connected || timeout == 0 && f.replies != 1 {
				t.Errorf("%s, disk-timeout %s: %s %s, %d commands have ended", name, timeout, v.Conn, v.Disk, f.replies)
			}
		}
	}
}

// A demotion and an ordinary detach write metadata. detach --force ends them, too.
func TestCommandsEndWhenTheDiskIsGivenUp(t *testing.T) {
	for _, verb := range []replica.Verb{replica.SecondaryCmd{}, replica.DetachCmd{}} {
		f := hang(newHost(t, true))
		f.primaryBy('C', dialect)
		f.ev(replica.Command{ID: 900, Do: verb})
		f.wait(time.Second)
		if f.replies != 0 {
			t.Fatalf("%T has ended though the disk hangs", verb)
		}
		f.ev(replica.Command{ID: 901, Do: replica.DetachCmd{Force: true}})
		f.wait(1500 * time.Millisecond)
		if f.replies != 2 {
			t.Errorf("%T: %d of 2 commands have ended", verb, f.replies)
		}
	}
}

// A Secondary whose disk fails with writes in its cache stays connected. It acknowledges the barrier only after the
// Primary has read about the failure, and names the lost writes to a kernel.
func TestSecondaryDiskFailsWithinAnEpoch(t *testing.T) {
	f := newFlushedSecondary(t)
	f.busyPeer = true
	f.ev(f.write(8, false), barrier(2, false))
	f.want("ack 8", "flush")
	f.ev(replica.DiskDone{ID: f.open[0]})
	f.want("ack 8") // P_NEG_ACK
	f.ev(roundTripReply)
	f.want("promise 2")
	if v := f.r.View().Volumes[0]; v.Conn != wire.Connected || v.Disk != wire.Diskless {
		t.Errorf("the state is %s %s, want Connected Diskless", v.Conn, v.Disk)
	}
}

func TestHangingSecondaryRefusesItsWrites(t *testing.T) {
	s := newFlushedSecondary(t)
	f := hang(s.host)
	f.ev(s.write(8, false), barrier(2, false), replica.Command{ID: 900, Do: replica.DetachCmd{Force: true}})
	f.wait(1500 * time.Millisecond)
	if f.replies != 1 || !slices.Contains(f.sent, wire.CmdNegAck) || !slices.Contains(f.sent, wire.CmdBarrierAck) {
		t.Errorf("%d commands have ended, sent %v; want the detach to end, P_NEG_ACK and P_BARRIER_ACK", f.replies, f.sent)
	}
}
