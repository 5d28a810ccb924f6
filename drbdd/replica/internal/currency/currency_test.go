package currency_test

import (
	"strings"
	"testing"

	"example.org/classicha.git/drbdd/metadata"
	"example.org/classicha.git/drbdd/replica/internal/currency"
	"example.org/classicha.git/drbdd/replica/state"
	"example.org/classicha.git/drbdd/wire"
)

// These are UUIDs of three generations, oldest first.
const (
	older   = 0x1000
	current = 0x2000
	newer   = 0x3000
)

// parse reads a state as /proc/drbd shows it: "Connected Primary/Secondary UpToDate/UpToDate".
func parse(text string) state.State {
	words := strings.Fields(strings.ReplaceAll(text, "/", " "))
	return state.State{
		Conn: named[wire.ConnState](words[0]), Role: named[wire.Role](words[1]), Peer: named[wire.Role](words[2]),
		Disk: named[wire.DiskState](words[3]), PDisk: named[wire.DiskState](words[4]),
	}
}

func named[T interface {
	~uint8
	String() string
}](name string) T {
	for x := T(0); x < 32; x++ {
		if x.String() == name {
			return x
		}
	}
	panic(name + " is not a state")
}

// volume returns a volume in a state, whose super block is that of an UpToDate disk with the same generation as the peer's.
func volume(text string) currency.Volume {
	s := parse(text)
	return currency.Volume{
		State: s, HasDisk: s.Disk > wire.Failed, Flags: metadata.Consistent | metadata.WasUpToDate,
		UUIDs: metadata.UUIDs{Current: current}, PeerUUIDs: &wire.UUIDs{Current: current}, PeerReported: s.PDisk,
	}
}

// history is what has happened before a decision.
type history func(f *currency.Facts, v *currency.Volume)

func (h history) on(text string) (*currency.Facts, currency.Volume) {
	f, v := &currency.Facts{}, volume(text)
	f.Expose(current)
	if h != nil {
		h(f, &v)
	}
	return f, v
}

// ahead gives the local disk a generation that the peer lacks.
func ahead(_ *currency.Facts, v *currency.Volume) { v.UUIDs.Bitmap = older }

// metFrozenPrimary is an Outdated disk that has met a suspended Primary with out-of-sync blocks.
func metFrozenPrimary(f *currency.Facts, _ *currency.Volume) {
	f.MetPeer(wire.Outdated, state.State{Role: wire.Primary, SuspFen: true}, &wire.UUIDs{DirtyBits: 1})
}

// outdatedSource is an Outdated disk that a handshake has chosen as the source.
func outdatedSource(f *currency.Facts, v *currency.Volume) {
	ahead(f, v)
	f.HandshakeDecided(volume("WFReportParams Secondary/Unknown Outdated/DUnknown"), wire.WFBitMapS, false)
}

// lostUnsentWrites is a Primary whose disk has failed with out-of-sync blocks.
func lostUnsentWrites(f *currency.Facts, _ *currency.Volume) {
	before := volume("Connected Primary/Secondary UpToDate/UpToDate")
	before.OutOfSync = true
	f.StateChanged(before.State)
	f.DiskDegraded(before)
}

func then(steps ...history) history {
	return func(f *currency.Facts, v *currency.Volume) {
		for _, step := range steps {
			step(f, v)
		}
	}
}

// event makes a history of a method without arguments.
func event(method func(*currency.Facts)) history {
	return func(f *currency.Facts, _ *currency.Volume) { method(f) }
}

const (
	inSync   = "Connected Secondary/Primary UpToDate/UpToDate"
	serving  = "Connected Primary/Secondary UpToDate/UpToDate"
	alone    = "WFConnection Primary/Unknown UpToDate/DUnknown"
	fenced   = "WFConnection Primary/Unknown UpToDate/Outdated"
	source   = "SyncSource Primary/Secondary UpToDate/Inconsistent"
	target   = "SyncTarget Secondary/Primary Inconsistent/UpToDate"
	diskless = "Connected Primary/Secondary Diskless/UpToDate"
)

func TestPromotionFlags(t *testing.T) {
	const (
		upToDate = metadata.WasUpToDate
		both     = metadata.WasUpToDate | metadata.PeerOutdated
	)
	detaching := func(asked bool) history { return func(f *currency.Facts, _ *currency.Volume) { f.Detaching(asked) } }
	disconnecting := func(f *currency.Facts, _ *currency.Volume) { f.Disconnecting(true) }
	began := func(inSync bool) history {
		return func(f *currency.Facts, v *currency.Volume) { ahead(f, v); f.SourceBegan(inSync) }
	}
	fails := func(f *currency.Facts, v *currency.Volume) { f.DiskFailed(*v, v.Flags, true) }
	attaches := func(f *currency.Facts, _ *currency.Volume) { f.DiskAttached(&metadata.Superblock{}, false) }
	flagged := func(_ *currency.Facts, v *currency.Volume) { v.Flags |= metadata.PeerOutdated }
	for _, c := range []struct {
		name, state string
		history     history
		want        metadata.Flags
	}{
		{"both disks are good", inSync, nil, upToDate},
		{"the disk is outdated", "WFConnection Secondary/Unknown Outdated/DUnknown", nil, 0},
		{"the peer is asked to allow a detach", inSync, detaching(true), 0},
		{"the peer has refused the detach", inSync, then(detaching(true), detaching(false)), upToDate},
		{"the next disk is not being detached", inSync, then(detaching(true), attaches), upToDate},
		{"the peer is asked to continue alone", inSync, disconnecting, 0},
		{"the node was outdated without a disk", "StandAlone Secondary/Unknown Attaching/DUnknown", event((*currency.Facts).OutdatedWhileDetached), 0},
		{"an earlier disk has recorded that", "StandAlone Secondary/Unknown Attaching/DUnknown",
			then(event((*currency.Facts).OutdatedWhileDetached), event((*currency.Facts).AttachPersisted)), upToDate},
		{"the disk fails beside a good peer", "Connected Primary/Secondary Failed/UpToDate", fails, 0},
		{"the only disk fails", "WFConnection Primary/Unknown Failed/Outdated", then(flagged, fails), both},
		{"a frozen Primary may have newer blocks", inSync, metFrozenPrimary, 0},
		{"that Primary has written here", inSync, then(metFrozenPrimary, event((*currency.Facts).PeerWrote)), upToDate},
		{"the peer has not agreed to an outdated source", "WFBitMapS Secondary/Secondary UpToDate/Inconsistent", outdatedSource, 0},
		{"the peer has agreed", "WFBitMapS Secondary/Secondary UpToDate/Inconsistent", then(outdatedSource, event((*currency.Facts).TargetAgreed)), both},
		{"the fenced peer still has this generation", fenced, nil, upToDate},
		{"the fenced peer lacks this generation", fenced, ahead, both},
		{"the flag is on disk already", fenced, flagged, both},
		{"the outdated peer calls itself good", "Connected Primary/Secondary UpToDate/Outdated",
			then(ahead, flagged, func(_ *currency.Facts, v *currency.Volume) { v.PeerReported = wire.UpToDate }), upToDate},
		{"the target knows of the resync", source, began(false), both},
		{"the target may not know of the resync", source, began(true), upToDate},
		{"the target has requested a block", source, then(began(true), event((*currency.Facts).TargetAnswered)), both},
		{"the target may have finished", source, then(began(false), flagged, event((*currency.Facts).LastPingAnswered)), upToDate},
		{"the target lacks blocks", target, nil, 0},
		{"the target has everything", target, event((*currency.Facts).TargetComplete), upToDate},
		{"it is promoted while that is written", "SyncTarget Primary/Secondary Inconsistent/UpToDate", event((*currency.Facts).TargetComplete), upToDate},
		{"it loses the peer while that is written", "NetworkFailure Secondary/Unknown Inconsistent/DUnknown", event((*currency.Facts).TargetComplete), 0},
	} {
		f, v := c.history.on(c.state)
		if got := f.Flags(v) & both; got != c.want {
			t.Errorf("%s: the flags are %s, want %s", c.name, got, c.want)
		}
	}
}

func TestFailedDiskHoldsAcknowledgements(t *testing.T) {
	const good = metadata.Consistent | metadata.WasUpToDate
	for _, c := range []struct {
		name, state     string
		flags, written  metadata.Flags
		writable, holds bool
	}{
		{"the peer continues alone", "Connected Primary/Secondary Failed/UpToDate", good, good, true, true},
		{"the metadata has failed too", "Connected Primary/Secondary Failed/UpToDate", good, good, false, false},
		{"the disk is outdated on disk", "Connected Primary/Secondary Failed/UpToDate", metadata.Consistent, metadata.Consistent, true, false},
		{"there is no peer", "StandAlone Primary/Unknown Failed/DUnknown", good, good, true, false},
		{"an outdate has not been written", "StandAlone Secondary/Unknown Failed/DUnknown", metadata.Consistent, good, true, true},
	} {
		var f currency.Facts
		v := volume(c.state)
		v.Flags = c.flags
		if got := f.DiskFailed(v, c.written, c.writable); got != c.holds || f.Holds(currency.FailureNotOnDisk) != c.holds {
			t.Errorf("%s: DiskFailed returns %v with hold %s, want %v", c.name, got, f.FirstHold(), c.holds)
		}
	}
}

func TestAckBlocker(t *testing.T) {
	const (
		none = currency.None
		hold = currency.NewUUIDNotOnDisk
	)
	write := func(local, peer currency.Part) currency.Request { return currency.Request{Local: local, Peer: peer} }
	async := func(local currency.Part) currency.Request {
		return currency.Request{Local: local, Peer: currency.Received, Async: true}
	}
	frozen := parse(alone)
	frozen.SuspFen = true
	paused := parse(alone)
	paused.Susp = true
	for _, c := range []struct {
		name             string
		state            state.State
		request          currency.Request
		want, duringHold currency.Reason
	}{
		{"both disks have it", parse(serving), write(currency.Written, currency.Written), none, none},
		{"it waits for its turn", parse(serving), currency.Request{Waiting: true}, currency.NotIssued, currency.NotIssued},
		{"the local disk is slow", parse(serving), write(currency.Pending, currency.Written), currency.LocalDiskPending, currency.LocalDiskPending},
		{"the peer is slow", parse(serving), write(currency.Written, currency.Pending), currency.PeerPending, currency.PeerPending},
		{"the other Primary refuses", parse(serving), write(currency.Written, currency.Refused), currency.Conflict, currency.Conflict},
		{"protocol C needs the peer's disk", parse(serving), write(currency.Written, currency.Received), currency.PeerDiskPending, currency.PeerDiskPending},
		{"protocol B does not", parse(serving), async(currency.Written), none, none},
		{"unless the local write has failed", parse(serving), async(currency.Failed), currency.PeerDiskPending, currency.PeerDiskPending},
		{"or the local disk is gone", parse(diskless), async(currency.Written), currency.PeerDiskPending, currency.PeerDiskPending},
		{"only the local disk has it", parse(fenced), write(currency.Written, currency.Failed), none, hold},
		{"only the peer has it", parse(diskless), write(currency.Unused, currency.Written), none, hold},
		{"the peer is being fenced", frozen, write(currency.Written, currency.Unused), currency.PeerMayTakeOver, currency.PeerMayTakeOver},
		{"the peer was lost during suspend-io", paused, write(currency.Written, currency.Failed), currency.PeerMayTakeOver, currency.PeerMayTakeOver},
		{"it was issued alone before suspend-io", paused, write(currency.Written, currency.Unused), none, hold},
		{"only a sync target has it", parse(source), write(currency.Failed, currency.Written), currency.NoGoodCopy, currency.NoGoodCopy},
		{"an old peer must flush it", parse(serving), currency.Request{Local: currency.Written, Peer: currency.Written, NeedsPeerFlush: true},
			currency.PeerFlushPending, currency.PeerFlushPending},
		{"a flush of both disks", parse(serving), currency.Request{Kind: currency.Flush}, none, none},
		{"a flush with two Primaries", parse(serving), currency.Request{Kind: currency.Flush, TwoPrimaries: true}, none, hold},
		{"a flush without the peer", parse(fenced), currency.Request{Kind: currency.Flush}, none, hold},
		{"a flush without a disk", parse(diskless), currency.Request{Kind: currency.Flush}, none, hold},
		{"a write of a peer with a disk", parse(inSync), currency.Request{Kind: currency.PeerWrite}, none, none},
		{"a write of a peer without one", parse("Connected Secondary/Primary UpToDate/Diskless"), currency.Request{Kind: currency.PeerWrite}, none, hold},
	} {
		var f currency.Facts
		if got := f.AckBlocker(c.state, c.request); got != c.want {
			t.Errorf("%s: the reason is %s, want %s", c.name, got, c.want)
		}
		f.Hold(hold)
		if got := f.AckBlocker(c.state, c.request); got != c.duringHold {
			t.Errorf("%s, during a hold: the reason is %s, want %s", c.name, got, c.duringHold)
		}
	}
}

func TestEachHoldNeedsItsOwnRelease(t *testing.T) {
	var f currency.Facts
	var holds []currency.Reason
	for r := currency.None; r <= currency.PeerFlushPending; r++ {
		if r.String() == "" {
			t.Errorf("reason %d has no name", r)
		}
		if r.IsHold() {
			holds = append(holds, r, r)
			f.Hold(r)
			f.Hold(r)
		}
	}
	for _, r := range holds {
		if got := f.FirstHold(); got != r {
			t.Fatalf("the first hold is %s, want %s", got, r)
		}
		f.Release(r)
	}
	if got := f.FirstHold(); got != currency.None || len(holds) == 0 {
		t.Errorf("after %d releases the first hold is %s, want None", len(holds), got)
	}
	defer func() {
		if recover() == nil {
			t.Error("a release without a hold does not panic")
		}
	}()
	f.Release(currency.PeerNotOutdated)
}

func TestDiverges(t *testing.T) {
	for _, c := range []struct {
		name, from, to string
		want           bool
	}{
		{"a Primary loses its peer", serving, alone, true},
		{"a source loses its peer before the first block", "WFBitMapS Primary/Secondary UpToDate/Outdated", fenced, true},
		{"a Secondary loses its peer", inSync, "WFConnection Secondary/Unknown UpToDate/DUnknown", false},
		{"the peer is fenced", alone, fenced, true},
		{"the Secondary's disk fails", serving, "Connected Primary/Secondary UpToDate/Failed", true},
		{"the Primary's disk fails", inSync, "Connected Secondary/Primary UpToDate/Failed", true},
		{"a disk fails between two Secondaries", "Connected Secondary/Secondary UpToDate/UpToDate", "Connected Secondary/Secondary UpToDate/Failed", false},
		{"a diskless peer is promoted", "Connected Secondary/Secondary UpToDate/Diskless", "Connected Secondary/Primary UpToDate/Diskless", true},
		{"a Secondary meets a diskless Primary", "WFReportParams Secondary/Unknown UpToDate/DUnknown", "Connected Secondary/Primary UpToDate/Diskless", false},
		{"a Primary alone has its disk back", "WFConnection Primary/Unknown Attaching/DUnknown", alone, true},
		{"a Primary without a good disk loses its peer", diskless, "WFConnection Primary/Unknown Diskless/DUnknown", false},
		{"a Primary alone looks for its peer again", "Unconnected Primary/Unknown UpToDate/DUnknown", alone, false},
	} {
		if got := currency.Diverges(parse(c.from), parse(c.to)); got != c.want {
			t.Errorf("%s: Diverges is %v, want %v", c.name, got, c.want)
		}
	}
}

func TestSharedGeneration(t *testing.T) {
	syncUUID := func(f *currency.Facts, v *currency.Volume) { f.SyncUUIDMade(*v); ahead(f, v) }
	for _, c := range []struct {
		name    string
		history history
		shared  bool
		newer   string
	}{
		{"the nodes were in sync", nil, true, ""},
		{"this node has continued alone", ahead, false, "the peer's disk is out of sync"},
		{"the target may have finished its resync", then(ahead, event((*currency.Facts).LastPingAnswered)), true, ""},
		{"the target has reported that it failed", then(ahead, event((*currency.Facts).LastPingAnswered), event((*currency.Facts).TargetReported)), false, "the peer's disk is out of sync"},
		{"the peer may not have the sync UUID", syncUUID, true, "the peer's disk is out of sync"},
		{"the peer has the sync UUID", then(syncUUID, event((*currency.Facts).TargetHasSyncUUID)), false, "the peer's disk is out of sync"},
	} {
		f, v := c.history.on(alone)
		if got := f.Shared(v); got != c.shared {
			t.Errorf("%s: Shared is %v, want %v", c.name, got, c.shared)
		}
		if got := f.NewerThanPeer(v); got != c.newer {
			t.Errorf("%s: NewerThanPeer is %q, want %q", c.name, got, c.newer)
		}
		f.DeferGeneration()
		if first, second := f.Resuming(v, false), f.Resuming(v, false); first != c.shared || second {
			t.Errorf("%s: a deferred generation begins at the first resume: %v, and at the second: %v; want %v and false", c.name, first, second, c.shared)
		}
		if c.shared && (f.Rotate(&v.UUIDs, newer, true) || f.Shared(v) || v.UUIDs.Bitmap != current) {
			t.Errorf("%s: after a rotation the UUIDs are %x and Shared is %v, want the old generation as bitmap UUID and false", c.name, v.UUIDs, f.Shared(v))
		}
	}
}

func TestProvisionalDiskWithoutPeer(t *testing.T) {
	const lost = "NetworkFailure Secondary/Unknown UpToDate/DUnknown"
	for _, c := range []struct {
		name, state string
		history     history
		want        state.Change
	}{
		{"the disk was UpToDate before", lost, nil, state.Change{}},
		{"it was to be the source", lost, outdatedSource, state.Join(state.SetDisk(wire.Outdated), state.SetPDisk(wire.DUnknown))},
		{"it had met a frozen Primary", lost, metFrozenPrimary, state.SetDisk(wire.Outdated)},
		{"that was in an earlier connection", lost, then(metFrozenPrimary, event((*currency.Facts).ConnectionEnded)), state.Change{}},
		{"the node has been promoted", alone, metFrozenPrimary, state.Change{}},
	} {
		if f, v := c.history.on(c.state); f.WithoutPeer(v) != c.want {
			t.Errorf("%s: the change is %+v, want %+v", c.name, f.WithoutPeer(v), c.want)
		}
	}
}

// TestSeen checks what the next daemon looks for. The lowest bit says that applications saw it on the local disk.
func TestSeen(t *testing.T) {
	const OnlyHere = 1
	begins := func(f *currency.Facts, _ *currency.Volume) { f.GenerationBegan(newer, current) }
	persisted := func(f *currency.Facts, _ *currency.Volume) { f.GenerationPersisted(newer) }
	for _, c := range []struct {
		name, state string
		history     history
		unconfirmed bool
		want        uint64
	}{
		{"nothing has happened", serving, nil, false, current},
		{"the new generation may not reach the disk", alone, begins, false, current | 1},
		{"it is on disk", alone, then(begins, persisted), false, newer},
		{"the peer can lose acknowledged writes", serving, nil, true, OnlyHere},
		{"only the failed disk has some writes", diskless, lostUnsentWrites, false, OnlyHere},
		{"the Primary works with the peer's disk", diskless, func(f *currency.Facts, _ *currency.Volume) { f.Expose(current | 1) }, false, current},
		{"applications of the previous daemon wait", inSync, func(f *currency.Facts, _ *currency.Volume) { f.Await(older) }, false, older},
	} {
		if f, v := c.history.on(c.state); f.Seen(v.Role, v.Disk, c.unconfirmed) != c.want {
			t.Errorf("%s: Seen is %#x, want %#x", c.name, f.Seen(v.Role, v.Disk, c.unconfirmed), c.want)
		}
	}
}

func TestLacksAwaited(t *testing.T) {
	const (
		withDisk    = "WFConnection Secondary/Unknown UpToDate/DUnknown"
		withoutDisk = "Connected Secondary/Primary Diskless/UpToDate"
	)
	secondPrimary := func(_ *currency.Facts, v *currency.Volume) { v.TwoPrimaries, v.PeerUUIDs.Bitmap = true, older }
	for _, c := range []struct {
		name, state string
		history     history
		awaited     uint64
		want        bool
	}{
		{"nobody waits", withDisk, nil, 0, false},
		{"the disk has the generation", withDisk, nil, current, false},
		{"the disk has another one", withDisk, nil, newer, true},
		{"the disk continued from what they saw on it", withDisk, ahead, older | 1, false},
		{"the disk continued from what they saw on the peer", withDisk, ahead, older, true},
		{"only the local disk will do, and it is there", withDisk, nil, 1, false},
		{"only the local disk will do, and it is gone", withoutDisk, nil, 1, true},
		{"the peer has the generation", withoutDisk, nil, current, false},
		{"the peer has continued", withoutDisk, nil, older, true},
		{"a second Primary has continued", withoutDisk, secondPrimary, older, false},
	} {
		f, v := c.history.on(c.state)
		f.Await(c.awaited)
		if got := f.LacksAwaited(v, false); got != c.want {
			t.Errorf("%s: LacksAwaited is %v, want %v", c.name, got, c.want)
		}
	}
}

func TestRefusals(t *testing.T) {
	peerContinued := func(_ *currency.Facts, v *currency.Volume) { v.PeerUUIDs.Current = newer }
	waits := func(f *currency.Facts, _ *currency.Volume) { f.Await(current) }
	for _, c := range []struct {
		name, state  string
		history      history
		peer, resync string // how each refusal begins; "" if there is none
	}{
		{"a Secondary takes any data", "WFReportParams Secondary/Unknown Inconsistent/DUnknown", peerContinued, "", ""},
		{"unless applications wait", "WFReportParams Secondary/Unknown UpToDate/DUnknown", then(waits, peerContinued), "", "Applications are waiting"},
		{"a Primary finds its data on the peer", "WFReportParams Primary/Unknown Inconsistent/DUnknown", nil, "", ""},
		{"the peer has continued meanwhile", "WFReportParams Primary/Unknown Inconsistent/DUnknown", peerContinued, "Can only connect", "Applications are using"},
		{"a good disk is left to rr-conflict", "WFReportParams Primary/Unknown UpToDate/DUnknown", peerContinued, "", ""},
		{"the peer lacks writes of the failed disk", "WFReportParams Primary/Unknown Diskless/DUnknown", lostUnsentWrites, "The peer lacks", ""},
		{"that disk is attached again", "WFReportParams Primary/Unknown Outdated/DUnknown", lostUnsentWrites, "", "The peer lacks"},
	} {
		f, v := c.history.on(c.state)
		for _, x := range [][2]string{{f.RefusesPeer(v, v.PeerUUIDs.Current), c.peer}, {f.RefusesResync(v, false), c.resync}} {
			if got, want := x[0], x[1]; !strings.HasPrefix(got, want) || (got == "") != (want == "") {
				t.Errorf("%s: a refusal is %q, want %q", c.name, got, want)
			}
		}
	}
}
