package replica_test

import (
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/drbdd/metadata"
	"example.org/classicha.git/drbdd/metadata/chunksum"
	"example.org/classicha.git/drbdd/metadata/mdio"
	"example.org/classicha.git/drbdd/metadata/mdio/mdiotest"
	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/drbdd/replica/gi"
	"example.org/classicha.git/drbdd/wire"
)

var yesNo = map[string]bool{"yes": true, "no": false}

// event carries out a statement that gives the core an event other than a command. It reports whether it knows the name.
func (s *script) event(name string, a *args) bool {
	switch name {
	case "node":
		s.startNode(a, nil)
	case "restart": // The next daemon finds the stored super block, and no out-of-sync bits.
		super := s.stored.super
		s.startNode(a, &super)
	case "link-up":
		s.peerOptions(a)
		s.post(s.peer.connect())
	case "link-down":
		down := replica.Down{Cause: wire.NetworkFailure, Line: "the link is down"}
		choose(a, "cause", connNames, &down.Cause)
		s.post(down)
	case "recv":
		s.recv(a)
	case "recv-resync":
		for block := range a.parseNumber(a.next()) {
			s.post(packet(wire.CmdRSDataRequest, wire.BlockReq{Sector: block * 8, BlockID: wire.IDSyncer, Size: 4096}))
			s.step(packet(wire.CmdRSWriteAck, wire.BlockAck{Sector: block * 8, BlockID: wire.IDSyncer, Size: 4096}))
		}
	case "read", "write", "zero", "flush":
		s.request(name, a)
	case "grow":
		sectors := a.parseNumber(a.next())
		s.post(replica.Capacity{Backing: sectors, Usable: sectors, Layout: s.stored.layout})
	case "wait":
		s.wait(a.parseDuration(a.next()), maxSteps)
	case "advance":
		s.now = s.now.Add(a.parseDuration(a.next()))
	case "tick":
		s.post(replica.Tick{})
	default:
		return false
	}
	return true
}

func (s *script) request(name string, a *args) {
	q := replica.Request{Op: map[string]replica.Op{"read": replica.Read, "write": replica.Write, "zero": replica.Zero, "flush": replica.Flush}[name]}
	if q.Op != replica.Flush {
		q.Sector, q.Size, q.FUA = a.number("sector", 0), 4096, a.flag("fua")
	}
	if alias, ok := a.value("as"); ok {
		name = alias
	}
	s.postRequest(name, q)
}

// command returns the command of drbdsetup with that name, or nil if there is none.
func (s *script) command(name string, a *args) replica.Verb {
	switch name {
	case "primary":
		return replica.PrimaryCmd{Force: a.flag("force")}
	case "secondary":
		return replica.SecondaryCmd{Waits: a.flag("applications-wait")}
	case "attach":
		return s.attach(a, nil)
	case "detach":
		return replica.DetachCmd{Force: a.flag("force")}
	case "disk-options":
		return replica.DiskOptionsCmd{Options: diskOptions(a)}
	case "connect":
		return replica.Connect{Options: s.netOptions(a)}
	case "net-options":
		return replica.NetOptionsCmd{Options: s.netOptions(a)}
	case "disconnect":
		return replica.Disconnect{Force: a.flag("force")}
	case "resource-options":
		return replica.ResourceOptionsCmd{Options: replica.ResourceOptions{SuspendOnNoData: a.flag("on-no-data-accessible=suspend-io")}}
	case "new-minor":
		vol := int(a.number("volume", 0))
		return replica.NewMinor{Vol: vol, Minor: vol}
	case "new-current-uuid":
		return replica.NewCurrentUUID{Clear: a.flag("clear-bitmap")}
	case "resync-marked":
		return replica.ResyncMarked{KeepLocal: lookup(a, map[string]bool{"keep-local": true, "keep-peer": false}, a.next())}
	case "resize":
		sectors := a.parseNumber(a.next())
		return replica.Resize{
			Backing: sectors, Usable: sectors, Layout: s.stored.layout, AssumeClean: a.flag("assume-clean"), AssumePeer: a.flag("assume-peer-has-space"),
		}
	}
	return map[string]replica.Verb{
		"outdate": replica.Outdate{}, "verify": replica.Verify{}, "invalidate": replica.Invalidate{}, "invalidate-remote": replica.InvalidateRemote{},
		"suspend-io": replica.SuspendIO{On: true}, "resume-io": replica.SuspendIO{}, "pause-sync": replica.PauseSync{On: true},
		"abandon-io": replica.AbandonIO{}, "probe": replica.Probe{}, "peer-fenced": replica.PeerFenced{}, "retry-fencing": replica.RetryFencing{},
		"repair": replica.RepairCmd{Size: 4096},
	}[name]
}

// startNode replaces the host with a new one that has attached its disk and is looking for its peer.
func (s *script) startNode(a *args, super *metadata.Superblock) {
	// By default every write ends an epoch, so that a case can count the barriers.
	config := replica.Config{Name: "r0", StrictOrder: !a.flag("long-epochs"), RecordFailures: a.flag("records")}
	if a.flag("retires") {
		config.RetireAfter = 10 * time.Minute
	}
	if a.flag("evicts") {
		config.RecordFailures, config.EvictAfter = true, 6*time.Second
	}
	s.replaceHost(config)
	s.peerOptions(a)
	s.postCommand("new-minor", replica.NewMinor{Exposed: a.number("exposed", 0)})
	if !a.flag("diskless") {
		s.postCommand("attach", s.attach(a, super))
	}
	s.settle()
	s.postCommand("connect", replica.Connect{Options: s.netOptions(a)})
	s.settle()
	s.history = nil
}

func (s *script) replaceHost(config replica.Config) {
	where := s.where
	s.host = newHost(s.t, config)
	s.where, s.onAction = where, s.trace
	s.watched, s.unchecked = nil, nil
	s.net = replica.DefaultNetOptions()
	s.net.VerifyAlg, s.net.CsumsAlg = "crc32c", "crc32c"
}

// peerOptions changes the kind of peer for this and later connections.
func (s *script) peerOptions(a *args) {
	d := &s.peer.dialect
	choose(a, "peer", map[string]wire.Dialect{
		"kernel":     kernelDialect,
		"drbdd":      {Version: 101, Features: kernelDialect.Features, Ordered: true},
		"confirming": {Version: 101, Features: kernelDialect.Features, Ordered: true, Confirms: true},
		"drbd9":      {Version: 101, Features: kernelDialect.Features, Nine: true},
	}, d)
	if version := a.number("version", 0); version != 0 {
		*d = wire.Dialect{Version: int(version)}
	}
	choose(a, "features", map[string]wire.Feature{"all": wire.AllFeatures, "write-same": d.Features | wire.FeatWSame}, &d.Features)
	choose(a, "breaks-ties", yesNo, &s.peer.breakTies)
}

// netOptions changes the present options. The scripted peer always has the same ones.
func (s *script) netOptions(a *args) replica.NetOptions {
	o := &s.net
	choose(a, "protocol", map[string]byte{"A": 'A', "B": 'B', "C": 'C'}, &o.Protocol)
	choose(a, "allow-two-primaries", yesNo, &o.TwoPrimaries)
	choose(a, "discard-my-data", yesNo, &o.DiscardMyData)
	choose(a, "after-sb-1pri", byName(gi.DiscardSecondary), &o.AfterSB1P)
	choose(a, "on-congestion", map[string]replica.OnCongestion{"pull-ahead": replica.PullAhead}, &o.OnCongestion)
	algorithms := map[string]string{"none": "", "crc32c": "crc32c"}
	choose(a, "csums-alg", algorithms, &o.CsumsAlg)
	choose(a, "verify-alg", algorithms, &o.VerifyAlg)
	if timeout, ok := a.value("ping-timeout"); ok {
		o.PingTimeout = a.parseDuration(timeout)
	}
	o.CongExtents = uint32(a.number("congestion-extents", uint64(o.CongExtents)))
	return *o
}

// diskOptions starts from the defaults, not from the options of an earlier disk.
func diskOptions(a *args) replica.DiskOptions {
	o := replica.DefaultDiskOptions()
	choose(a, "fencing", map[string]replica.Fencing{
		"dont-care": replica.DontCare, "resource-only": replica.ResourceOnly, "resource-and-stonith": replica.ResourceAndStonith,
	}, &o.Fencing)
	choose(a, "on-io-error", map[string]replica.OnIOError{"pass_on": replica.PassOn}, &o.OnIOError)
	choose(a, "read-balancing", map[string]replica.ReadBalancing{"prefer-remote": replica.PreferRemote}, &o.Balancing)
	choose(a, "al-updates", yesNo, &o.ALUpdates)
	choose(a, "disk-flushes", yesNo, &o.Flushes)
	choose(a, "md-flushes", yesNo, &o.MDFlushes)
	o.ALExtents = uint32(a.number("al-extents", uint64(o.ALExtents)))
	if rate := a.number("resync-rate", 0); rate != 0 {
		o.PlanAhead, o.ResyncRate = 0, uint32(rate)
	}
	if timeout, ok := a.value("disk-timeout"); ok {
		o.DiskTimeout = a.parseDuration(timeout)
	}
	return o
}

// attach makes a disk with external metadata. Unless the arguments say otherwise, it is in sync with generation 0x1234.
func (s *script) attach(a *args, stored *metadata.Superblock) replica.Attach {
	c := newDisk(s.t)
	c.Vol, c.Options = int(a.number("volume", 0)), diskOptions(a)
	c.WriteThrough = a.flag("write-through")
	super := &c.Super
	if !a.flag("data=new") {
		flags := metadata.Consistent | metadata.WasUpToDate
		choose(a, "data", map[string]metadata.Flags{"good": flags, "outdated": metadata.Consistent, "inconsistent": 0}, &flags)
		super.Flags |= flags | flagsOf(a, superFlags)
		super.UUIDs, super.LaSizeSect = parseUUIDs(a), a.number("last-size", hostSectors)
		c.Bitmap.ClearAll()
	}
	if stored != nil {
		super.UUIDs, super.Flags, super.LaSizeSect = stored.UUIDs, stored.Flags, stored.LaSizeSect
		super.Confirmations = stored.Confirmations
	} else if record := parseConfirmations(a, ownDisk, peerDisk); record.Own.Counter != 0 {
		super.Confirmations = record
	}
	if a.flag("checksums") {
		c.Checksums.Known = &chunksum.Set{}
		c.Checksums.Known.Add(1)
		s.checksums = c.Checksums.Known
	}
	if a.flag("first-block-lost") {
		super.Lost = "\x00\xff"
	}
	for _, block := range a.blocks("marked") {
		c.Bitmap.Set(block, 1)
	}
	if blocks := a.blocks("undecided"); blocks != nil {
		var d metadata.Differences
		d.Add(metadata.Difference{First: blocks[0], N: uint64(len(blocks)), Protected: true})
		super.Differences, _ = d.Encode()
	}
	return c
}

func parseUUIDs(a *args) metadata.UUIDs {
	if all, ok := a.value("uuids"); ok {
		four := args{script: a.script, words: strings.Split(all, "/")}
		next := func() uint64 { return a.parseNumber(four.next()) }
		return metadata.UUIDs{Current: next(), Bitmap: next(), History0: next(), History1: next()}
	}
	return metadata.UUIDs{
		Current: a.number("current", 0x1234), Bitmap: a.number("bitmap", 0), History0: a.number("history0", 0), History1: a.number("history1", 0),
	}
}

// memory is a metadata device.
type memory []byte

func (m memory) ReadAt(p []byte, off int64) (int, error)  { return copy(p, m[off:]), nil }
func (m memory) WriteAt(p []byte, off int64) (int, error) { return copy(m[off:], p), nil }
func (m memory) Sync() error                              { return nil }

// newDisk attaches a disk whose metadata has just been created.
func newDisk(t *testing.T) replica.Attach {
	t.Helper()
	const size = 1 << 20
	device := make(memory, size)
	layout, err := metadata.NewLayout(metadata.FlexExternal, size, metadata.DefaultRing)
	if err != nil {
		t.Fatal(err)
	}
	if _, err = mdiotest.Create(device, layout, size, metadata.CreateOptions{DeviceUUID: 1}); err != nil {
		t.Fatal(err)
	}
	store, err := mdio.Attach(device, metadata.FlexExternal, size)
	if err != nil {
		t.Fatal(err)
	}
	bitmap, err := store.ReadBitmap(hostSectors)
	if err != nil {
		t.Fatal(err)
	}
	return replica.Attach{
		Super: store.Super, Layout: store.Layout, Bitmap: bitmap,
		Backing: hostSectors, Usable: hostSectors, MaxBioSize: 1 << 20, CanDiscard: true, Name: "disk",
	}
}
