package replica

import (
	"example.org/classicha.git/drbdd/replica/internal/currency"
	"example.org/classicha.git/drbdd/replica/internal/lag"
	"example.org/classicha.git/internal/wording"
)

// Delays describes what slows a volume down, in words for the operator. It is empty without Config.EvictAfter.
type Delays struct {
	Slow     string `json:",omitempty"` // a part that is slow, and still in use
	Evicted  string `json:",omitempty"` // why a copy is out of use; the daemon fills it in for a local disk other than the LastCopy
	Missing  string `json:",omitempty"` // The daemon names a disk here that was missing at the boot, also without EvictAfter.
	WaitsFor string `json:",omitempty"` // what the requests of applications are waiting for
	LastCopy bool   `json:",omitempty"` // The local disk will return without the peer, at the latest after a demotion.
}

const (
	isSlow   = "hangs or is very slow"
	slowPeer = "the peer's disk or the replication link " + isSlow
)

func (e *eviction) warns(c *lag.Copy) bool { return c.Delay() > e.limit/3 }

func (e *eviction) delays(v *volume) (d Delays) {
	if e.limit == 0 {
		return d
	}
	d.Slow = e.slowPart(v)
	if !e.evictedAt.IsZero() && !e.r.peer.up && e.r.net != nil {
		d.Evicted = slowPeer
	}
	if v.awaitsLastCopy() {
		d.Evicted, d.LastCopy = v.eviction.fault+", and holds the only current data", true
	}
	if v.count.Application > 0 {
		d.WaitsFor = e.waitsFor(v)
	}
	return d
}

func (e *eviction) slowPart(v *volume) string {
	switch {
	case e.warns(&e.local) && v == e.slowest && !v.dsk.gone():
		return "the disk " + v.dsk.name + " " + isSlow
	case e.warns(&e.peer) && e.r.peer.up:
		return slowPeer
	}
	return ""
}

func (e *eviction) waitsFor(v *volume) string {
	switch {
	case v.data.Holds(currency.FailureNotRecorded):
		return wording.WaitsForRecord
	case e.local.Waiting() && e.peer.Waiting():
		return wording.WaitsForBoth
	case e.local.Waiting():
		return wording.WaitsForDisk
	case e.peer.Waiting():
		return wording.WaitsForPeer
	}
	return ""
}
