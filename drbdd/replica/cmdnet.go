package replica

import (
	"slices"

	"example.org/classicha.git/drbdd/metadata"
	"example.org/classicha.git/drbdd/replica/state"
	"example.org/classicha.git/drbdd/wire"
)

// checkNet are the refusals of connect and net-options.
func (r *Resource) checkNet(o NetOptions) (code int, info []string) {
	switch {
	case !o.TwoPrimaries && r.bothPrimary():
		return errNeedTwoPrimaries, nil
	case o.TwoPrimaries && o.Protocol != 'C':
		return errNotProtoC, nil
	case o.DiscardMyData && r.role() == wire.Primary:
		return errDiscard, nil
	case r.fencePolicy() == ResourceAndStonith && o.Protocol == 'A':
		return errStonithProtA, nil
	case o.OnCongestion == PullAhead && o.Protocol != 'A':
		return errPullAheadProtA, nil
	}
	return 0, nil
}

// connect begins to look for the peer.
func (r *Resource) connect(id uint64, o NetOptions) {
	if r.net != nil {
		r.failed(id, errNetConfigured)
		return
	}
	if code, info := r.checkNet(o); code != 0 {
		r.failed(id, code, info...)
		return
	}
	r.net = &o
	for _, v := range r.vols {
		v.discardMyData = o.DiscardMyData
	}
	r.evict.trustPeer()
	r.setConn(wire.Unconnected)
	r.dial()
	r.reply(id, wire.Success)
}

// discarded ends the wish to discard this volume's data (connect --discard-my-data): it is for the next
// time that the nodes compare what they have, not for a split brain of later years.
func (v *volume) discarded() {
	v.discardMyData = false
	r := v.r
	if r.net == nil || !r.net.DiscardMyData || slices.ContainsFunc(r.vols, func(o *volume) bool { return o.discardMyData }) {
		return
	}
	n := *r.net
	n.DiscardMyData = false
	r.net = &n
}

// netOptions changes the options; on a running connection the peer is told where
// it matters.
func (r *Resource) netOptions(id uint64, o NetOptions) {
	if r.net == nil {
		r.failed(id, errInvalidRequest, "unknown connection")
		return
	}
	if code, info := r.checkNet(o); code != 0 {
		r.failed(id, code, info...)
		return
	}
	old := *r.net
	o.DiscardMyData, o.Tentative = old.DiscardMyData, old.Tentative
	told := sharedOptions(&o) != sharedOptions(&old)
	if r.peer.up && told && r.peer.dialect.Version < 100 {
		r.failed(id, errNeedAPV100)
		return
	}
	r.net = &o
	r.saveProtocol()
	r.evict.trustPeer()
	if r.peer.up {
		if told {
			r.tl.next()
			r.send(wire.DataSocket, 0, wire.CmdProtocolUpdate, r.ownProtocol(0))
			if o.IntegrityAlg != old.IntegrityAlg {
				r.peer.integrity[0] = o.IntegrityAlg
				r.do(Integrity{Send: r.peer.integrity[0], Recv: r.peer.integrity[1]})
			}
		}
		for _, v := range r.vols {
			v.sendSyncParam()
		}
	}
	r.reply(id, wire.Success)
}

// disconnect ends the connection, with the peer's consent if it is there.
func (r *Resource) disconnect(force bool, done func(wire.Result)) {
	if r.cs == wire.StandAlone {
		done(wire.Success)
		return
	}
	conn := state.SetConn(wire.Disconnecting)
	end := func(c state.Change) {
		if r.cs == wire.StandAlone {
			done(wire.Success)
			return
		}
		r.onStandAlone = append(r.onStandAlone, func() { done(wire.Success) })
		if c.Mask != conn.Mask {
			r.wideChange(c, true) // a disk may have failed meanwhile
		}
		r.disconnected()
	}
	if force {
		end(conn)
		return
	}
	r.afterLastRound(r.vols, func() { r.graceful(conn, end, done, 0) })
}

// outdated puts on record that the own disks are going to be old, before the peer
// is told to go on alone. It holds until the peer refuses, or the connection ends.
func (r *Resource) outdated(f func()) {
	wait := 1
	over := func() {
		if wait--; wait == 0 {
			f()
		}
	}
	for _, v := range r.vols {
		v.data.Disconnecting(true)
		if b := v.dsk; !b.gone() && b.meta.Flags().Has(metadata.WasUpToDate) {
			wait++
			b.deriveFlags()
			b.meta.SyncSuper(over)
		}
	}
	over()
}

// restoreFlags writes the super blocks again after the peer has refused to continue without a disk of this node.
func (r *Resource) restoreFlags() {
	for _, v := range r.vols {
		if b := v.dsk; !b.gone() {
			b.deriveFlags()
			v.dsk.meta.SyncSuperSoon()
		}
	}
}

// graceful tries the ways to leave in order: plainly; with the peer outdating
// itself, if fencing asks for it; outdating ourselves, if the peer does.
func (r *Resource) graceful(c state.Change, end func(state.Change), done func(wire.Result), tries int) {
	conn := state.SetConn(wire.Disconnecting)
	r.leave(c, func(rc wire.Result) {
		switch {
		case rc.Ok(), rc == wire.AlreadyStandAlone, r.cs == wire.StandAlone:
			end(c)
		case rc == wire.PrimaryNop && tries == 0:
			r.graceful(state.Join(conn, state.SetPDisk(wire.Outdated)), end, done, 1)
		case rc == wire.OutdateWoConn:
			r.graceful(conn, end, done, 2)
		case rc == wire.CWFailedByPeer && tries == 0 && r.peer.up:
			refused := func(rc wire.Result) {
				for _, v := range r.vols {
					v.data.Disconnecting(false)
				}
				r.restoreFlags()
				done(rc)
			}
			r.outdated(func() { r.graceful(state.Join(conn, state.SetDisk(wire.Outdated)), end, refused, 3) })
		case rc == wire.CWFailedByPeer && !r.peer.up && tries == 3:
			end(c) // the peer may have heard it, and go on alone
		case rc == wire.CWFailedByPeer && !r.peer.up: // it was lost meanwhile
			r.graceful(conn, end, done, 2)
		case tries == 3 && (rc == wire.IsDiskless || rc == wire.LowerThanOutdated):
			end(conn)
		case rc == wire.InTransientState && tries < 4:
			over := false
			r.retry(patience, func() bool {
				if over {
					return true
				}
				for _, v := range r.vols {
					if v.would(c) == wire.InTransientState {
						return false
					}
				}
				over = true
				r.graceful(c, end, done, 4)
				return true
			}, func() {
				if r.cs == wire.WFReportParams && r.peer.stateSent {
					end(conn) // a peer that does not end the handshake is not asked
					return
				}
				done(rc)
			})
		default:
			done(rc)
		}
	})
}
