package replica

import (
	"time"

	"example.org/classicha.git/drbdd/replica/state"
	"example.org/classicha.git/drbdd/wire"
)

// congestion looks, before a write is sent, whether too much is under way to a
// peer that cannot keep up (section 9.7).
func (v *volume) congestion() {
	r, b := v.r, v.dsk
	if !v.connected() || r.net.OnCongestion == Block || r.peer.dialect.Version < 96 {
		return
	}
	if v.st.Disk != wire.UpToDate || !v.replicates() { // which also excludes Ahead and Behind
		return
	}
	if r.net.OnCongestion == PullAhead && (v.data.TargetMayHaveEnded() || v.source.targetMayEnd()) {
		return // the target would end its resync unnoticed, and be good while it is on record as outdated
	}
	what := ""
	switch {
	case r.net.CongFill > 0 && r.tl.sectors >= r.net.CongFill:
		what = "fill"
	case uint32(b.meta.Log().Held()) >= r.net.CongExtents:
		what = "extents"
	default:
		return
	}
	v.logf(Info, "Congestion-%s threshold reached", what)
	if r.net.OnCongestion == DisconnectPeer {
		r.sched.Soon(r.disconnected)
		return
	}
	r.tl.next()
	v.apply(state.SetConn(wire.Ahead), false)
}

// leaveAhead begins to catch up once everything that was sent has arrived.
func (v *volume) leaveAhead() {
	r := v.r
	if v.st.Conn != wire.Ahead || v.due.catchUp.Pending() {
		return
	}
	v.due.catchUp = r.sched.After(time.Second, func() {
		if v.st.Conn == wire.Ahead && r.tl.sectors == 0 {
			v.startSource(causeCatchUp)
		}
	})
}
