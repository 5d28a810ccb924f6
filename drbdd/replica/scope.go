package replica

// scope is the lifetime that a callback belongs to: a connection, an attached disk, both, or a resync or verify.
//
// I/O, handlers and timers always end, even if the connection, disk or resync for which they were started
// is gone by then. A callback that ran then would act on the successor: it could, for example, finish a
// resync that has only just begun. So take the scope when the work starts, and pass the callback through do.
//
// A scope that has ended never becomes active again.
type scope struct {
	resource *Resource // not nil if the scope ends with the connection
	session  uint64    // the number of that connection
	disk     *backing  // not nil if the scope ends when this disk fails or is detached
	ended    *bool     // not nil if the scope also ends by a call of end
}

// connectionScope returns the scope of the present connection. Without a connection it has already ended.
func (r *Resource) connectionScope() scope { return scope{resource: r, session: r.peer.number} }

// scope returns the scope of the disk.
func (b *backing) scope() scope { return scope{disk: b} }

// connectedScope returns a scope that ends with the disk or with the present connection, whichever ends first.
func (b *backing) connectedScope() scope {
	s := b.v.r.connectionScope()
	s.disk = b
	return s
}

// jobScope returns a new scope for a resync or a verify. It ends with the disk, with the connection, or by a call of end.
func (b *backing) jobScope() scope {
	s := b.connectedScope()
	s.ended = new(bool)
	return s
}

// end ends a scope that jobScope has returned.
func (s scope) end() { *s.ended = true }

// active reports whether the scope has not ended yet.
func (s scope) active() bool {
	switch {
	case s.resource != nil && (!s.resource.peer.up || s.resource.peer.number != s.session):
		return false
	case s.disk != nil && s.disk.gone():
		return false
	}
	return s.ended == nil || !*s.ended
}

// do returns a callback that calls f, unless the scope has ended.
func (s scope) do(f func()) func() {
	return func() {
		if s.active() {
			f()
		}
	}
}

// doThen is like do, but the callback calls release afterwards, also if the scope has ended.
func (s scope) doThen(f, release func()) func() {
	return func() {
		if s.active() {
			f()
		}
		release()
	}
}

// doOr is like do, but the callback calls cancelled instead if the scope has ended.
func (s scope) doOr(f, cancelled func()) func() {
	return func() {
		if s.active() {
			f()
		} else {
			cancelled()
		}
	}
}

// doIfOK is like do for the result of a flush or a ping: the callback calls f only after a success.
func (s scope) doIfOK(f func()) func(ok bool) {
	return func(ok bool) {
		if ok && s.active() {
			f()
		}
	}
}
