package replica_test

import (
	"fmt"
	"slices"
	"testing"

	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/drbdd/wire"
	"example.org/classicha.git/drbdd/wire/recorded"
	"example.org/classicha.git/drbdd/wire/wiretest"
)

// saidByNine is what DRBD 9.3.3 sent on the data socket, from its nth packet of a kind on.
func saidByNine(t *testing.T, scenario string, first wire.Command, nth int) (said []wire.Packet) {
	t.Helper()
	b := recorded.NineFiles()["nine_leads_"+scenario+".b2a.data.bin"]
	for dec := wiretest.NewDecoder(wire.DataSocket, wire.Dialect{Version: 101, Features: wire.AllFeatures}); len(b) > 0; {
		p, n, err := dec.Next(b)
		if err != nil {
			t.Fatal(err)
		}
		if b = b[n:]; p.Cmd == first {
			nth--
		}
		if nth <= 0 {
			said = append(said, p)
		}
	}
	return said
}

// What the real one says when it leads is said to a node that is in sync with it.
func TestRecordedNineLeads(t *testing.T) {
	for _, c := range []struct {
		scenario     string
		first        wire.Command
		nth, packets int
		answer       wire.Command
		want         string // connection, role and disk of the peer
	}{
		{"promotion", wire.CmdConnStChgReq, 3, 2, wire.CmdConnStChgReply, "Connected Primary UpToDate"},
		{"verify", wire.CmdStateChgReq, 1, 5, wire.CmdOVReply, "VerifyT Primary UpToDate"},
		{"detach", wire.CmdStateChgReq, 1, 3, wire.CmdStateChgReply, "Connected Secondary Diskless"},
	} {
		h, sent := meetsNine(t, replica.DontCare)
		for _, p := range saidByNine(t, c.scenario, c.first, c.nth)[:c.packets] {
			h.hear(p.Cmd, p.Body)
		}
		if r, ok := last(t, sent, c.answer).Body.(wire.StateReply); ok && r.Result != wire.Success {
			t.Errorf("%s: answered with %d", c.scenario, r.Result)
		}
		if v := h.r.View().Volumes[0]; fmt.Sprint(v.Conn, v.Peer, v.Pdsk) != c.want {
			t.Errorf("%s: it is %s %s %s, want %s", c.scenario, v.Conn, v.Peer, v.Pdsk, c.want)
		}
	}
}

// When it has grown it waits for an answer that it does not ask for.
func TestRecordedNineGrows(t *testing.T) {
	h, sent := meetsNine(t, replica.DontCare)
	sizes := slices.DeleteFunc(saidByNine(t, "resize", wire.CmdSizes, 1), func(p wire.Packet) bool { return p.Cmd != wire.CmdSizes })
	for _, p := range sizes { // half of the disk, and at last all of it
		*sent = nil
		h.hear(p.Cmd, p.Body)
	}
	if s := last(t, sent, wire.CmdSizes).Body.(wire.Sizes); s.CSize != hostSectors || h.r.View().Volumes[0].Conn != wire.WFSyncUUID {
		t.Errorf("the answer is %+v, and it is %s", s, h.r.View().Volumes[0].Conn)
	}
}
