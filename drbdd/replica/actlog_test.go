package replica

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"example.org/classicha.git/drbdd/metadata"
	"example.org/classicha.git/drbdd/wire"
)

const testExtent = 8192 // sectors

// logCounter plays the disk and the peer of a connected Primary, and counts what makes the disk empty its cache.
type logCounter struct {
	r                     *Resource
	flushes, transactions int
	epoch                 uint32 // writes since the last barrier
	completed             int
}

func newLogCounter(t *testing.T, extents uint64) *logCounter {
	return &logCounter{r: connectedVolumeOf(t, wire.Primary, wire.Secondary, extents*testExtent).r}
}

// write takes a write to its completion.
func (c *logCounter) write(t *testing.T, sector uint64, size uint32) {
	t.Helper()
	want := c.completed + 1
	for events := []Event{Request{ID: 1, Op: Write, Sector: sector, Size: size, Buf: 1}}; len(events) > 0; events = events[1:] {
		for _, a := range c.r.Step(c.r.sched.Now(), events[0]) {
			if answer := c.answer(a); answer != nil {
				events = append(events, answer)
			}
		}
	}
	if c.completed != want {
		t.Fatalf("the write at sector %d does not complete", sector)
	}
}

func (c *logCounter) answer(a Action) Event {
	switch a := a.(type) {
	case Complete:
		c.completed++
	case Meta:
		if a.Sync == MetaFUA {
			c.transactions++
		} else {
			c.flushes++
		}
		return MetaDone{ID: a.ID, OK: true}
	case Disk:
		if a.Op == Flush || a.FUA {
			c.flushes++
		}
		return DiskDone{ID: a.ID, OK: true}
	case Send:
		switch body := a.Body.(type) {
		case wire.Data:
			c.epoch++
			return Packet{Sock: wire.MetaSocket, Cmd: wire.CmdWriteAck, Body: wire.BlockAck{BlockID: body.BlockID, Sector: body.Sector, Size: a.Size}}
		case wire.Barrier:
			ack := wire.BarrierAck{Number: body.Number, SetSize: c.epoch}
			c.epoch = 0
			return Packet{Sock: wire.MetaSocket, Cmd: wire.CmdBarrierAck, Body: ack}
		}
	}
	return nil
}

// A miss costs one write with FUA. One flush of the data covers all extents that are idle at that time.
func TestFlushesOfLogMisses(t *testing.T) {
	const misses = 10000
	c := newLogCounter(t, 25600)
	c.r.net.MaxEpochSize = 16
	for _, e := range rand.New(rand.NewPCG(1, 2)).Perm(25600)[:misses] {
		c.write(t, uint64(e)*testExtent+8, 4096)
	}
	t.Logf("%d misses: %d transactions, %d flushes", misses, c.transactions, c.flushes)
	if c.transactions != misses || c.flushes == 0 || c.flushes > misses/1000 {
		t.Errorf("%d misses cost %d transactions and %d flushes, want one transaction each and 1 to %d flushes", misses, c.transactions, c.flushes, misses/1000)
	}
}

func TestFlushesOfSequentialWrites(t *testing.T) {
	const mib = 16384 // more than three times what the log covers
	c := newLogCounter(t, 25600)
	for i := range uint64(mib) {
		c.write(t, i*2048, 1<<20)
	}
	t.Logf("%d MiB: %d transactions, %d flushes", mib, c.transactions, c.flushes)
	if got := float64(c.transactions+c.flushes) / mib; got > 0.03 {
		t.Errorf("%d transactions and %d flushes are %.3f for each MiB, want at most 0.03", c.transactions, c.flushes, got)
	}
}

func TestWarningIfTheMetadataLimitsTheLog(t *testing.T) {
	for _, c := range []struct {
		blocks  uint32
		extents uint64 // of the disk
		slots   uint32
		warns   bool
	}{{8, 6433, 6433, false}, {8, 6434, 6433, true}, {128, 100000, 65534, false}} {
		b := testDisk(newVolume(New(Config{Name: "r0"}, 1), 0, 0), metadata.Superblock{ALStripes: 1, ALStripeSize4k: c.blocks}, nil)
		b.usable, b.opts.ALExtents = c.extents*testExtent, metadata.ALMaxSlots
		if err := b.openActivityLog(); err != nil {
			t.Fatal(err)
		}
		warns := slices.ContainsFunc(b.v.r.out, func(a Action) bool {
			line, ok := a.(Log)
			return ok && strings.Contains(line.Text, "room for only 6433")
		})
		if b.opts.ALExtents != c.slots || warns != c.warns {
			t.Errorf("%+v: got %d slots, warning: %v", c, b.opts.ALExtents, warns)
		}
	}
}

func TestWarningAllowsForTheRecordBlock(t *testing.T) {
	b := testDisk(newVolume(New(Config{Name: "r0"}, 1), 0, 0), metadata.Superblock{RecordTag: 1, ALStripes: 1, ALStripeSize4k: 8}, nil)
	b.usable, b.opts.ALExtents = 5515*testExtent, metadata.ALMaxSlots
	if err := b.openActivityLog(); err != nil || !strings.Contains(fmt.Sprint(b.v.r.out), "room for only 5514") {
		t.Error(err, b.v.r.out)
	}
}
