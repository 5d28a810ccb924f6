package replica_test

import (
	"bytes"
	"slices"
	"testing"
	"time"

	"example.org/classicha.git/drbdd/metadata"
	"example.org/classicha.git/drbdd/metadata/chunksum"
	"example.org/classicha.git/drbdd/metadata/mdio"
	"example.org/classicha.git/drbdd/metadata/mdio/mdiotest"
	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/drbdd/replica/internal/tracetest"
	"example.org/classicha.git/drbdd/wire"
	"example.org/classicha.git/internal/sim"
)

// channel models a disk, or one direction of a link. Transfers pass it in order, and end latency after they have passed.
type channel struct {
	bytesPerSecond float64
	latency        time.Duration
	free           time.Duration // The last transfer has passed at this time.
}

// transfer returns how long a transfer takes that begins now.
func (c *channel) transfer(now time.Duration, size uint32) time.Duration {
	c.free = max(c.free, now) + time.Duration(float64(size)/c.bytesPerSecond*float64(time.Second))
	return c.free + c.latency - now
}

// timedSetup describes a pair whose disks and link take time.
type timedSetup struct {
	disk, link channel
	size       uint64 // This many bytes are resynced.
	empty      uint64 // This many bytes at the end of the source are zeroes.
	net        replica.NetOptions
	options    replica.DiskOptions
	evictAfter time.Duration
	scrubEvery time.Duration
	unordered  bool // Each node assumes that its peer, like a kernel, may let a read overtake a write.
	narrow     bool // The peer is drbdd 0.6.0.
}

func (s timedSetup) dialect() wire.Dialect {
	d := drbddPeer
	d.Ordered, d.Wide = !s.unordered, !s.unordered && !s.narrow
	return d
}

// timedPair runs two cores in simulated time. Unlike the simulation, it has no faults and no data: it measures speed.
type timedPair struct {
	*sim.World
	timedSetup
	t                   *testing.T
	source, target      *timedNode
	lastID              uint64
	hangUps, reconnects int
	ends                map[uint64]func() // These run when a request of the application is completed.
}

type timedNode struct {
	pair       *timedPair
	peer       *timedNode
	core       *replica.Resource
	recorder   tracetest.Recorder
	meta       memory
	known      *chunksum.Set
	tick       *sim.Timer
	disk, link channel
	sentBytes  uint64
	dialing    bool
	content    *content // It is nil unless the test needs data.
}

// startTimedResync returns a pair in the moment in which its full resync begins. The source is Primary.
func startTimedResync(t *testing.T, setup timedSetup) *timedPair {
	t.Helper()
	p := &timedPair{World: sim.NewWorld(1), timedSetup: setup, t: t, ends: map[uint64]func(){}}
	p.source, p.target = p.newNode(1), p.newNode(2)
	p.source.peer, p.target.peer = p.target, p.source
	p.source.command(replica.PrimaryCmd{Force: true})
	p.run(time.Second)
	p.source.command(replica.Connect{Options: p.net})
	p.target.command(replica.Connect{Options: p.net})
	p.source.step(replica.Up{Dialect: p.dialect(), Resolve: true})
	p.target.step(replica.Up{Dialect: p.dialect()})
	p.runUntil("the resync has begun", func(v replica.VolumeView) bool { return v.Conn == wire.SyncTarget })
	return p
}

func (p *timedPair) newNode(seed uint64) *timedNode {
	const metaSize = 1 << 20
	device := make(memory, metaSize)
	must := func(err error) {
		if err != nil {
			p.t.Fatal(err)
		}
	}
	layout, err := metadata.NewLayout(metadata.FlexExternal, metaSize, metadata.DefaultRing)
	must(err)
	_, err = mdiotest.Create(device, layout, metaSize, metadata.CreateOptions{DeviceUUID: seed})
	must(err)
	n := &timedNode{pair: p, meta: device, disk: p.disk, link: p.link, recorder: recorder(p.t, int(seed))}
	n.tick = p.NewTimer(func() { n.step(replica.Tick{}) })
	n.boot(seed, replica.NewMinor{}, &chunksum.Set{})
	return n
}

// boot starts a new core, and attaches the disk.
func (n *timedNode) boot(seed uint64, minor replica.NewMinor, known *chunksum.Set) {
	p := n.pair
	store, err := mdio.Attach(n.meta, metadata.FlexExternal, int64(len(n.meta)))
	if err == nil && store.Super.NeedApplyAL() {
		_, err = store.ApplyAL()
	}
	if err != nil {
		p.t.Fatal(err)
	}
	bitmap, err := store.ReadBitmap(p.size / 512)
	if err != nil {
		p.t.Fatal(err)
	}
	n.core = replica.New(replica.Config{Name: "r0", EvictAfter: p.evictAfter, ScrubEvery: p.scrubEvery}, seed)
	n.known = known
	n.command(minor)
	n.command(replica.Attach{
		Checksums: replica.Checksums{Token: seed, Known: known},
		Options:   p.options, Super: store.Super, Layout: store.Layout, Bitmap: bitmap,
		Backing: p.size / 512, Usable: p.size / 512, MaxBioSize: 1 << 20, CanDiscard: true, DiscardZeroes: true, Name: "disk",
	})
	p.run(time.Second)
}

func (p *timedPair) newID() uint64 {
	p.lastID++
	return p.lastID
}

func (p *timedPair) run(d time.Duration) { p.RunUntil(p.Now() + d) }

// runUntil runs until the target's volume satisfies a condition, and returns how long that took.
func (p *timedPair) runUntil(what string, done func(replica.VolumeView) bool) time.Duration {
	p.t.Helper()
	began := p.Now()
	for !done(p.target.volume()) {
		if p.run(time.Millisecond); p.Now()-began > time.Minute {
			p.t.Fatalf("not within a minute: %s; the target is %+v", what, p.target.volume())
		}
	}
	return p.Now() - began
}

// resyncRate runs for a time, and returns the speed of the resync in bytes per second.
func (p *timedPair) resyncRate(d time.Duration) float64 {
	p.t.Helper()
	before := p.target.volume().OOS
	p.run(d)
	after := p.target.volume()
	if after.Conn != wire.SyncTarget {
		p.t.Fatalf("the target is %s before the measurement has ended", after.Conn)
	}
	return float64(before-after.OOS) * 4096 / d.Seconds()
}

// timedWriter is an application that writes 4 KiB at a time.
type timedWriter struct {
	latencies []time.Duration
	stopped   bool
}

// startWriter starts an application with that many writes in flight, each of which is followed by a pause.
// It writes where the resync has begun, so that it clears hardly any out-of-sync bit.
func (p *timedPair) startWriter(depth uint64, pause time.Duration) *timedWriter {
	w := &timedWriter{}
	for block := range depth {
		var write func()
		write = func() {
			id, began := p.newID(), p.Now()
			p.ends[id] = func() {
				if w.latencies = append(w.latencies, p.Now()-began); !w.stopped {
					p.After(pause, write)
				}
			}
			p.source.step(replica.Request{ID: id, Op: replica.Write, Sector: block * 8, Size: 4096, Buf: replica.Buf(id)})
		}
		write()
	}
	return w
}

func (w *timedWriter) percentile(n int) time.Duration {
	return slices.Sorted(slices.Values(w.latencies))[len(w.latencies)*n/100]
}

func (n *timedNode) volume() replica.VolumeView { return n.core.View().Volumes[0] }

func (n *timedNode) command(verb replica.Verb) { n.step(replica.Command{ID: n.pair.newID(), Do: verb}) }

func (n *timedNode) after(d time.Duration, ev replica.Event) { n.pair.After(d, func() { n.step(ev) }) }

func (n *timedNode) step(ev replica.Event) {
	now := time.Unix(1e9, 0).Add(n.pair.Now())
	for _, a := range n.recorder.Add(n.core, now, n.core.Step(now, ev)) {
		n.perform(a)
	}
	if next := n.core.Next(); !next.IsZero() {
		n.tick.Reset(next.Sub(now))
	}
}

func (n *timedNode) perform(a replica.Action) {
	p := n.pair
	if n.content != nil && n.content.perform(a) {
		return
	}
	switch a := a.(type) {
	case replica.Disk:
		done := replica.DiskDone{ID: a.ID, OK: true}
		if a.Op == replica.Read {
			done.Buf, done.Zeroes = replica.Buf(p.newID()), a.WantZeroes && a.Sector*512 >= p.size-p.empty
		}
		if a.Digest != "" {
			done.Digest = []byte{1, 2, 3, 4} // Both disks hold the same data.
		}
		n.after(n.disk.transfer(p.Now(), a.Size), done)
	case replica.Meta:
		for _, w := range a.Writes {
			copy(n.meta[w.Off:], w.Data)
		}
		n.after(n.disk.transfer(p.Now(), 4096), replica.MetaDone{ID: a.ID, OK: true})
	case replica.Remember:
		n.after(0, replica.MetaDone{ID: a.ID, OK: true})
	case replica.RunHandler:
		n.after(0, replica.HandlerDone{ID: a.ID})
	case replica.HangUp:
		p.hangUps++
		n.link.free = 0
		n.peer.after(0, replica.Down{Cause: wire.BrokenPipe})
	case replica.Dial:
		n.redial()
	case replica.Send:
		n.send(a)
	case replica.Complete:
		if a.Err != replica.OK {
			p.t.Fatalf("a write has failed with error %d", a.Err)
		}
		p.After(0, p.ends[a.ID])
		delete(p.ends, a.ID)
	}
}

func (n *timedNode) send(s replica.Send) {
	const header = 100 // These are the bytes of Ethernet, IP, TCP and DRBD.
	packet := replica.Packet{Sock: s.Sock, Cmd: s.Cmd, Body: s.Body, Size: s.Size, Digest: bytes.Clone(s.Digest), Payload: bytes.Clone(s.Extra)}
	if s.Buf != 0 {
		packet.Buf = replica.Buf(n.pair.newID())
		if c := n.content; c != nil {
			c.buffers[packet.Buf] = c.buffers[s.Buf]
		}
	}
	n.sentBytes += uint64(header + s.Size)
	delay := n.link.latency // The small packets of the meta socket do not wait behind the data socket.
	if s.Sock == wire.DataSocket {
		delay = n.link.transfer(n.pair.Now(), header+s.Size)
	}
	hangUps := n.pair.hangUps
	n.pair.After(delay, func() {
		if n.pair.hangUps == hangUps {
			n.peer.step(packet)
		}
	})
	if s.Token != 0 {
		n.after(0, replica.Sent{Token: s.Token})
	}
}

// redial connects the nodes again after a HangUp, once both want that.
func (n *timedNode) redial() {
	if n.dialing = n.pair.hangUps > 0; n.dialing && n.peer.dialing {
		n.dialing, n.peer.dialing = false, false
		n.pair.reconnects++
		n.after(0, replica.Up{Dialect: n.pair.dialect(), Resolve: true})
		n.peer.after(0, replica.Up{Dialect: n.pair.dialect()})
	}
}
