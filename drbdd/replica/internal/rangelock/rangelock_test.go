package rangelock

import "testing"

func TestLocksAreGrantedInOrder(t *testing.T) {
	var q Queue
	var got string
	enter := func(name string, l *Lock) *Lock {
		q.Enter(l, func() { got += name })
		return l
	}
	expect := func(want string) {
		t.Helper()
		if got != want {
			t.Errorf("granted %q, want %q", got, want)
		}
		got = ""
	}
	a, b := enter("a", Read(0, 4096)), enter("b", Read(4, 4096))
	c := enter("c", PeerWrite(7, 1))
	enter("d", Read(7, 512)) // It must not overtake the write that waits.
	enter("e", Write(12, 512))
	expect("abe")
	if !q.Blocks(a) || !q.HasPeerWrite(a) || q.HasPeerWrite(Write(12, 512)) {
		t.Error("want the first reader to block the peer's write, which is the only one")
	}
	q.Leave(a)
	expect("")
	q.Leave(b)
	expect("c")
	q.Leave(c)
	expect("d")
}
