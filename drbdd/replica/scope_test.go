package replica

import (
	"testing"

	"example.org/classicha.git/drbdd/metadata"
)

func TestScopes(t *testing.T) {
	for _, c := range []struct {
		name string
		then func(v *volume)
		// These tell whose callbacks still run afterwards.
		connection, disk, connected, resync bool
	}{
		{"nothing happens", func(*volume) {}, true, true, true, true},
		{"the resync ends", func(v *volume) { v.endResync() }, true, true, true, false},
		{"another resync begins", func(v *volume) { newResync(v) }, true, true, true, false},
		{"the disk fails", func(v *volume) { v.dsk.failed = true }, true, false, false, false},
		{"another disk is attached", func(v *volume) { v.dsk.failed, v.dsk = true, &backing{v: v} }, true, false, false, false},
		{"the connection is lost", func(v *volume) { v.r.peer = session{} }, false, true, false, false},
		{"the nodes reconnect", func(v *volume) { v.r.peer = session{up: true, number: 2} }, false, true, false, false},
	} {
		v := &volume{r: &Resource{peer: session{up: true, number: 1}}}
		v.dsk = testDisk(v, metadata.Superblock{}, nil)
		scopes := []scope{v.r.connectionScope(), v.dsk.scope(), v.dsk.connectedScope(), newResync(v).scope}
		c.then(v)
		for i, want := range []bool{c.connection, c.disk, c.connected, c.resync} {
			var ran, ranFirst, released bool
			scopes[i].do(func() { ran = true })()
			scopes[i].doThen(func() { ranFirst = !released }, func() { released = true })()
			var ranInstead, cancelled, afterSuccess, afterFailure bool
			scopes[i].doOr(func() { ranInstead = true }, func() { cancelled = true })()
			scopes[i].doIfOK(func() { afterSuccess = true })(true)
			scopes[i].doIfOK(func() { afterFailure = true })(false)
			if ranInstead != want || cancelled == want {
				t.Errorf("%s, scope %d: doOr ran %v and was cancelled %v; want it to run: %v", c.name, i, ranInstead, cancelled, want)
			}
			if afterSuccess != want || afterFailure {
				t.Errorf("%s, scope %d: doIfOK ran %v after a success and %v after a failure; want %v and false", c.name, i, afterSuccess, afterFailure, want)
			}
			if ran != want || ranFirst != want || !released {
				t.Errorf("%s, scope %d: do ran %v, doThen ran %v and released %v; want %v, %[6]v and true", c.name, i, ran, ranFirst, released, want)
			}
		}
	}
}

func TestScopeOfNoConnectionStaysEnded(t *testing.T) {
	r := &Resource{}
	s := r.connectionScope()
	r.peer = session{up: true, number: 1}
	if s.active() {
		t.Error("a scope that was taken without a connection belongs to the next connection")
	}
}
