package replica_test

import (
	"slices"
	"testing"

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

// The packets with which a real DRBD 9 starts a state change have the same effect as those of DRBD 8.4.
func TestRecordedNineLeads(t *testing.T) {
	for _, c := range []struct {
		scenario     string
		first        wire.Command
		nth, packets int
		expect       string
	}{
		{"promotion", wire.CmdConnStChgReq, 3, 2, "expect last send P_CONN_ST_CHG_REPLY: Success; expect conn=Connected peer=Primary pdsk=UpToDate"},
		{"verify", wire.CmdStateChgReq, 1, 5, "expect some send P_OV_REPLY; expect conn=VerifyT peer=Primary pdsk=UpToDate"},
		{"detach", wire.CmdStateChgReq, 1, 3, "expect last send P_STATE_CHG_REPLY: Success; expect conn=Connected peer=Secondary pdsk=Diskless"},
	} {
		t.Run(c.scenario, func(t *testing.T) {
			s := start(t, "start-pair peer=drbd9")
			for _, p := range saidByNine(t, c.scenario, c.first, c.nth)[:c.packets] {
				s.step(packet(p.Cmd, p.Body))
			}
			s.run("%s", c.expect)
		})
	}
}

// After a resize, DRBD 9 waits for a P_SIZES that it has not asked for.
func TestRecordedNineGrows(t *testing.T) {
	s := start(t, "start-pair peer=drbd9")
	sizes := slices.DeleteFunc(saidByNine(t, "resize", wire.CmdSizes, 1), func(p wire.Packet) bool { return p.Cmd != wire.CmdSizes })
	for _, p := range sizes { // The first packets have half of the disk, and the last one has all of it.
		s.run("forget")
		s.step(packet(p.Cmd, p.Body))
	}
	s.run("expect last send P_SIZES: size=32768; expect conn=WFSyncUUID")
}
